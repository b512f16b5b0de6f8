import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { standInImages, standInService } from './harness/stacks/stand-in-components.ts'

// The requests are so large that load never adds a replica.
const web = {
  ...standInService,
  replicas: 2,
  autoscaling: { maxReplicas: 4 },
  resources: { requests: { cpu: '300m', memory: '256Mi' }, limits: { cpu: '300m', memory: '256Mi' } },
}

test('scale and deploy take effect after an autoscaler and kubectl have set the replicas', async () => {
  await using place = await CommandPlace.make({ stack: { components: { web } }, images: await standInImages() })
  const scaleByHand = (count: number) =>
    kubectl(place.namespace, 'scale', 'deployment/tested-web', `--replicas=${count}`)
  const replicas = async () =>
    Number(await kubectl(place.namespace, 'get', 'deployment/tested-web', '-o', 'jsonpath={.spec.replicas}'))
  await place.ends(0, 'deploy')
  await scaleByHand(1)
  await expect.poll(replicas).toBe(2)

  await place.ends(0, 'scale', 'web', '4')
  expect(await replicas()).toBe(4)
  place.write({ web: { autoscaling: { maxReplicas: 3 } } })
  expect((await place.ends(0, 'deploy')).stderr).toContain('web keeps 3 replicas for now')
  expect(await replicas()).toBe(3)
  await place.ends(0, 'rollback', '2')
  expect(await replicas()).toBe(3)

  await scaleByHand(0)
  await place.ends(0, 'deploy')
  expect(await replicas()).toBeGreaterThanOrEqual(2)
  place.write({ web: { replicas: 1, autoscaling: undefined } })
  await place.ends(0, 'deploy')
  expect(await replicas()).toBe(1)

  await scaleByHand(2)
  expect((await place.ends(1, 'health')).stdout).toContain('was changed by kubectl')
  await scaleByHand(1)
  await expect.poll(async () => (await place.run('health')).stdout, { interval: 3_000 }).toMatch(/^healthy/m)
})

test('a rollback keeps the replicas that kubectl has added', async () => {
  const stack = { components: { web: { ...standInService, replicas: 1 } } }
  await using place = await CommandPlace.make({ stack, images: await standInImages() })
  await place.ends(0, 'deploy')
  place.write({ web: { env: { VERSION: '2' } } })
  await place.ends(0, 'deploy')
  await kubectl(place.namespace, 'scale', 'deployment/tested-web', '--replicas=2')
  expect((await place.ends(0, 'rollback')).stderr).toContain('web stays at 2 replicas')
  expect(await kubectl(place.namespace, 'get', 'deployment/tested-web', '-o', 'jsonpath={.spec.replicas}')).toBe('2')
})

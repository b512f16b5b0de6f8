import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { valuesChartPlace } from './harness/stacks/values-chart.ts'

/* Where Windlass is meant to differ from Helm. same-as-helm.test.ts compares the rest. */

async function deployedChart(values: object) {
  const { place, writeValues } = await valuesChartPlace()
  const run = (...words: string[]) => kubectl(place.namespace, ...words)
  const field = (object: string, path: string) => run('get', object, `--output=jsonpath={${path}}`)
  const deploy = (next: object, ...flags: string[]) => {
    writeValues(next)
    return place.ends(0, 'deploy', ...flags)
  }
  await deploy(values)
  return { place, writeValues, run, field, deploy }
}

test('a failed release leaves the hot fixes that it had committed, with their earlier values', async () => {
  const { place, writeValues, run, field, deploy } = await deployedChart({})
  await run('set', 'env', 'deployment/api', 'LIMIT=1', 'WITHDRAWALS=off')
  await run('rollout', 'status', 'deployment/api')
  writeValues({ env: { LIMIT: '2', WITHDRAWALS: 'off' }, crashes: true })
  await place.ends(3, 'deploy')
  expect(await field('deployment/api', '..env[*].value')).toBe('v1 1 off')
  expect((await deploy({ version: 'v2' })).stdout).toContain('keeps the variable LIMIT')
  expect(await field('deployment/api', '..env[*].value')).toBe('v2 1 off')
})

test('a removal spares the keys of others and their secret values, and a committed value may become a reference', async () => {
  const { run, field, deploy } = await deployedChart({ memory: 500 })
  await run('set', 'resources', 'deployment/api', '--limits=cpu=1,memory=600Mi')
  await run('set', 'env', 'deployment/api', 'NETWORK=mainnet')
  await run('patch', 'secret/api', '--patch', JSON.stringify({ stringData: { token: 'by hand' } }))
  await deploy({ memory: 600, env: { NETWORK: 'mainnet' }, secrets: { token: 'by hand' } })
  const { stderr } = await deploy(
    { env: { NETWORK: { configMapKeyRef: { name: 'api', key: 'network' } } } },
    '--strict',
  )
  expect(stderr).not.toContain('warning')
  expect(await field('deployment/api', '..limits')).toBe('{"cpu":"1"}')
  expect(await field('deployment/api', '..env[1]')).not.toContain('mainnet')
  expect(atob(await field('secret/api', '.data.token'))).toBe('by hand')
})

test('the values of a deploy that was killed in its migration are kept, until the file changes them', async () => {
  const { place, run, field, deploy } = await deployedChart({ version: 'v1' })
  await deploy({ version: 'v1' }, '--set', 'version=v2,secrets.token=first')
  const command = place.start(['deploy', '--reuse-values', '--set', 'version=v3,migrationSeconds=8'])
  await expect.poll(() => run('get', 'jobs', '--output=name')).toContain('migrate')
  command.signal('SIGKILL')
  await command.ended
  expect((await place.ends(64, 'deploy')).stderr).toMatch(/--reuse-values.+--reset-values/)
  const continued = await deploy({ version: 'v1', env: { LOG: 'debug' } }, '--reuse-values')
  expect(continued.stderr).toContain('keeps the values of an earlier --set: secrets.token, version, migrationSeconds')
  expect(await field('deployment/api', '..env[*].value')).toBe('v3 debug')
  expect(await field('jobs', '..env[*].value')).not.toContain('v2')

  const edited = await deploy({ version: 'v4' }, '--reuse-values', '--set', 'secrets.token=second,migrationSeconds=0')
  expect(edited.stderr).toContain('from your files, which are newer than --set: version')
  expect(edited.stderr).not.toContain('warning')
  expect(await field('deployment/api', '..env[*].value')).toBe('v4')

  await place.ends(0, 'down', '--leave', '--yes')
  expect(await run('get', 'secrets', '--output=name')).toBe('secret/api\n')
})

test('a deploy after an undo does not name the marks of Windlass', async () => {
  const { run, deploy } = await deployedChart({})
  await deploy({ version: 'v2' })
  await run('rollout', 'undo', 'deployment/api')
  const { stderr } = await deploy({ version: 'v2' })
  expect(stderr).toContain('env[name="VERSION"].value')
  expect(stderr).not.toContain('windlass.dev')
})

test.for(['Deployment', 'StatefulSet'])(
  'an autoscaler keeps the replicas of a %s until it is removed',
  async (kind) => {
    const values = { kind, replicas: 2, autoscaled: 2 }
    const { place, run, field, deploy } = await deployedChart(values)
    const replicas = () => field(`${kind}/api`, '.spec.replicas')
    // Windlass still owns the number here, so leaving it out would reset it to 1.
    await deploy({ ...values, version: 'v2' })
    expect(await run('get', 'events', '--field-selector=reason=SuccessfulRescale', '--output=name')).toBe('')
    const scaled = { ...values, version: 'v2', autoscaled: 3 }
    await deploy(scaled)
    await expect.poll(() => field(`${kind}/api`, '.status.readyReplicas')).toBe('3')
    await expect.poll(async () => (await place.run('health')).stdout).toMatch(/^healthy/m)
    expect((await deploy(scaled)).stdout).toContain('nothing to do')
    // For a StatefulSet, the policy cannot change in place.
    const changed = { ...scaled, version: 'v3', policy: kind === 'StatefulSet' ? 'Parallel' : undefined }
    expect((await deploy(changed)).stderr).not.toContain('autoscaler')
    const rescales = await run('get', 'events', '--field-selector=reason=SuccessfulRescale', '-o=jsonpath={..count}')
    expect([await replicas(), rescales]).toEqual(['3', '1'])

    await deploy({ ...changed, autoscaled: undefined })
    expect(await replicas()).toBe('2')
  },
)

test('beside an autoscaler of others, the files still scale to zero and back, and count again without it', async () => {
  const { place, run, field, deploy } = await deployedChart({ replicas: 2 })
  const replicas = () => field('deployment/api', '.spec.replicas')
  await run('autoscale', 'deployment/api', '--min=1', '--max=3')
  await deploy({ replicas: 0 })
  expect(await replicas()).toBe('0')
  await deploy({ replicas: 2 })
  await deploy({ replicas: 1 })
  expect(await replicas()).toBe('2')
  await run('delete', 'hpa/api')
  await place.ends(1, 'health')
  await deploy({ replicas: 1 })
  expect(await replicas()).toBe('1')
})

test('a failed release of a service is rolled back, although it had committed a hot fix', async () => {
  const api = { kind: 'service', image: 'debian:bookworm-slim', args: ['timeout', '1h', 'sleep', 'infinity'] }
  await using place = await CommandPlace.make({ stack: { components: { api } } })
  const run = (...words: string[]) => kubectl(place.namespace, ...words)
  await place.ends(0, 'deploy', '--observe', '0')
  await run('set', 'env', 'deployment/tested-api', 'LIMIT=1', 'WITHDRAWALS=off')
  await run('rollout', 'status', 'deployment/tested-api')
  place.write({ api: { args: ['false'], env: { LIMIT: '2', WITHDRAWALS: 'off' } } })
  await place.ends(3, 'deploy')
  expect(await run('set', 'env', 'deployment/tested-api', '--list')).toMatch(/LIMIT=1\nWITHDRAWALS=off/)
})

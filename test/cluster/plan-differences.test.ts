import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { deleteByHand, writeAs } from './harness/faults/write-as.ts'
import { kubectl } from './harness/kubectl.ts'
import { standInImages, standInService } from './harness/stacks/stand-in-components.ts'

const env = { LEVEL: 'info', API_TOKEN: 'first-hidden-value' }
const config = {
  listed: Array.from({ length: 20 }, (_, index) => `listed-${index}`),
  limits: { maxRequestsPerSecond: 100 },
  upstream: { apiKey: 'first-hidden-value' },
}

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, a plan', () => {
  let place: CommandPlace
  const path = (kind: string, name: string) => `/apis/apps/v1/namespaces/${place.namespace}/${kind}/${name}`
  const core = (kind: string, name: string) => `/api/v1/namespaces/${place.namespace}/${kind}/${name}`

  beforeAll(async () => {
    place = await CommandPlace.make({
      stack: {
        components: {
          api: { ...standInService, replicas: 2, env, config },
          page: { ...standInService, needs: ['api'] },
        },
      },
      images: await standInImages(),
    })
    await place.ends(0, 'deploy')
  })
  afterAll(() => place?.[Symbol.asyncDispose]())

  test('requests nothing for unchanged objects', async () => {
    const { plan, apiRequests } = await place.json<{ plan: { empty: boolean }; apiRequests: number }>('plan')
    expect(plan.empty).toBe(true)
    expect(apiRequests).toBeLessThan(40)
  })

  test('shows every changed field with both values, and what restarts, without values of secrets', async () => {
    place.write({ api: { replicas: 3, env: { LEVEL: 'debug', API_TOKEN: 'second-hidden-value' } } })
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toContain('~ api changes, and its replicas restart')
    expect(stdout).toContain('spec.replicas: 2 → 3')
    expect(stdout).toContain('env[LEVEL].value: "info" → "debug"')
    expect(stdout).toContain('env[API_TOKEN].value: (hidden) → (hidden)')
    expect(stdout).not.toContain('~ page')
    const end = await place.ends(0, 'plan', '--json')
    expect(stdout + end.stdout).not.toMatch(/(first|second)-hidden-value/)
    place.write()
  })

  test('shows the changed settings in a configuration file, without values of secrets', async () => {
    const limits = { maxRequestsPerSecond: 9000 }
    place.write({ api: { config: { ...config, limits, upstream: { apiKey: 'second-hidden-value' } } } })
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toContain('data.config.json: limits.maxRequestsPerSecond: 100 → 9000\n')
    expect(stdout).toContain('data.config.json: upstream.apiKey: (hidden) → (hidden)\n')
    const end = await place.ends(0, 'plan', '--json')
    expect(stdout + end.stdout).not.toMatch(/(first|second)-hidden-value/)
    place.write()
  })

  test('shows late removals last, by object name if the component stays', async () => {
    place.write({ api: { config: {} } })
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toMatch(/removal: api\n {2}- ConfigMap tested-api-config-\w+ is no longer part of the release\s*$/)
    const { plan } = await place.json<{ plan: { operations: readonly { id: string; after: readonly string[] }[] } }>(
      'plan',
    )
    const [before, last] = plan.operations.slice(-2)
    expect(last?.after).toContain(before?.id)
    place.write()
  })

  test('says if no replica restarts', async () => {
    place.write({ api: { replicas: 3 } })
    expect((await place.ends(0, 'plan')).stdout).toContain('~ api changes without restarting its replicas')
    place.write()
  })

  test('shows manual changes and deletions; health reports them, and the next deploy reverts them', async () => {
    await writeAs('kubectl-edit', path('deployments', 'tested-api'), { spec: { replicas: 1 } })
    await writeAs('kubectl-set', core('services', 'tested-api'), {
      metadata: { labels: { 'app.kubernetes.io/part-of': null } },
    })
    await deleteByHand(core('services', 'tested-page'))
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toMatch(/api was changed by kubectl-edit and is reset\n +spec\.replicas: 1 → 2/)
    expect(stdout).toContain('takes .spec.replicas from kubectl-edit')
    expect(stdout).toMatch(
      /Service tested-api was changed by an unknown user and is reset\n.*part-of: \(none\) → "tested"/,
    )
    expect(stdout).toContain('~ Service tested-page is created')

    const health = await place.ends(2, 'health')
    expect(health.stdout).toContain(
      'apps/v1/Deployment/tested-api was changed by kubectl-edit: spec.replicas is 1, not 2',
    )
    expect(health.stdout).toContain('v1/Service/tested-page is not there')

    await place.ends(0, 'deploy')
    await place.ends(0, 'health')
  })

  test('shows pods with a manually changed template, and replaces them', async () => {
    const containers = [{ name: 'api', env: ['LEVEL', 'ADDED'].map((name) => ({ name, value: 'trace' })) }]
    const content = { spec: { template: { spec: { containers } } } }
    await writeAs('kubectl-patch', path('deployments', 'tested-api'), content, 'strategic')
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toMatch(/api was changed by kubectl-patch and is reset\n.*env\[LEVEL\]\.value: "trace" → "info"/)
    expect(stdout).toMatch(/env\[ADDED\]: {"name":"ADDED","value":"trace"} → \(none\)/)
    await place.ends(0, 'deploy')
    expect((await place.ends(0, 'deploy')).stdout).toContain('as described: nothing to do')
  })

  test('of a failed release also reverts manual changes made meanwhile', { tags: 'rare' }, async () => {
    await writeAs('kubectl-edit', path('deployments', 'tested-page'), { spec: { replicas: 2 } })
    // A rollback leaves a workload alone that was not ready before the release.
    await kubectl(place.namespace, 'rollout', 'status', 'deployment/tested-page')
    place.write({ api: { env: { ...env, FAULT: 'crash-at-start' } } })
    await place.ends(3, 'deploy')
    place.write()
    await place.ends(0, 'health')
    expect((await place.rows()).filter(({ component }) => component === 'page')).toHaveLength(1)
    expect((await place.ends(0, 'deploy')).stdout).toContain('as described: nothing to do')
  })

  test('and the history contain no values of secrets', async () => {
    const { releases } = await place.json<{ releases: readonly { number: number }[] }>('history')
    const whole = await Promise.all(releases.map(({ number }) => place.ends(0, 'history', String(number), '--json')))
    const operations = whole.map(({ stdout }) => JSON.stringify(JSON.parse(stdout).release?.operations ?? []))
    expect(operations.join('')).not.toContain('hidden-value')
  })
})

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { CommandPlace } from './harness/command-place.ts'
import { missingImage } from './harness/stacks/stand-in-components.ts'
import { threeServices } from './harness/stacks/three-services.ts'

describe('services on a cluster', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await threeServices({ timeouts: { observeSeconds: 10 } })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('are planned as new in an empty cluster, which changes nothing', async () => {
    const { stdout, stderr } = await place.ends(0, 'plan')
    expect(stdout).toMatch(/^windlass plan stack\.json → kubernetes \(.+, namespace windlass-test-.+\)\n4 components/)
    expect(stdout).toMatch(/core: api\n(?: {2}~ \w+ tested-api.* is created\n)*/)
    expect(stderr).not.toContain('error')
    expect(await place.hasNamespace()).toBe(false)
  })

  test('start phase by phase, and then there is nothing to do', async () => {
    place.write()
    const { stderr } = await place.ends(0, 'deploy')
    const began = [...stderr.matchAll(/^(\w+) .* is created\b/gm)].map(([, phase]) => phase)
    expect([...new Set(began)]).toEqual(['infrastructure', 'core', 'application'])
    expect((await place.ends(0, 'health')).stdout).toContain('healthy: release 1 (test) is deployed')
    expect(
      (await place.rows()).map(({ component, readiness, release }) => [component, readiness.state, release]),
    ).toEqual([
      ['store', 'ready', 1],
      ['api', 'ready', 1],
      ['api', 'ready', 1],
      ['page', 'ready', 1],
    ])
    expect((await place.ends(0, 'deploy')).stdout).toContain('as described: nothing to do')
    expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do: everything runs as described.')
  })

  test('write logs that can be read by component and by replica', async () => {
    const [row] = (await place.rows()).filter(({ component }) => component === 'page')
    const { stdout } = await place.ends(0, 'logs', row?.replica ?? 'page', '--tail', '1')
    expect(stdout).toMatch(new RegExp(`^${row?.replica} \\| .*\\bready\\b`))
    const lines = (await place.ends(0, 'logs', 'api', '--json')).stdout.trimEnd().split('\n')
    expect(new Set(lines.map((line) => JSON.parse(line).component))).toEqual(new Set(['api']))
  })

  test('are all rolled back quickly if one cannot run, with the reason', async () => {
    const { stdout } = await place.ends(3, 'set', 'image', 'api', await missingImage())
    expect(stdout).toMatch(/tested-api-\S+ cannot run, since its image is not in the registry: .*:missing/)
    expect(stdout).toMatch(/keep serving\. Everything was rolled back to release 1 and verified\./)
    const { release, evidence } = await place.json<{
      release: { status: string; createdAtMs: number; failure: { condition: string; atMs: number } }
      evidence: { components: Record<string, Record<string, string>>; gaps: readonly string[] }
    }>('history', '2')
    expect(release).toMatchObject({ status: 'rolled-back', failure: { condition: 'ImageNotFound' } })
    expect(release.failure.atMs - release.createdAtMs).toBeLessThan(60_000)
    expect(evidence.components['api']?.['events.txt']).toContain('missing')
    expect(evidence.gaps).toEqual([])
    expect((await place.ends(0, 'health')).stdout).toContain('healthy: release 1 (test) is deployed')
  })

  test('keep their replicas in a rollback, and each scaling is a separate release', async () => {
    await place.ends(0, 'scale', 'page', '2')
    await place.ends(0, 'rollback', '1')
    expect((await place.rows()).filter(({ component }) => component === 'page')).toHaveLength(2)
    await place.ends(0, 'scale', 'page', '1')
    expect((await place.rows()).filter(({ component }) => component === 'page')).toHaveLength(1)
    const { releases } = await place.json<{ releases: readonly { what: string; status: string }[] }>('history')
    expect(releases.map(({ what, status }) => `${status}: ${what}`)).toEqual([
      'superseded: deploy',
      expect.stringMatching(/^rolled-back: set image of api to /),
      'superseded: set replicas of page to 2',
      'deployed: set replicas of page to 1',
    ])
  })

  test('can be changed one at a time, without affecting the others', { tags: 'rare' }, async () => {
    place.write({ api: { env: { VERSION: '2' } }, page: { env: { VERSION: '2' } } })
    const { stdout } = await place.ends(0, 'plan', '--component', 'page')
    expect(stdout).toContain('1 component changes')
    const { stderr: events } = await place.ends(0, 'deploy', '--component', 'page', '--json')
    expect(events).toContain('page must stay up')
    expect((await place.ends(0, 'plan')).stdout).toMatch(/^1 component changes[\s\S]*core: api\n {2}~ api changes/m)
    place.write()
  })

  test('are removed by down, which keeps data and history by default', async () => {
    await place.ends(0, 'down', '--yes')
    expect(await place.names('/api/v1', 'pods')).toEqual([])
    expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual(['data-tested-store-0'])
    expect((await place.ends(2, 'health')).stdout).toContain('no release runs here')
    await place.ends(0, 'down', '--yes', '--volumes')
    expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual([])
    expect((await place.json<{ releases: readonly unknown[] }>('history')).releases).toEqual([])
    expect(await place.names('/api/v1', 'configmaps')).toEqual(['kube-root-ca.crt'])
    expect(await place.hasNamespace()).toBe(true)
  })
})

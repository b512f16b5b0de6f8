import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import { afterEach, expect, test, vi } from 'vitest'
import { ReleaseLog } from './release-log.ts'
import { RolloutReader } from './rollout-reader.ts'

afterEach(() => vi.restoreAllMocks())

function deployed(environment: string, createdAtMs: number): Release {
  return {
    ...{ number: 1, status: 'deployed', intent: { kind: 'deploy' }, environment, description: undefined, by: 'a test' },
    ...{ rendered: { resources: [], workloads: [] }, createdAtMs, operations: [] },
  }
}

test('a release is not mistaken for one of the same number from a deleted history', async () => {
  const { signal } = new AbortController()
  const stored = new Map<string, Release>([['release-000001', deployed('old', 1)]])
  const records = {
    list: async ({ prefix }: { prefix: string }) => [...stored.keys()].filter((name) => name.startsWith(prefix)),
    read: async ({ name }: { name: string }) => stored.get(name),
  } as unknown as Target['records']
  const target = { records, lock: { inspect: async () => undefined } } as unknown as Target
  const log = new ReleaseLog({ records, signal })
  const rollouts = new RolloutReader({ target, words: (command) => command })
  expect(await rollouts.read(await log.read(), signal)).toMatchObject({ startedAtMs: 1 })

  stored.set('release-000001', deployed('new', 2))
  const now = performance.now()
  vi.spyOn(performance, 'now').mockReturnValue(now + 60_000)
  expect(await log.running()).toMatchObject({ environment: 'new' })
  expect(await rollouts.read(await log.read(), signal)).toMatchObject({ startedAtMs: 2 })
})

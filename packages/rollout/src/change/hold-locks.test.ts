import { describe, expect, test } from 'vitest'
import { quorumRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { restartIntent } from '../intent/replica-intents.ts'
import { withLock } from '../records/with-lock.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { change } from './change.ts'

const { signal } = new AbortController()

/** Restarts a component while `holder` is doing the same, which takes half a minute. */
async function restartBeside(holder: string, watcherWaitMs: number) {
  const { target, clock, deploy } = simulate()
  await deploy(quorumRelease({ readyAfterMs: 10_000 }))
  const restart = restartIntent(['n'], (component) => ({ component }))
  const begun = Promise.withResolvers()
  const first = change({ target, clock, signal, holder, emit: begun.resolve }, restart)
  await begun.promise
  const delays: string[] = []
  const emit = (event: RolloutEvent) => event.type === 'plan-delayed' && delays.push(event.reason)
  const changeContext = { target, clock, signal, holder: 'windlass restart', emit, watcherWaitMs }
  const result = await change(changeContext, restart).catch((error: unknown) => error)
  expect(await first).toMatchObject({ state: 'done' })
  return { result, delays }
}

test('a command waits for routine work of the watcher, and names it once', async () => {
  expect(await restartBeside('the watcher watcher-0', 600_000)).toMatchObject({
    result: { state: 'done' },
    delays: ['waiting up to 10 min for the watcher watcher-0 to finish `restart n`'],
  })
})

test('it gives up at its time limit', async () => {
  const { result } = await restartBeside('the watcher watcher-0', 5_000)
  expect(result).toMatchObject({ code: 'ROLLOUT_LOCKED', message: expect.stringContaining('is running `restart n`') })
})

test('it does not wait for another command', async () => {
  expect(await restartBeside('windlass restart by sam', 600_000)).toMatchObject({
    result: { code: 'ROLLOUT_LOCKED' },
    delays: [],
  })
})

describe('a lock that outlives its holder', () => {
  /** Asks for the lock while `hold` has it, and returns the result with the seconds that this took. */
  async function acquireBeside(hold: (options: Parameters<typeof withLock>[0]) => Promise<unknown>) {
    const { target, clock } = simulate()
    const lock = { ...target.lock, outlivesHolder: true } as const
    const options = { target, clock, signal, lock, watcherWaitMs: 600_000 }
    const held = hold({ ...options, holder: 'windlass deploy by sam', task: () => clock.sleep({ ms: 90_000, signal }) })
    await clock.sleep({ ms: 1_000, signal })
    const startedMs = clock.nowMs()
    const result = await withLock({ ...options, holder: 'windlass deploy', task: async () => 'ran' }).catch(
      (error: unknown) => error,
    )
    const seconds = Math.round((clock.nowMs() - startedMs) / 1_000)
    await held
    return { result, seconds }
  }

  test('is taken over when it expires', async () => {
    const abandon = ({ target, holder }: Parameters<typeof withLock>[0]) =>
      target.lock.acquire({ holder, ttlMs: 30_000, signal })
    expect(await acquireBeside(abandon)).toEqual({ result: 'ran', seconds: 29 })
  })

  test('is refused as soon as it is renewed', async () => {
    const { result, seconds } = await acquireBeside(withLock)
    expect(result).toMatchObject({ code: 'ROLLOUT_LOCKED' })
    expect(seconds).toBeLessThanOrEqual(11)
  })
})

import { expect, test } from 'vitest'
import { SimulatedValidators } from '../../testing/simulated-validators.ts'
import { type ReleaseSnapshot, takeSnapshot } from '../findings/snapshot.ts'
import { Watch } from './watch.ts'
import { watchStateSchema } from './watch-state.ts'

interface Phase {
  readonly missedShare: number
  readonly isHalted?: boolean
  readonly isStopped?: boolean
  readonly isChanging?: boolean
}

async function watched() {
  const validators = new SimulatedValidators(0)
  const { target, clock } = validators.simulation
  await validators.deploy({ node: { image: 'old' } })
  const messages: string[] = []
  const watch = new Watch({
    state: watchStateSchema.parse({ sinceMs: clock.nowMs() + 1 }),
    figures: [],
    words: { windlass: (command) => `windlass ${command}` },
    uses: { node: [] },
    afterMs: 30_000,
    nowMs: () => clock.nowMs(),
    send: ({ severity, title }) => messages.push(`${severity}: ${title}`),
  })
  const holder = { holder: 'deploy', acquiredAtMs: clock.nowMs() }
  let [height, missed] = [100, 0]
  const watchFor = async (seconds: number, { missedShare, isHalted, isStopped, isChanging = true }: Phase) => {
    for (const endMs = clock.nowMs() + seconds * 1_000; clock.nowMs() < endMs; ) {
      const { signal } = new AbortController()
      const snapshot = await takeSnapshot({ target, clock, signal, depth: 'everything' })
      const blocks = isHalted ? 0 : 3
      height += blocks
      missed += Math.round(blocks * missedShare)
      const duties = { kind: 'blocks', done: 10_000 - missed, missed, isFailing: false }
      const key = { component: 'node', id: 'key', replica: 'node-0', state: 'active', isStopped, duties }
      const report = { keys: [key], unreadable: [], networkHeights: { node: height } }
      watch.look({ ...snapshot, validators: report, holder: isChanging ? holder : 'free' } as ReleaseSnapshot)
      await clock.sleep({ ms: watch.everyMs, signal })
    }
  }
  return {
    messages,
    watchFor,
    alarms: () => watch.report(1).alarms?.map(({ title }) => title),
    open: () => watch.report(1).open,
  }
}

test.each([true, false])(
  'a validator that misses every block pages once, after two minutes (change: %s)',
  async (isChanging) => {
    const { messages, watchFor } = await watched()
    await watchFor(105, { missedShare: 1, isChanging })
    expect(messages).toEqual([])
    await watchFor(180, { missedShare: 1, isChanging })
    expect(messages).toEqual([expect.stringMatching(/^critical: node-0 has missed 24 blocks in a row/)])
  },
)

test.each([
  ['its network has halted', { missedShare: 1, isHalted: true }],
  ['the user has stopped it', { missedShare: 1, isStopped: true }],
  ['it signs', { missedShare: 0 }],
  ['it signs most blocks', { missedShare: 1 / 3 }],
])('the time does not count while %s', async (_, phase) => {
  const { messages, watchFor } = await watched()
  await watchFor(300, phase)
  await watchFor(60, { missedShare: 1 })
  expect(messages).toEqual([])
})

test('an alarm whose cause has ended says so until it closes', async () => {
  const { alarms, open, watchFor } = await watched()
  await watchFor(150, { missedShare: 1, isChanging: false })
  expect(alarms()).toEqual([expect.stringMatching(/^node-0 has missed/)])
  expect(open()).toEqual(alarms())
  await watchFor(15, { missedShare: 0, isChanging: false })
  expect(alarms()).toEqual([expect.stringMatching(/^No longer seen: node-0 has missed/)])
  expect(open()).toEqual([])
  await watchFor(60, { missedShare: 0, isChanging: false })
  expect(alarms()).toEqual([])
})

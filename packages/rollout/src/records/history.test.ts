import { describe, expect, it } from 'vitest'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import {
  adoptedIn,
  currentRelease,
  expectedRelease,
  latestRelease,
  prunable,
  readHistory,
  readLastBegun,
  readRecentReleases,
  readRelease,
  shownStatus,
  unfinishedReleases,
  writeRelease,
} from './history.ts'
import { Journal } from './journal.ts'
import type { Release, ReleaseStatus } from './release.ts'
import { rollbackDestination } from './rollback-destination.ts'
import { withLock } from './with-lock.ts'

const signal = new AbortController().signal

function release(number: number, status: ReleaseStatus, intent: Release['intent'] = { kind: 'deploy' }): Release {
  const rendered = { resources: [], workloads: [] }
  const made = {
    environment: 'test',
    description: undefined,
    rendered,
    by: 'a test',
    createdAtMs: number,
    operations: [],
  }
  return { number, status, intent, ...made }
}

const removal = (number: number, status: ReleaseStatus) => release(number, status, { kind: 'remove' })
const numbers = (releases: readonly Release[]) => releases.map(({ number }) => number)

function store() {
  const clock = new SimulatedClock()
  const world = new SimulatedWorld(clock)
  return { clock, world, target: new SimulatedTarget(world) }
}

describe('the history', () => {
  it.each([
    [['deployed', 'running'], [2], 2],
    [['deployed', 'interrupted', 'running'], [2], 2],
    [['deployed', 'failed'], [], 1],
    [['deployed', 'interrupted', 'rolled-back'], [2, 3], 1],
    [['deployed', 'interrupted', 'removed'], [2], 2],
    [['rolled-back'], [1], undefined],
  ] as const)('of %j, where %j have applied something, the last begun release is %s', async (statuses, begun, last) => {
    const { clock, target } = store()
    const stored = { records: target.records, signal }
    for (const number of begun)
      await new Journal({ ...stored, clock, release: number }).record({
        stage: 'release',
        operation: 'apply:api',
        state: 'started',
      })
    const releases = statuses.map((status, index) => (status === 'removed' ? removal : release)(index + 1, status))
    expect((await readLastBegun(stored, releases))?.number).toBe(last)
  })

  it('returns releases as written, oldest first', async () => {
    const { records } = store().target
    for (const number of [10, 9, 2]) await writeRelease({ records, signal, release: release(number, 'deployed') })
    expect(numbers((await readHistory({ records, signal })).releases)).toEqual([2, 9, 10])
  })

  it('is read back to the last successful release if that is enough', async () => {
    const { target } = store()
    const { records } = target
    const statuses = ['deployed', 'deployed', 'rolled-back', 'running'] as const
    for (const [index, status] of statuses.entries())
      await writeRelease({ records, signal, release: release(index + 1, status) })
    expect(numbers(await readRecentReleases({ records, signal }))).toEqual([2, 3, 4])
  })

  it('lists the existing releases if an unknown one is requested', async () => {
    const { records } = store().target
    await writeRelease({ records, signal, release: release(3, 'deployed') })
    await expect(readRelease({ records, signal, number: 4 })).rejects.toMatchObject({
      code: 'ROLLOUT_RELEASE_UNKNOWN',
      hint: 'It has 3.',
    })
  })

  it('names a damaged record and keeps the others', async () => {
    const { records } = store().target
    for (const number of [1, 3]) await writeRelease({ records, signal, release: release(number, 'deployed') })
    await records.write({ name: 'release-000002', value: { number: 'two' }, signal })
    const { releases, damaged, nextNumber } = await readHistory({ records, signal })
    expect({ numbers: numbers(releases), nextNumber }).toEqual({ numbers: [1, 3], nextNumber: 4 })
    const error = { code: 'ROLLOUT_RECORD_INVALID', details: { record: 'release-000002' } }
    expect(damaged).toMatchObject([{ number: 2, error }])
    expect(() => rollbackDestination({ releases, damaged, number: 2 })).toThrow(
      /The record release-000002 cannot be read/,
    )
    expect(rollbackDestination({ releases, damaged }).number).toBe(1)
  })

  it('falls back to the last successful release if the record of the running one is damaged', async () => {
    const { records } = store().target
    for (const number of [1, 2]) await writeRelease({ records, signal, release: release(number, 'deployed') })
    await records.write({ name: 'release-000003', value: 'gone', signal })
    expect(rollbackDestination(await readHistory({ records, signal })).number).toBe(2)
  })

  it('knows the running release: the last deployed one, unless its removal has started', () => {
    const first = release(1, 'deployed')
    const second = release(2, 'deployed')
    expect(currentRelease([first, second, release(3, 'rolled-back')])).toBe(second)
    expect(currentRelease([first, removal(2, 'running')])).toBeUndefined()
    expect(currentRelease([first, removal(2, 'removed'), release(3, 'rolled-back')])).toBeUndefined()
    expect(shownStatus(first, [first, second])).toBe('superseded')
    expect(shownStatus(second, [first, second])).toBe('deployed')
  })

  it('knows the running release: the last one applied, or the first attempt if none succeeded', () => {
    const [good, applied, failed] = [release(1, 'deployed'), release(2, 'applied'), release(3, 'failed')]
    expect(expectedRelease([good, applied])).toBe(applied)
    expect(expectedRelease([good, applied, failed])).toBe(applied)
    expect(expectedRelease([good, failed])).toBe(good)
    expect(expectedRelease([failed])).toBe(failed)
    expect(expectedRelease([good, applied, release(3, 'rolled-back')])).toBe(good)
    expect(expectedRelease([applied, removal(3, 'running')])).toBeUndefined()
    expect(shownStatus(good, [good, applied])).toBe('superseded')
  })

  it('knows the last release after a removal', () => {
    const applied = release(1, 'applied')
    expect(latestRelease([applied, removal(2, 'removed'), release(3, 'rolled-back')])).toBe(applied)
    expect(latestRelease([release(1, 'rolled-back')])).toBeUndefined()
  })

  it('knows which releases may have left objects behind', () => {
    const history = [release(1, 'deployed'), release(2, 'failed'), release(3, 'running')]
    expect(numbers(unfinishedReleases(history))).toEqual([3, 2])
    expect(unfinishedReleases([...history, release(4, 'rolled-back')])).toEqual([])
  })

  it('prunes old releases, but never the running, the last or an unfinished one', () => {
    const history = [
      release(1, 'deployed'),
      release(2, 'rolled-back'),
      release(3, 'deployed'),
      ...[4, 5, 6].map((number) => release(number, 'rolled-back')),
    ]
    const prunableOf = (recent: readonly Release[], keep: number) =>
      prunable({ numbers: numbers(history), recent, keep })
    expect(prunableOf(history.slice(2), 2)).toEqual([1, 2, 4])
    expect(prunableOf([release(1, 'deployed'), ...[2, 3, 4, 5, 6].map((n) => release(n, 'failed'))], 1)).toEqual([])
    expect(prunableOf([release(1, 'deployed'), ...[2, 3, 4, 5, 6].map((n) => release(n, 'applied'))], 1)).toEqual([
      2, 3, 4, 5,
    ])
  })
})

describe('the default target of a rollback', () => {
  it('is the last successful release before the running one', () => {
    expect(rollbackDestination({ releases: [release(1, 'deployed'), release(2, 'deployed')] }).number).toBe(1)
    const afterFailure = [release(1, 'deployed'), release(2, 'deployed'), release(3, 'rolled-back')]
    expect(rollbackDestination({ releases: afterFailure }).number).toBe(1)
  })

  it('is the release that ran before an unfinished one', () => {
    expect(rollbackDestination({ releases: [release(1, 'deployed'), release(2, 'interrupted')] }).number).toBe(1)
  })

  it('is the requested release if it was ever successful', () => {
    const releases = [release(1, 'deployed'), release(2, 'rolled-back'), release(3, 'deployed')]
    expect(rollbackDestination({ releases, number: 1 }).number).toBe(1)
    expect(() => rollbackDestination({ releases, number: 2 })).toThrow(
      'Release 2 was never successful: it is rolled-back.',
    )
    expect(() => rollbackDestination({ releases, number: 9 })).toThrow('There is no release 9.')
  })

  it('is an applied release if none was ever verified', () => {
    expect(rollbackDestination({ releases: [release(1, 'applied'), release(2, 'failed')] }).number).toBe(1)
    expect(() => rollbackDestination({ releases: [release(1, 'applied')] })).toThrow('no earlier successful release')
  })

  it('does not exist if nothing ran before', () => {
    expect(() => rollbackDestination({ releases: [release(1, 'deployed')] })).toThrow(
      expect.objectContaining({ code: 'ROLLOUT_NO_DESTINATION' }),
    )
  })
})

describe('the journal', () => {
  it('contains every operation with its times', async () => {
    const { clock, target } = store()
    await writeRelease({ records: target.records, signal, release: release(1, 'running') })
    const journal = new Journal({ records: target.records, clock, signal, release: 1 })
    await journal.record({ stage: 'release', operation: 'a', state: 'started' })
    await clock.sleep({ ms: 500, signal })
    await journal.record({ stage: 'release', operation: 'a', state: 'finished' })
    await journal.record({ stage: 'rollback', operation: 'a', state: 'started' })
    expect((await readRelease({ records: target.records, signal, number: 1 })).journal).toEqual([
      { stage: 'release', operation: 'a', startedAtMs: 1_000_000, finishedAtMs: 1_000_500 },
      { stage: 'rollback', operation: 'a', startedAtMs: 1_000_500 },
    ])
  })

  it('combines entries that arrive together into one write', async () => {
    const { clock, target } = store()
    const journal = new Journal({ records: target.records, clock, signal, release: 1 })
    const operations = Array.from({ length: 20 }, (_, index) => `operation-${index}`)
    await Promise.all(operations.map((operation) => journal.record({ stage: 'release', operation, state: 'started' })))
    expect(target.calls).toBeLessThanOrEqual(2)
  })

  it('fails for an entry that could not be written, and continues with the next', async () => {
    const { clock, world } = store()
    const target = new SimulatedTarget(world, (call) => (call === 0 ? 'fail-before' : undefined))
    const journal = new Journal({ records: target.records, clock, signal, release: 1 })
    const started = { stage: 'release', state: 'started' } as const
    await expect(journal.record({ ...started, operation: 'a' })).rejects.toThrow('records.write failed')
    await journal.record({ ...started, operation: 'b' })
    expect(world.records.get('journal-000001')).toHaveLength(2)
  })
})

describe('the lock', () => {
  it('is renewed while the work runs, and released afterwards', async () => {
    const { clock, target, world } = store()
    await withLock({
      target,
      clock,
      holder: 'me',
      signal,
      task: async (lost) => {
        await clock.sleep({ ms: 200_000, signal })
        expect(world.lease?.expiresAtMs).toBeGreaterThan(clock.nowMs())
        expect(lost.aborted).toBe(false)
      },
    })
    expect(world.lease).toBeUndefined()
  })

  it('is released if the work fails', async () => {
    const { clock, target, world } = store()
    const task = async () => {
      throw new Error('broken')
    }
    await expect(withLock({ target, clock, holder: 'me', signal, task })).rejects.toThrow('broken')
    expect(world.lease).toBeUndefined()
  })
})

it('only operations that adopt a resource count as adoptions, also before they are stored', () => {
  const apply = (resource: string, joins: true | undefined) => ({ kind: 'apply', resource, joins })
  const operations = [apply('adopted', true), apply('created', undefined)]
  expect([...adoptedIn([{ operations } as Parameters<typeof adoptedIn>[0][number]])]).toEqual(['adopted'])
})

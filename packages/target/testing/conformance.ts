import { afterAll, beforeAll, describe, expect, vi } from 'vitest'
import type { Resource } from '../src/resource.ts'
import type { Lease, LeaseResult } from '../src/target.ts'
import { type Suite, SuiteContext, type SuiteOptions, type SuitePlace, stating } from './conformance-context.ts'
import { statesLifecycle } from './conformance-lifecycle.ts'
import { statesReach } from './conformance-reach.ts'

/** Defines the tests that every target must pass, and runs them on this one. */
export function describeTargetConformance(options: SuiteOptions): void {
  describe(`${options.name} as a target`, () => {
    let place: SuitePlace
    let context: SuiteContext
    let neighbour: Resource
    let instance: string
    beforeAll(async () => {
      place = await options.makePlace()
      context = new SuiteContext(place, options)
      neighbour = await context.keep({ revision: 'neighbour' })
      instance = (await context.instances(neighbour, [0])).join()
    }, options.patienceMs)
    afterAll(() => place[Symbol.asyncDispose](), options.patienceMs)

    const suite = { context: () => context, patienceMs: options.patienceMs }
    describe('applying and removing', () => statesLifecycle(suite))
    if (!options.isSimulated) describe('observing, calling and logs', () => statesReach(suite))
    describe('records', () => statesRecords(suite))
    describe('the lock', () => statesLock(suite))
    describe('isolation', () => {
      stating(suite)('a second target in the same place was not affected by the tests above', async () => {
        expect((await context.instances(neighbour, [0])).join()).toBe(instance)
        expect(await context.observed(neighbour)).toMatchObject({ readiness: { state: 'ready' } })
      })
    })
  })
}

/** Storage of history and journal. */
function statesRecords(suite: Suite): void {
  const states = stating(suite)

  states('every command can read a record, until it is removed', async (suite) => {
    const { records } = suite.target
    const signal = suite.signal()
    const name = 'release/0001'
    expect(await records.read({ name, signal })).toBeUndefined()
    const value = { number: 1, text: 'ä "quoted"\n', list: [null, true, { deep: [] }] }
    await records.write({ name, value, signal })
    expect(await suite.another().records.read({ name, signal })).toEqual(value)
    await records.write({ name, value: 'another', signal })
    expect(await records.read({ name, signal })).toBe('another')
    await records.remove({ name, signal })
    await records.remove({ name, signal })
    expect(await records.read({ name, signal })).toBeUndefined()
  })

  states('records are listed by prefix, in order', async (suite) => {
    const { records } = suite.target
    const signal = suite.signal()
    for (const name of ['list/b', 'list/a', 'other']) await records.write({ name, value: name, signal })
    expect(await records.list({ prefix: 'list/', signal })).toEqual(['list/a', 'list/b'])
    expect(await records.list({ prefix: '', signal })).toEqual(expect.arrayContaining(['list/a', 'list/b', 'other']))
    expect(await records.list({ prefix: 'none', signal })).toEqual([])
  })

  states('a reader never sees a partly written record', async (suite) => {
    const signal = suite.signal()
    const name = 'large'
    const values = ['x', 'y'].map((letter) => letter.repeat(200_000))
    const { records } = suite.target
    await records.write({ name, value: values[0], signal })
    let writing = true
    const writes = (async () => {
      for (let round = 0; round < 20; round++) await records.write({ name, value: values[round % 2], signal })
      writing = false
    })()
    while (writing) expect(values).toContain(await suite.another().records.read({ name, signal }))
    await writes
  })
}

const longMs = 60_000
const shortMs = 100

/** The lock of a release. */
function statesLock(suite: Suite): void {
  const states = stating(suite)

  states('one command holds the lock, and the others learn its holder', async (suite) => {
    const first = await acquired(suite, 'first', longMs)
    const second = await acquire(suite, 'second', longMs)
    expect(second).toMatchObject({ state: 'held', by: { holder: 'first' } })
    expect(await suite.another().lock.inspect({ signal: suite.signal() })).toMatchObject({ holder: 'first' })
    await first[Symbol.asyncDispose]()
    expect(first.lost.aborted).toBe(false)
    expect(await suite.target.lock.inspect({ signal: suite.signal() })).toBeUndefined()
    await using _ = await acquired(suite, 'second', longMs)
  })

  states('if many commands try at once, exactly one gets the lock', async (suite) => {
    const holders = Array.from({ length: 8 }, (_, number) => `holder ${number}`)
    const results = await Promise.all(holders.map((holder) => acquire(suite, holder, longMs)))
    const leases = results.filter((result) => result.state === 'acquired').map((result) => result.lease)
    expect(leases).toHaveLength(1)
    await leases[0]?.[Symbol.asyncDispose]()
  })

  states('a lease that is not renewed is taken over, and its holder is notified', async (suite) => {
    const slow = await acquired(suite, 'slow', shortMs)
    await using quick = await vi.waitUntil(async () => {
      const result = await acquire(suite, 'quick', longMs)
      return result.state === 'acquired' && result.lease
    })
    const lost = suite.signal()
    await vi.waitUntil(() => slow.lost.aborted || lost.aborted)
    expect(slow.lost.reason).toMatchObject({ code: expect.any(String), message: expect.stringContaining('quick') })
    await expect(slow.renew()).rejects.toBe(slow.lost.reason)
    await slow[Symbol.asyncDispose]()
    expect(await suite.target.lock.inspect({ signal: suite.signal() })).toMatchObject({ holder: quick.holder })
  })

  states('a renewed lease lasts longer', async (suite) => {
    await using lease = await acquired(suite, 'steady', longMs)
    const before = await suite.target.lock.inspect({ signal: suite.signal() })
    await vi.waitUntil(() => Date.now() > (before?.acquiredAtMs ?? 0))
    await lease.renew()
    const after = await suite.target.lock.inspect({ signal: suite.signal() })
    expect(after?.expiresAtMs).toBeGreaterThan(before?.expiresAtMs ?? Number.POSITIVE_INFINITY)
    expect(after?.acquiredAtMs).toBe(before?.acquiredAtMs)
    expect(lease.lost.aborted).toBe(false)
  })
}

function acquire(suite: SuiteContext, holder: string, ttlMs: number): Promise<LeaseResult> {
  return suite.another().lock.acquire({ holder, ttlMs, signal: suite.signal() })
}

async function acquired(suite: SuiteContext, holder: string, ttlMs: number): Promise<Lease> {
  const result = await acquire(suite, holder, ttlMs)
  if (result.state !== 'acquired') throw new Error(`${holder} was refused the lock, held by ${result.by.holder}`)
  return result.lease
}

import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { startAnnouncing } from '../../../testing/announcing.ts'
import { Exchange, startSeconds } from '../../../testing/exchange.ts'
import { call, coin, smallPipeline, subjectsOfChain, transferLog } from '../../../testing/small-chain.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { addressFrom, usdc } from '../../../testing/wallet-chain.ts'

const [hot, cold, thief] = ['hot', 'cold', 'thief'].map(addressFrom) as [string, string, string]
const escrow = addressFrom('escrow')
const ownAddresses = [
  { name: 'hot wallet', address: hot, announces: true },
  { name: 'cold wallet', address: cold },
]
const atDay = (day: number) => () => 1_000 * (startSeconds + day * 86_400)
const payment = { day: 1, from: 'hot', to: 'customer', usd: 5 }

test('exactly the payments that were not announced page as such, across restarts, higher fees and repeated blocks', async () => {
  const anyStep = fc.record({
    kind: fc.constantFrom('ordered', 'ordered', 'stolen', 'stolen under an ordered nonce', 'repeated by a thief'),
    cents: fc.integer({ min: 1, max: 500_000 }),
    restarts: fc.boolean(),
  })
  const property = fc.asyncProperty(fc.array(anyStep, { minLength: 3, maxLength: 12 }), async (steps) => {
    await using directory = await temporaryDirectory()
    const start = (day: number) => startAnnouncing({ directory: directory.path, ownAddresses, now: atDay(day) })
    const exchange = new Exchange(ownAddresses)
    let detector = await start(0)
    let ordered = payment
    for (const [index, { kind, cents, restarts }] of steps.entries()) {
      const next = { ...payment, day: 1 + index, usd: cents / 100 }
      if (kind === 'ordered' || kind === 'stolen under an ordered nonce') {
        ordered = next
        expect(await detector.announce(exchange.subjectOf(ordered))).toBe(true)
      }
      const ofThief = kind === 'repeated by a thief' ? { ...ordered, day: next.day } : { ...next, to: 'thief' }
      const sent = kind === 'ordered' ? ordered : ofThief
      const { transaction } = exchange.subjectOf(sent)
      const mined = { transaction: { ...transaction, gasPriceWei: 3n * transaction.gasPriceWei } }
      if (restarts) detector = await start(next.day + 0.5)
      const marked = await detector.mark(mined)
      const { alert } = exchange.analyze(sent, marked)
      expect(alert?.detector === 'unannounced' && alert.severity === 'critical').toBe(kind !== 'ordered')
      // Neither a later announcement nor a restart changes the verdict when the block is read again.
      expect(await detector.announce(mined)).toBe(kind === 'ordered')
      if (restarts) detector = await start(next.day + 0.6)
      expect(await detector.mark(mined)).toEqual(marked)
    }
  })
  await fc.assert(property, { numRuns: generatedInputs(50) })
})

test('blocks from before the setting are left alone, also when it is set a second time', async () => {
  await using directory = await temporaryDirectory()
  const start = (day: number, own = ownAddresses) =>
    startAnnouncing({ directory: directory.path, ownAddresses: own, now: atDay(day) })
  const marksAfterStart = async (day: number) => {
    const { mark } = await start(day)
    const subjects = [1, 3, 7].map((sentDay) => new Exchange([]).subjectOf({ ...payment, day: sentDay }))
    return (await Promise.all(subjects.map(mark))).map(({ announcement }) => announcement)
  }
  expect(await marksAfterStart(2)).toEqual([undefined, 'missing', 'missing'])
  expect(await marksAfterStart(4)).toEqual([undefined, 'missing', 'missing'])
  await start(5, [])
  expect(await marksAfterStart(6)).toEqual([undefined, undefined, 'missing'])
})

test('an announcement waits for its nonce however long that takes, and ends a week after it', async () => {
  await using directory = await temporaryDirectory()
  const start = (day: number) => startAnnouncing({ directory: directory.path, ownAddresses, now: atDay(day) })
  const subject = new Exchange([]).subjectOf(payment)
  const markAfterCleanUp = async (day: number) => {
    const { announce, mark } = await start(day)
    await announce({ transaction: { ...subject.transaction, nonce: 99n } })
    return (await mark(subject)).announcement
  }
  await (await start(0)).announce(subject)
  expect([await markAfterCleanUp(100), await markAfterCleanUp(108)]).toEqual([undefined, 'missing'])
})

test('a store that stays away delays the page, and the page says so', async () => {
  await using directory = await temporaryDirectory()
  const away = () => Promise.reject(new Error('Redis does not answer'))
  let day = 0
  const now = () => atDay(day++)()
  const store = { announce: away, read: away }
  const { mark } = await startAnnouncing({ directory: directory.path, ownAddresses, now, store })
  const exchange = new Exchange(ownAddresses)
  const { alert } = exchange.analyze(payment, await mark(exchange.subjectOf(payment)))
  expect(alert?.explanation).toContain('could not be looked up')
})

test('a message without a nonce is reported as a problem', async () => {
  await using directory = await temporaryDirectory()
  const { mark, check } = await startAnnouncing({ directory: directory.path, ownAddresses, now: atDay(0) })
  const { transaction } = new Exchange([]).subjectOf(payment)
  expect((await mark({ transaction: { ...transaction, nonce: undefined } })).announcement).toBeUndefined()
  expect(check.problems).toEqual([expect.stringContaining('without `nonce`')])
})

const analyze = (sent: Parameters<typeof subjectsOfChain>[0]) =>
  smallPipeline({ ownAddresses }).analyze(subjectsOfChain(sent).map((one) => ({ ...one, announcement: 'missing' })))

test.each([
  ['one wei', { to: thief, wei: 1n }, true],
  ['a small approval', { to: usdc, input: call('095ea7b3', thief, 1) }, true],
  ['a fair sale', { to: thief, wei: coin, input: '0x12345678', logs: [transferLog(usdc, thief, hot, 2_500e6)] }, true],
  ['coins for a new contract', { to: null, wei: coin, input: '0x6001' }, true],
  ['a new owner for a contract', { to: addressFrom('vault'), input: call('f2fde38b', thief) }, true],
  ['a withdrawal from an escrow, without logs', { to: escrow, input: call('f3fef3a3', thief, 3) }, true],
  [
    'a pull under an allowance',
    { to: usdc, input: call('23b872dd', escrow, thief, 9), logs: [transferLog(usdc, escrow, thief, 9)] },
    true,
  ],
  [
    'tokens for an own address',
    { to: usdc, input: call('a9059cbb', cold, 9), logs: [transferLog(usdc, hot, cold, 9)] },
    false,
  ],
  [
    'a withdrawal to the wallet',
    { to: escrow, input: call('f3fef3a3', hot, 9), logs: [transferLog(usdc, escrow, hot, 9)] },
    false,
  ],
  ['a failed call', { to: escrow, input: call('f3fef3a3', thief, 3), isFailed: true }, false],
  ['a cancellation', { to: hot }, false],
  ['a revocation', { to: usdc, input: call('095ea7b3', thief, 0) }, false],
  ['a sweep to an own address', { to: cold, wei: 100n * coin }, false],
  ['a failed payment', { to: thief, wei: coin, isFailed: true }, false],
])('whether an unannounced transaction pages: %s', (_, sent, pages) => {
  expect(analyze([{ from: hot, ...sent }])[0]?.alert?.detector === 'unannounced').toBe(pages)
})

test('a flood is folded, except for a payment that is much larger', () => {
  const flood = Array.from({ length: 30 }, (_, index) => ({ from: hot, to: addressFrom(`${index}`), wei: coin / 100n }))
  const analyses = analyze([...flood, { from: hot, to: thief, wei: coin }])
  expect(analyses.map((one) => (one?.folded ? 'folded' : one?.alert?.severity))).toEqual([
    ...Array(20).fill('critical'),
    ...Array(10).fill('folded'),
    'critical',
  ])
})

test('calls without visible effects do not fold a theft from another contract', () => {
  const opaque = { from: hot, to: escrow, input: '0x12345678' }
  const theft = { ...opaque, logs: [transferLog(usdc, escrow, thief, 89_000e6)] }
  const last = analyze([opaque, opaque, opaque, opaque, theft]).at(-1)
  expect([last?.folded, last?.alert?.explanation]).toEqual([undefined, expect.stringMatching(/moved 89,000 USDC/)])
})

test('an announced payment still meets the limits', async () => {
  await using directory = await temporaryDirectory()
  const { announce, mark } = await startAnnouncing({ directory: directory.path, ownAddresses, now: atDay(0) })
  const exchange = new Exchange(ownAddresses)
  const large = { ...payment, usd: 50_000 }
  await announce(exchange.subjectOf(large))
  expect(exchange.analyze(large, await mark(exchange.subjectOf(large))).alert?.detector).toBe('unusual-outflow')
})

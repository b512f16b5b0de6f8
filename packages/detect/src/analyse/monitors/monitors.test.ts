import * as AbiEvent from 'ox/AbiEvent'
import { expect, test } from 'vitest'
import { alertsOf, call, shop, stranger, token, transferLog, wallet, word } from '../../../testing/small-chain.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'
import { resolveMonitor } from '../../schemas/monitor-abi.ts'
import type { Monitor } from '../../schemas/monitor-config.ts'
import { loadWatches } from './watches.ts'

const thief = stranger('5')
const use = (...logs: TransactionLog[]) => ({ from: thief, to: shop, input: '0x12345678', logs, after: 12 })
const deposit = use(transferLog(token, wallet, shop, 1_000))
const payout = (amount: number) => use(transferLog(token, shop, thief, amount))
const log = (signature: string, indexed: readonly string[], ...data: readonly string[]): TransactionLog => ({
  address: shop,
  topics: [AbiEvent.getSelector(`event ${signature}`), ...indexed.map((value) => `0x${word(value)}`)],
  data: `0x${data.map(word).join('')}`,
})

/** Returns the alerts of one monitor, with a budget of nothing. */
async function alerts(monitor: Partial<Monitor>, ...sent: Parameters<typeof alertsOf>[0]) {
  const watches = await loadWatches([{ name: 'vault', address: shop, ...monitor }])
  return alertsOf(sent, { watches, alertsPerDay: 0 }).filter(({ monitors }) => monitors !== undefined)
}

test('an address alone watches owners and pauses, however their parameters are indexed', async () => {
  const found = await alerts(
    {},
    use(log('AddedOwner(address)', [thief])),
    use(log('AddedOwner(address)', [], thief)),
    use(log('Paused(address)', [], wallet)),
    use({ ...log('Paused(address)', [], wallet), address: token }),
  )
  expect(found.map(({ severity, explanation }) => `${severity} ${explanation}`)).toEqual([
    `high vault 0xabcd…ef12 changed its owners: AddedOwner(owner ${thief}).`,
    `high vault 0xabcd…ef12 changed its owners: AddedOwner(owner ${thief}).`,
    `medium vault 0xabcd…ef12 was paused: Paused(account ${wallet}).`,
  ])
})

test('small outflows add up, unless they are days apart or of a token that is not watched', async () => {
  const parts = [payout(90), payout(90), payout(90)]
  expect(await alerts({}, deposit, ...parts)).toMatchObject([
    { index: 3, severity: 'high', amounts: [{ amount: '90' }] },
  ])
  expect(await alerts({}, deposit, ...parts.map((part) => ({ ...part, after: 86_400 })))).toEqual([])
  expect(await alerts({ tokens: [stranger('9')] }, deposit, ...parts)).toEqual([])
})

test('a divided outflow names its recipients, also behind a forwarder, and no unrelated or expected one', async () => {
  const split = use(
    transferLog(token, shop, thief, 150),
    transferLog(token, shop, stranger('2'), 143),
    transferLog(token, stranger('2'), stranger('3'), 140),
    transferLog(token, stranger('2'), stranger('4'), 1),
    transferLog(token, shop, wallet, 10),
    transferLog(token, stranger('8'), stranger('9'), 5_000),
  )
  const [alert] = await alerts({ expectedRecipients: [wallet] }, deposit, split)
  expect(alert?.explanation).toMatch(/lost 293 .* to 0x5555…5555 \(150 .*, 0x3333…3333 \(140 .* and 1 more/)
  expect(alert?.addresses?.filter(({ role }) => role.endsWith('recipient'))).toEqual([
    { address: thief, role: 'recipient' },
    { address: stranger('3'), role: 'recipient' },
    { address: stranger('2'), role: 'minor recipient' },
    { address: stranger('4'), role: 'minor recipient' },
  ])
})

test('repeats are folded, and hide no larger loss', async () => {
  const small = Array.from({ length: 10 }, () => payout(10))
  const found = await alerts({ outflowShare: 0.005 }, deposit, ...small.slice(0, 5), payout(900))
  expect(found.map(({ index }) => index)).toEqual([1, 2, 3, 6])
  expect(found.at(-1)).toMatchObject({
    severity: 'critical',
  })
})

test('a condition compares exact amounts, addresses in any case, and the sender', async () => {
  const event = 'Paid(address indexed to, uint256 amount)'
  const when = { amount: { above: '1e18' }, to: { isNot: [shop.replace('abcd', 'ABCD')] }, 'tx.from': { is: thief } }
  const paid = (to: string, amount: bigint) => use(log('Paid(address,uint256)', [to], `0x${amount.toString(16)}`))
  const more = 10n ** 18n + 1n
  const sent = [paid(wallet, more - 1n), paid(shop, more), { ...paid(wallet, more), from: wallet }, paid(wallet, more)]
  expect(await alerts({ event, when, severity: 'low' }, ...sent)).toMatchObject([{ index: 3, severity: 'low' }])
})

test('a call matches only if it succeeded and its arguments can be read', async () => {
  const monitor = { function: 'withdraw(uint256 amount)', when: { amount: { above: 5 } } }
  const withdraw = { ...use(), input: call('2e1a7d4d', 6) }
  const found = await alerts(monitor, { ...withdraw, isFailed: true }, { ...withdraw, input: '0x2e1a7d4d00' }, withdraw)
  expect(found).toMatchObject([{ index: 2, explanation: expect.stringContaining('withdraw(amount 6)') }])
})

test('an invalid monitor is refused with its name and the remedy', async () => {
  await expect(alerts({ event: 'Paid(uint256 amount)', when: { amont: { above: 1 } } })).rejects.toMatchObject({
    code: 'DETECT_MONITOR_INVALID',
    message: expect.stringMatching(/vault.*when\.amont/),
    hint: 'Use one of: amount, tx.from, tx.value.',
  })
})

test('a pool that redeems its shares is judged by what it pays for them', async () => {
  const returned = use(transferLog(shop, thief, shop, 10))
  const burn = transferLog(shop, shop, stranger('0'), 10)
  const pay = (amount: number) => transferLog(token, shop, thief, amount)
  const explanations = async (monitor: Partial<Monitor>, ...logs: TransactionLog[]) =>
    (await alerts(monitor, deposit, returned, use(...logs))).map(({ explanation }) => explanation).join()

  expect(await explanations({}, burn, pay(1))).toBe('')
  expect(await explanations({}, burn, pay(900))).toContain('lost 900 units')
  expect(await explanations({}, burn)).toContain('by burning')
  expect(await explanations({ tokens: [shop] }, burn, pay(1))).toContain('by burning')
  expect(await explanations({}, transferLog(shop, shop, thief, 10), pay(1))).toContain('lost 10 units')
})

test('an outflow names its recipient, even if that burns the tokens', async () => {
  const burnt = use(transferLog(token, shop, thief, 900), transferLog(token, thief, stranger('0'), 900))
  expect(await alerts({}, deposit, burnt)).toMatchObject([{ explanation: expect.stringContaining('to 0x5555…5555') }])
})

test('a signature may be copied from Solidity', async () => {
  const withdraw = { ...use(), input: call('2e1a7d4d', 6) }
  expect(await alerts({ function: 'withdraw(uint amount);' }, withdraw)).toHaveLength(1)
  const abi = JSON.stringify(['function withdraw(uint256 amount)', 'function withdraw(address to)'])
  const { watched } = resolveMonitor({ name: 'vault', address: shop, function: 'withdraw(uint amount)' }, abi)
  expect(watched?.signature).toBe('withdraw(uint256 amount)')
})

test('harmless matches fold neither a larger amount nor another change of control', async () => {
  const paid = (...amounts: number[]) => use(...amounts.map((one) => log('Paid(uint256)', [], `0x${one.toString(16)}`)))
  const found = await alerts({ event: 'Paid(uint256 amount)' }, paid(2), paid(2), paid(2), paid(3), paid(2, 900))
  expect(found.map(({ index }) => index)).toEqual([0, 1, 2, 4])
  expect(found.at(-1)?.explanation).toContain('Paid(amount 900) and 1 more')
  const owners = [...'11112'].map((digit) => use(log('AddedOwner(address)', [stranger(digit)])))
  expect((await alerts({}, ...owners)).map(({ index }) => index)).toEqual([0, 1, 2, 4])
})

test('an outflow in small parts is critical once it reaches half of the balance', async () => {
  const found = await alerts({}, deposit, ...Array.from({ length: 8 }, () => payout(90)))
  expect(found.map(({ severity }) => severity)).toEqual(['high', 'high', 'high', 'critical'])
})

test.each([
  ['a small drain', 1, [deposit, payout(900)], ['high']],
  ['a large drain', 20, [deposit, payout(900)], ['critical']],
  ['a large drain in parts', 20, [deposit, payout(300), payout(300)], ['high', 'critical']],
  ['a small drain after a tiny overdraft', 1, [payout(5), deposit, payout(900)], ['high']],
  ['a small payment after an overdraft', 1, [payout(50_000), deposit, payout(900)], []],
  ['a small share after an overdraft', 20, [payout(50_000), deposit, payout(100)], []],
  ['a large drain after an overdraft', 20, [payout(50_000), deposit, payout(900)], ['critical']],
  ['a payment without a price after an overdraft', 0, [payout(50_000), deposit, payout(900)], ['high']],
])('with an observed balance, the worth limits the severity of %s', async (_, usd, sent, severities) => {
  const watches = await loadWatches([{ name: 'vault', address: shop }])
  const tokens = [{ address: token, name: 'GOLD', decimals: 0, usd }]
  const found = alertsOf(sent, { watches, tokens, alertsPerDay: 0 }).filter(({ monitors }) => monitors !== undefined)
  expect(found.map(({ severity }) => severity)).toEqual(severities)
})

test('an outflow names what came back, and is not critical if that is worth about as much', async () => {
  const tokens = [token, stranger('9')].map((address, at) => ({ address, name: `T${at}`, decimals: 0, usd: 20 }))
  const watches = await loadWatches([{ name: 'vault', address: shop }])
  const swap = (price: number) => {
    const trade = use(transferLog(token, shop, thief, 600), transferLog(stranger('9'), thief, shop, price))
    return alertsOf([deposit, trade], { watches, tokens, alertsPerDay: 0 }).at(-1)
  }
  expect(swap(590)).toMatchObject({ severity: 'high', explanation: expect.stringContaining('and got 590 T1') })
  expect(swap(50)).toMatchObject({ severity: 'critical' })
})

test('an event whose parameter has a reserved name works in the form that a release stores', async () => {
  const abi = JSON.stringify([{ type: 'event', name: 'Failure', inputs: [{ name: 'error', type: 'uint256' }] }])
  const event = resolveMonitor({ name: 'vault', address: shop, event: 'Failure' }, abi).watched?.signature
  const found = await alerts({ event, when: { error: { above: 2 } } }, use(log('Failure(uint256)', [], '0x3')))
  expect(found).toMatchObject([{ explanation: expect.stringContaining('Failure(error 3)') }])
})

test('an upgrade with a drain is not taken for an approval', async () => {
  const [alert] = await alerts({}, deposit, { ...payout(990), input: call('4f1ef286', stranger('6'), 64) })
  expect(alert?.explanation).not.toContain('approved')
  expect(alert?.nextStep).toMatch(/pause/i)
})

test('an event shows an amount that moved in whole tokens, and other numbers as they are', async () => {
  const watches = await loadWatches([{ name: 'vault', address: shop, event: 'Paid(uint256 id, uint256 amount)' }])
  const paid = use(transferLog(token, shop, thief, 0x100), log('Paid(uint256,uint256)', [], '0x7', '0x100'))
  const [alert] = alertsOf([paid], { watches, tokens: [{ address: token, name: 'GOLD', decimals: 2 }] })
  expect(alert?.explanation).toContain('Paid(id 7, amount 2.56 GOLD)')
})

test('a match with other addresses is no repeat', async () => {
  const paid = [...'11112'].map((digit) => use(log('Paid(address,uint256)', [stranger(digit)], '0x5')))
  const found = await alerts({ event: 'Paid(address indexed to, uint256 amount)' }, ...paid)
  expect(found.map(({ index }) => index)).toEqual([0, 1, 2, 4])
})

test('a payment to an expected recipient is no outflow, and hides none in its transaction', async () => {
  const expectedRecipients = [stranger('A')]
  const invested = transferLog(token, shop, stranger('a'), 700)
  expect(await alerts({ expectedRecipients }, deposit, use(invested))).toEqual([])
  expect(
    await alerts({ expectedRecipients }, deposit, use(invested, transferLog(token, shop, thief, 300))),
  ).toMatchObject([{ amounts: [{ amount: '300' }], explanation: expect.stringContaining('to 0x5555…5555') }])
})

test('a signature without `indexed` is decoded by the one layout that fits', async () => {
  const event = 'Moved(uint256 amount, address from, address to)'
  const moved = (amount: string) => use(log('Moved(uint256,address,address)', [wallet, thief], amount))
  expect(await alerts({ event, when: { amount: { above: 5 } } }, moved('0x5'), moved('0x6'))).toMatchObject([
    { index: 1, matches: [{ arguments: { amount: '6', from: wallet, to: thief }, warning: undefined }] },
  ])
})

test('a log that is ambiguous or cannot be decoded alerts, and says so', async () => {
  const paid = (...data: string[]) => use(log('Paid(uint256,uint256)', ['0x9'], ...data))
  const event = 'Paid(uint256 id, uint256 amount)'
  expect(await alerts({ event, when: { amount: { above: 5 } } }, paid('0x1'), paid())).toMatchObject([
    { explanation: expect.stringContaining('ambiguous') },
    { explanation: expect.stringContaining('cannot be decoded') },
  ])
  expect(await alerts({ event, when: { amount: { above: 9 } } }, paid('0x1'))).toEqual([])
})

test('an alert says which matches and arguments it leaves out', async () => {
  const note = log('Note(bytes)', [], '0x20', '0x400', ...Array(32).fill('0x1'))
  const [alert] = await alerts({ event: 'Note(bytes data)' }, use(...Array(103).fill(note)))
  expect(alert?.omittedMatches).toBe(3)
  expect(alert?.matches?.[0]?.arguments?.['data']).toHaveLength(2_050)
  expect(alert?.matches?.at(-1)).toMatchObject({ position: 99, warning: 'too long to include: data' })
})

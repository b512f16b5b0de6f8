import { expect, test } from 'vitest'
import { alertsOf, call, coin, shop, stranger, token, transferLog, wallet, word } from '../../../testing/small-chain.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'

const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
const zero = stranger('0')
const [thief, program, lender] = [stranger('5'), stranger('6'), stranger('8')]
const party = (index: number) => `0x${`${1_000 + index}a`.repeat(8)}`
const dollars = (from: string, to: string, amount: number) => transferLog(usdc, from, to, amount * 1e6)
const use = (from: string, to: string | null, ...logs: TransactionLog[]) => ({
  from,
  to,
  logs,
  input: '0x12345678',
  gas: 900_000n,
  after: 12,
})
const found = (sent: Parameters<typeof alertsOf>[0], options: Parameters<typeof alertsOf>[1] = {}) =>
  alertsOf(sent, { alertsPerDay: 50, ...options }).filter(({ detector }) => !detector.startsWith('model'))

/** Three users pay into a contract, and a stranger takes all. */
const emptied = (contract: string, amount: number, by = thief, asset = usdc) => [
  ...[0, 1, 2].map((user) =>
    use(party(user), contract, transferLog(asset, party(user), contract, amount * (310_000 + 23_334 * user))),
  ),
  use(by, contract, transferLog(asset, contract, by, amount * 1e6)),
]

test('no number of smaller or earlier losses hides a large one', () => {
  const earlier = Array.from({ length: 60 }, (_, index) =>
    emptied(party(100 + index), index % 2 ? 3 : 3e6, party(200 + index)),
  )
  const sent = [...earlier.flat(), ...emptied(shop, 60_000)]
  expect(found(sent).at(-1)).toMatchObject({ index: sent.length - 1, severity: 'high' })
})

test('a thief that was reported is reported again for another victim', () => {
  expect(found([...emptied(party(9), 3e6), ...emptied(shop, 3e6)]).map(({ severity }) => severity)).toEqual([
    'critical',
    'critical',
  ])
})

test('severity follows the value, also that of `assets`', () => {
  const severityOf = (amount: number, usd: number) =>
    found(emptied(shop, amount, thief, token), { tokens: [{ address: token, name: 'GOLD', decimals: 6, usd }] })[0]
      ?.severity
  expect([1, 100, 1e4, 1e6].map((usd) => severityOf(3, usd))).toEqual(['low', 'medium', 'high', 'critical'])
})

test('a profit with a loan names the victim and its loss, without any history', () => {
  const loan = (...logs: TransactionLog[]) => [dollars(lender, program, 5e7), ...logs, dollars(program, lender, 5e7)]
  const theft = loan(dollars(shop, program, 9.1e6))
  for (const to of [program, null])
    expect(found([use(thief, to, ...theft)])).toMatchObject([
      { severity: 'critical', explanation: expect.stringMatching(/^0xabcd…ef12 lost 9.1 million USDC to 0x6666…6666/) },
    ])
  // A user gives its shares for the money, and a bot earns little.
  expect(found([use(thief, program, ...theft, transferLog(token, thief, zero, 1e9))])).toEqual([])
  expect(found([{ ...use(thief, program, ...loan(dollars(shop, program, 4_000))), nonce: 9_000n }])).toEqual([])
})

test('coins count if a trace shows them', () => {
  const internalTransfers = [1, 2, 3, 4].map(() => ({ from: shop, to: thief, value: 200n * coin }))
  expect(found([use(thief, shop)])).toEqual([])
  expect(found([{ ...use(thief, shop), internalTransfers }])).toMatchObject([
    { severity: 'high', amounts: [{ amount: '800', token: null }] },
  ])
})

test('mints, spent allowances and failed calls are no thefts', () => {
  const mints = Array.from({ length: 12 }, (_, user) =>
    use(party(user), token, transferLog(token, zero, party(user), user < 11 ? 1 : 10)),
  )
  const approval = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925'
  const left = {
    address: token,
    topics: [approval, `0x${word(wallet)}`, `0x${word(thief)}`],
    data: `0x${word('0xffff')}`,
  }
  const spent = use(thief, token, transferLog(token, wallet, thief, 500), left)
  const deposits = [0, 1, 2, 3].map((user) => ({ ...use(party(user), shop), wei: coin }))
  expect(found([...mints, spent], { alertsPerDay: 1e5 })).toEqual([])
  const later = [
    { from: wallet, to: lender },
    { from: wallet, to: lender, after: 3_600 },
  ]
  expect(found([...later, ...deposits]).map(({ detector }) => detector)).toEqual(['mixer-deposit'])
  expect(found([...later, ...deposits.map((deposit) => ({ ...deposit, isFailed: true }))])).toEqual([])
})

test('a multisig that runs an unknown program is a theft, even if an owner sends it; a batch is not', () => {
  const execute = (operation: number, selector: string, target = program) => ({
    ...use(wallet, shop, { address: shop, topics: [], data: '0x' }),
    input: `${call('6a761202', target, 0, 320, operation, 0, 0, 0, 0, 0, 480, 4)}${selector.padEnd(64, '0')}`,
  })
  const before = [
    { from: party(0), to: shop, wei: 5_000n * coin },
    ...Array.from({ length: 30 }, (_, user) => ({
      from: party(user),
      to: party(50 + user),
      wei: coin + BigInt(user * 1e16),
    })),
    execute(0, ''),
  ]
  expect(found([...before, execute(1, 'a9059cbb')]).at(-1)).toMatchObject({
    detector: 'contract-takeover',
    severity: expect.stringMatching(/high|critical/),
  })
  const kindsFor = (target: string) =>
    found([...before, execute(1, '8d80ff0a', target)]).map(({ detector }) => detector)
  expect(kindsFor('0x40a2accbd92bca938b02010e17a5b8929b49130d')).not.toContain('contract-takeover')
  expect(kindsFor(program)).toContain('contract-takeover')
})

test('the victim is the owner of stolen tokens, not the pool that buys them', () => {
  const pool = party(7)
  const sale = [transferLog(token, program, pool, 5e9), dollars(pool, program, 2e5), dollars(program, thief, 2e5)]
  const explanationFor = (origin: string) =>
    found([use(thief, program, transferLog(token, origin, program, 5e9), ...sale)])[0]?.explanation
  expect(explanationFor(shop)).toMatch(/^0xabcd…ef12 lost .* by a sale to 0x1007…007a/)
  expect(explanationFor(zero)).toMatch(/^0x1007…007a lost 200,000 USDC/)
})

test('the sentence says so if the loot is split, or if several wallets lose it', () => {
  const parts = [1, 2, 3].map((index) => dollars(program, party(index), 1e6))
  expect(found([use(thief, program, dollars(shop, program, 3e6), ...parts)])[0]?.explanation).toContain(
    'to 0x1001…001a and others, which gained about 3 million dollars',
  )
  const users = [1, 2, 3].map(party)
  const taken = use(thief, program, ...users.map((user) => dollars(user, thief, 3_000)))
  expect(found([...users.map((from) => ({ from, to: lender })), taken]).at(-1)?.explanation).toContain(
    '3 addresses lost about 9,000 dollars in all',
  )
})

test('the bonus of a liquidation is no theft, but a bot that keeps the collateral is a thief', () => {
  const liquidation = (debt: number) => ({
    ...use(
      thief,
      program,
      dollars(lender, program, 2e6),
      dollars(program, party(1), debt),
      dollars(shop, program, 2.1e6),
      dollars(program, lender, 2e6),
    ),
    nonce: 900n,
  })
  expect(found([liquidation(2e6)])).toEqual([])
  expect(found([liquidation(10)])).toMatchObject([{ severity: 'critical' }])
})

test('a Safe that its owners empty wakes no one', () => {
  const input = call('6a761202', usdc, 0, 320, 0, 0, 0, 0, 0, 0, 480)
  const deposits = emptied(shop, 5e6).slice(0, -1)
  const severityAt = (nonce: bigint) =>
    found([...deposits, { ...use(wallet, shop, dollars(shop, party(9), 5e6)), input, nonce }])[0]?.severity
  expect([140n, 0n].map(severityAt)).toEqual(['medium', 'high'])
})

test('a keeper may invest the money of a vault, and a stranger may not', () => {
  const deposits = emptied(shop, 5e6).slice(0, -1)
  const logs = [dollars(shop, program, 5e6), dollars(program, lender, 5e6), transferLog(token, zero, program, 5e12)]
  const alertsAt = (nonce: bigint) => found([...deposits, { ...use(wallet, program, ...logs), nonce }]).length
  expect([140n, 0n].map(alertsAt)).toEqual([0, 1])
})

test('tokens that a contract has hardly dealt in do not pay for nearly all its money', () => {
  const deposits = emptied(shop, 3e6).slice(0, -1)
  const sale = use(thief, shop, transferLog(token, thief, shop, 1e12), dollars(shop, thief, 2.9e6))
  const earlierTrade = (amount: number) => use(party(0), shop, transferLog(token, shop, party(0), amount))
  expect(found([...deposits, earlierTrade(1e6), sale])).toMatchObject([{ severity: 'high', index: 4 }])
  expect(found([...deposits, earlierTrade(1e12), sale])).toEqual([])
})

test('a wallet that loses a fortune in one token after the other is a theft', () => {
  const usdt = '0xdac17f958d2ee523a2206206994597c13d831ec7'
  const severityFor = (amount: number) => {
    const move = (from: string, to: string) =>
      [usdc, usdt].map((asset) => ({ ...use(from, asset, transferLog(asset, from, to, amount * 1e6)), after: 3_600 }))
    const loot = move(wallet, thief).map((one, index) => ({ ...one, after: index === 0 ? 3_600 : 12 }))
    return found([...move(party(0), wallet), { from: wallet, to: shop, wei: coin }, ...loot]).at(-1)?.severity
  }
  expect([3e6, 3e3].map(severityFor)).toEqual(['high', 'medium'])
})

test('who gives a proxy its first program is no new owner when the proxy holds money', () => {
  const upgrade = { ...use(wallet, shop, { address: shop, topics: [], data: '0x' }), input: call('3659cfe6', program) }
  const deposits = [1, 2, 3].map((user) => ({ from: party(user), to: shop, wei: BigInt(user) * coin, after: 12 }))
  const takeovers = (sent: Parameters<typeof found>[0]) =>
    found(sent).filter(({ detector }) => detector === 'contract-takeover')
  expect(takeovers([upgrade, ...deposits, use(wallet, shop)])).toEqual([])
  expect(takeovers([...deposits, upgrade, use(wallet, shop)])).toHaveLength(1)
})

test('who repays a debt with a flash loan and takes its collateral steals nothing', () => {
  const [dai, pool] = ['0x6b175474e89094c44da98b954eedeac495271d0f', party(7)]
  const debt = (from: string, to: string) => ({
    ...transferLog(dai, from, to, 0),
    data: `0x${word(`0x${(3_000_000n * coin).toString(16)}`)}`,
  })
  const closed = (...repayment: TransactionLog[]) => [
    debt(lender, program),
    ...repayment,
    dollars(shop, program, 7.5e6),
    dollars(program, pool, 3e6),
    debt(pool, program),
    debt(program, lender),
    dollars(program, thief, 4.5e6),
  ]
  const severities = (nonce: bigint, logs: TransactionLog[]) =>
    found([{ ...use(thief, program, ...logs), nonce }]).map(({ severity }) => severity)
  const loggedCall = { address: program, topics: [], data: '0x' }
  // Maker destroys the money; Morpho keeps it.
  expect(severities(3n, [loggedCall, ...closed(debt(program, zero))])).toEqual([])
  expect(severities(40n, closed(debt(program, zero)))).toEqual([])
  expect(severities(40n, [loggedCall, ...closed(debt(program, shop))])).toEqual([])
  // A throwaway program is a thief whatever it pays, and so is one that creates again what it destroyed.
  expect(severities(3n, closed(debt(program, zero)))).toEqual(['critical'])
  expect(severities(40n, closed(debt(program, zero), debt(zero, program)))).toEqual(['critical'])
})

/** Three users pay ten million dollars into a vault for its shares. */
const filled = [2e6, 3e6, 5e6].map((amount, user) =>
  use(party(user), shop, dollars(party(user), shop, amount), transferLog(shop, zero, party(user), amount * 1e6)),
)

test('the share of a loss is that of the balance before it', () => {
  const theft = [dollars(lender, program, 5e7), dollars(shop, program, 4e6), dollars(program, lender, 5e7)]
  expect(found([...filled, use(thief, program, ...theft)]).at(-1)?.explanation).toContain(
    '40 % of its observed balance',
  )
})

test('a new address that takes a fortune is a thief, even if most of the balance remains', () => {
  const withdrawal = use(thief, shop, dollars(shop, thief, 4e6))
  expect(found([...filled, withdrawal])).toMatchObject([
    { severity: 'high', explanation: expect.stringContaining('4 million USDC, 40 % of its observed balance') },
  ])
  expect(found([...filled, { ...withdrawal, nonce: 80n }])).toEqual([])
  expect(found([...filled, use(party(2), shop, dollars(shop, party(2), 4e6))])).toEqual([])
})

test('dust of its shares does not pay for the money of a vault', () => {
  const redeem = (shares: number) => use(thief, shop, transferLog(shop, thief, zero, shares), dollars(shop, thief, 9e6))
  expect(found([...filled, redeem(2)])).toMatchObject([{ severity: 'critical' }])
  expect(found([...filled, redeem(9e12)])).toEqual([])
})

test('a pool that supplies a little collateral is not the victim', () => {
  const pool = party(7)
  const theft = [
    dollars(lender, program, 5e7),
    transferLog(token, pool, shop, 1_000),
    dollars(shop, program, 4e6),
    dollars(program, lender, 5e7),
  ]
  const sent = [use(wallet, pool, transferLog(token, wallet, pool, 1e6)), use(thief, program, ...theft)]
  expect(found(sent).at(-1)?.explanation).toMatch(/^0xabcd…ef12 lost 4 million USDC/)
})

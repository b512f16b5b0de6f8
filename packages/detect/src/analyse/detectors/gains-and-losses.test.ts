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
  const execute = (operation: number, selector: string) => ({
    ...use(wallet, shop, { address: shop, topics: [], data: '0x' }),
    input: `${call('6a761202', program, 0, 320, operation, 0, 0, 0, 0, 0, 480, 4)}${selector.padEnd(64, '0')}`,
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
  expect(found([...before, execute(1, '8d80ff0a')]).map(({ detector }) => detector)).not.toContain('contract-takeover')
})

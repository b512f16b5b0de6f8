import { expect, test } from 'vitest'
import { alertsOf, call, coin, stranger, token, transferLog, wallet } from '../../testing/small-chain.ts'

const thief = stranger('5')
const victims = [stranger('2'), stranger('3')] as const
const theft = [
  ...victims.map((from) => ({ from, to: token, input: call('095ea7b3', thief, 1e9) })),
  {
    from: thief,
    to: stranger('9'),
    input: '0x12345678',
    logs: victims.map((from) => transferLog(token, from, thief, 1_250_000)),
    after: 3_600,
  },
]

test('an alert has all digits of an imitated address, which is not part of its transaction', () => {
  const [original, like] = [`0xabcde1234567${'00c0ffee00000042'}89abcdef1234`, `0xabcde${'9'.repeat(30)}f1234`]
  const alert = alertsOf([
    { from: wallet, to: original, wei: coin },
    { from: like, to: wallet, wei: 1n, after: 3_600 },
  ]).at(-1)
  expect(alert?.addresses).toEqual([
    { role: 'victim', address: wallet },
    { role: 'look-alike', address: like },
    { role: 'original', address: original },
  ])
  expect(alert?.amounts).toEqual([{ amount: '0.000000000000000001', token: null, name: 'ETH' }])
})

test('an alert names the tokens of the user, but no token that only ends like one', () => {
  const alertWith = (address: string) => alertsOf(theft, { tokens: [{ address, name: 'EURX', decimals: 4 }] }).at(-1)
  expect(alertWith(token)).toMatchObject({
    explanation: expect.stringContaining('took 125 EURX from'),
    amounts: [{ amount: '125', token, name: 'EURX' }],
  })
  expect(alertWith(token.replace('0x7', '0x8'))?.amounts).toEqual([{ amount: '1250000', token, name: null }])
})

test('an alert concerns an own address that is not its first victim, but no address that only ends like it', () => {
  const alertWith = (address: string) => alertsOf(theft, { ownAddresses: [{ address, name: 'treasury' }] }).at(-1)
  expect(alertWith(victims[1])).toMatchObject({ own: ['treasury'], severity: 'critical' })
  expect(alertWith(victims[1].replace('0x3', '0x4'))).toMatchObject({ own: undefined, severity: 'high' })
})

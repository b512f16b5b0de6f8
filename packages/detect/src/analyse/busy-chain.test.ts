import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { alertsOf, coin, transferLog } from '../../testing/small-chain.ts'

const addressOf = (name: string) => `0x${hash('sha256', name).slice(0, 40)}`
const payments = (from: string, count: number, wei: bigint) =>
  Array.from({ length: count }, (_, index) => ({ from: addressOf(from), to: addressOf(`${from} ${index}`), wei }))

/** Twelve hours in which some users send tiny or equal amounts to a few addresses. */
const ordinary = (times: number) =>
  Array.from({ length: 12 * times }, (_, user) => [
    { from: addressOf(`payer ${user}`), to: addressOf('shop'), wei: coin / 3n, after: 3_600 / times },
    ...payments(`tester ${user}`, 3 + (user % 3), 1_000n),
    ...payments(`giver ${user}`, 4 + (user % 3), (7n * coin) / 3n),
  ]).flat()

const token = addressOf('token')
const logs = payments('attacker', 20, 0n).map(({ from, to }) => transferLog(token, from, to, 5_000))
const attacks = {
  'dust for 20 wallets': payments('attacker', 20, 1_000n),
  'tokens for 20 wallets at once': [{ from: addressOf('attacker'), to: token, input: '0x12345678', logs }],
  'loot split among 20 addresses': payments('attacker', 20, (50n * coin) / 3n),
}

test.each(Object.entries(attacks))('weak matches of eight times the traffic do not hide %s', (_, attack) => {
  for (const times of [1, 8]) {
    const before = ordinary(times)
    const alerts = alertsOf([...before, ...attack], { alertsPerDay: 50, accounts: 8_192 })
    expect(alerts.filter(({ index }) => index >= before.length)).toHaveLength(1)
    // The budget of half a day, and what may be overdrawn.
    expect(alerts.length).toBeLessThanOrEqual(25 + 50 + 2)
  }
})

test('a burst of weak matches does not hide the strongest evidence of their kind so far', () => {
  const hours = [1, 2, 3].map((hour) => ({ from: addressOf(`${hour}`), to: token, wei: coin / 3n, after: 3_600 }))
  const burst = Array.from({ length: 24 }, (_, user) => payments(`tester ${user}`, 3, 1_000n)).flat()
  const alerts = alertsOf([...hours, ...burst, ...payments('attacker', 6, 1_000n)], { alertsPerDay: 50 })
  expect(alerts.at(-1)?.addresses).toContainEqual({ role: 'sender', address: addressOf('attacker') })
})

test('conclusive evidence that is routine on a chain stays within the budget', () => {
  const chain = Array.from({ length: 288 }, (_, index) =>
    payments(`attacker ${index}`, 20, 1_000n).map((sent, at) => ({ ...sent, after: at === 0 ? 300 : 0 })),
  )
  expect(alertsOf(chain.flat(), { alertsPerDay: 50, accounts: 8_192 }).length).toBeLessThanOrEqual(55)
})

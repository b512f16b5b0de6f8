import { describe, expect, test } from 'vitest'
import { scoredJson } from '../../testing/scored-json.ts'
import { alertsOf, call as callOf, coin, shop, stranger, token, transferLog } from '../../testing/small-chain.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import type { Label } from '../store/label.ts'
import { lessonsOf } from './lessons.ts'
import { Pipeline } from './pipeline.ts'

const models = [{ id: 'model-000001', ...trainedModel(1) }]
const startedAt = 1_700_000_000
const addressOf = (number: number) => `0x${number.toString(16).padStart(40, '5')}`

interface Sent {
  readonly from: number
  readonly to: number
  readonly coins?: number
  readonly input?: string
  readonly afterHours: number
}

function subjectOf({ from, to, coins = 0, input = '0x', afterHours }: Sent, index: number) {
  const timestampSeconds = BigInt(Math.round(startedAt + 3_600 * afterHours))
  return {
    transaction: {
      hash: `0x${`${from}${to}${index}`.padStart(64, '0')}`,
      from: addressOf(from),
      to: addressOf(to),
      valueWei: BigInt(Math.round(coins * 1e9)) * 10n ** 9n,
      gas: 90_000n,
      gasPriceWei: 10n ** 9n,
      blockNumber: timestampSeconds / 12n,
      timestampSeconds,
      input,
    },
  }
}

/** Four similar payments to new addresses, by another address each time. */
const splits = (times: number, afterHours: number): Sent[] =>
  Array.from({ length: 4 * times }, (_, index) => {
    const from = 1_000 * afterHours + 100 * Math.floor(index / 4)
    return { from, to: from + 1 + (index % 4), coins: 7.77, afterHours: afterHours + index / 100 }
  })

/** Returns the alerts of a chain, and labels that answer them. */
function run(sent: readonly Sent[], labels: readonly Label[], alertsPerDay = 50) {
  const subjects = sent.map(subjectOf)
  const analyses = new Pipeline({ alertsPerDay, models, accounts: 1_024, labels: () => labels }).analyze(subjects)
  return subjects.flatMap((subject, index) => {
    const alert = analyses[index]?.alert
    if (alert === undefined) return []
    const answer = (label: Label['label']): Label => {
      const transaction = { ...scoredJson(subject, index), detector: alert.detector }
      return { hash: transaction.hash, label, labelledAtMs: index, transaction } as Label
    }
    return [{ ...alert, from: subject.transaction.from, afterHours: sent[index]?.afterHours ?? 0, answer }]
  })
}

test('an address whose alert was dismissed raises no other one of this kind', () => {
  const again = splits(1, 24).map((one) => ({ ...one, to: one.to + 50, afterHours: one.afterHours + 72 }))
  const chain = [...splits(1, 24), ...again]
  const before = run(chain, [])
  expect(before.map(({ detector }) => detector)).toEqual(['fan-out', 'fan-out'])
  const dismissed = before.slice(0, 1).map(({ answer }) => answer('benign'))
  expect(run(chain, dismissed)).toEqual([])
  expect(lessonsOf(dismissed)).toEqual([
    { hash: dismissed[0]?.hash, text: expect.stringMatching(/^0x5+5dc0 and its recipient raise no fan-out alerts\./) },
  ])
})

test('after an alert was confirmed, the next incidents of its kind raise alerts whatever the budget', () => {
  const chain = [...splits(1, 24), ...splits(9, 48)]
  const before = run(chain, [], 0.5)
  expect(before.length).toBeLessThan(4)
  const confirmed = before.slice(0, 1).map(({ answer }) => answer('attack'))
  const later = run(chain, confirmed, 0.5).filter(
    ({ afterHours, detector }) => afterHours >= 48 && detector === 'fan-out',
  )
  expect(new Set(later.map(({ from }) => from)).size).toBe(9)
})

test('a confirmed attacker and similar calls of the same contract are recognised', () => {
  const call = `0x12345678${'07'.repeat(96)}`
  const attack = { from: 1, to: 2, input: call, afterHours: 24 }
  const chain = [
    attack,
    { from: 9, to: 1, coins: 3.21, afterHours: 48 },
    { from: 5, to: 2, input: call, afterHours: 60 },
    { from: 4, to: 6, input: call, afterHours: 65 },
    { from: 7, to: 2, input: `0x12345678${'07'.repeat(32)}`, afterHours: 70 },
  ]
  const transaction = scoredJson(subjectOf(attack, 0), 0)
  const label = { hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label
  const learned = run(chain, [label]).filter(({ afterHours }) => afterHours > 24)
  expect(learned.map(({ detector, from }) => [detector, from])).toEqual([
    ['known-attacker', addressOf(9)],
    ['similar-attack', addressOf(5)],
  ])
})

test('an attacker that was reported hides no other incident', () => {
  const transaction = scoredJson(subjectOf({ from: 9, to: 48_000, coins: 1, afterHours: 1 }, 0), 0)
  const label = { hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label
  const alerts = run([...splits(1, 24), ...splits(1, 48)], [label]).filter(({ afterHours }) => afterHours >= 48)
  expect(alerts.map(({ detector }) => detector)).toEqual(Array(4).fill('known-attacker'))
  const fanOut = run([...splits(1, 24), ...splits(1, 48)], []).at(-1)
  expect(fanOut?.detector).toBe('fan-out')
  expect(alerts.map(({ explanation }) => explanation).join()).toContain(fanOut?.explanation)
})

test('a confirmed alert of a model, or a confirmed transfer of tokens, does not make ordinary ones alerts', () => {
  const transfer = (from: number) => {
    const input = `0xa9059cbb${addressOf(from + 500)
      .slice(2)
      .padStart(64, '0')}${'7'.padStart(64, '0')}`
    return { from, to: 2, input, afterHours: 24 + from / 100 }
  }
  const chain = Array.from({ length: 100 }, (_, index) => transfer(100 + index))
  const transaction = { ...scoredJson(subjectOf(transfer(7), 0), 0), detector: 'model-000001' }
  const label = { hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label
  expect(run(chain, [label])).toHaveLength(run(chain, []).length)
})

test('a dismissal mutes the address that acted, although it neither sent nor received the transaction', () => {
  const [alert] = run(splits(1, 24), [])
  const label = alert?.answer('benign') as Label
  const transaction = { ...label.transaction, from: addressOf(1), to: addressOf(2) }
  expect(run(splits(1, 24), [{ ...label, transaction }])).toHaveLength(1)
  expect(run(splits(1, 24), [{ ...label, transaction: { ...transaction, addresses: alert?.addresses } }])).toEqual([])
})

test('a theft of tokens with a stolen key names their recipient, and never the victim', () => {
  const input = `0xa9059cbb${addressOf(500).slice(2).padStart(64, '0')}${'7'.padStart(64, '0')}`
  const subject = subjectOf({ from: 1, to: 2, input, afterHours: 1 }, 0)
  const [analysis] = new Pipeline({ alertsPerDay: 50, models, accounts: 1_024 }).analyze([subject])
  const lessonOf = (beneficiary: string | undefined) => {
    const transaction = { ...scoredJson(subject, 0), beneficiary }
    return lessonsOf([{ hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label])[0]?.text
  }
  expect(lessonOf(analysis?.beneficiary)).toContain(`Payments from and to ${addressOf(500)}`)
  expect(lessonOf(undefined)).toBe('An example of an attack for the next model.')
})

test("a label on a monitor's alert tracks who gained, never the caller or the contract, and says what it does", () => {
  const [vault, recipient] = [addressOf(2), addressOf(3)]
  const alert = {
    ...scoredJson(subjectOf({ from: 1, to: 2, afterHours: 0 }, 0), 0),
    detector: 'monitor',
    monitors: ['vault'],
    matches: [{ monitor: 'vault', address: vault, kind: 'outflow' }],
  }
  const labelOf = (label: Label['label'], fields: Partial<Label['transaction']>): Label => ({
    hash: alert.hash,
    label,
    labelledAtMs: 0,
    transaction: { ...alert, ...fields },
  })
  const outflow = { addresses: [{ address: recipient, role: 'recipient' }] }
  const trackedBy = (label: Label) => {
    const pipeline = new Pipeline({ alertsPerDay: 50, models, accounts: 1_024, labels: () => [label] })
    const payments = [1, 2, 3].map((from) => subjectOf({ from, to: 9, coins: 100, afterHours: 0 }, from))
    return pipeline.analyze(payments).map((analysis) => analysis?.alert?.detector === 'known-attacker')
  }
  const labels = [labelOf('attack', outflow), labelOf('attack', { beneficiary: vault }), labelOf('benign', outflow)]
  expect(labels.map(trackedBy)).toEqual([
    [false, false, true],
    [false, false, false],
    [false, false, false],
  ])
  expect(lessonsOf(labels).map(({ text }) => text)).toEqual(
    [recipient, 'none is tracked', 'never mutes a monitor'].map((text) => expect.stringContaining(text)),
  )
})

describe('the payments of a confirmed thief', () => {
  const thief = addressOf(3)
  const transaction = scoredJson(subjectOf({ from: 1, to: 3, coins: 1, afterHours: 0 }, 0), 0)
  const labels = [{ hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label]
  const options = {
    alertsPerDay: 50,
    labels: () => labels,
    tokens: [{ address: token, name: 'USDX', decimals: 0, usd: 1 }],
  }
  const pay = (amount: number, digit = '2', after = 0) => ({
    from: thief,
    to: token,
    input: callOf('a9059cbb', stranger(digit), amount),
    after,
  })

  test('raise alerts right after the alert on the theft', () => {
    const theft = {
      from: thief,
      to: shop,
      input: '0x12345678',
      logs: [transferLog(token, shop, thief, 6e6)],
      balances: new Map([[`${shop} ${token}`, 6e6]]),
    }
    const coins = { from: thief, to: stranger('3'), wei: 100n * coin }
    const sent = [theft, pay(1e6), coins, pay(4e6, '4', 1_900), pay(1e6, '6', 3_700), theft]
    expect(alertsOf(sent, options).map(({ detector }) => detector)).toEqual([
      'drained-contract',
      ...Array(5).fill('known-attacker'),
    ])
  })

  test('raise an alert if another wallet collects them, but not if a worthless token only logs one', () => {
    const accomplice = stranger('8')
    const collected = (asset: string) => [
      { from: thief, to: asset, input: callOf('095ea7b3', accomplice, 3e6) },
      {
        from: accomplice,
        to: asset,
        input: callOf('23b872dd', thief, accomplice, 3e6),
        logs: [transferLog(asset, thief, accomplice, 3e6)],
      },
    ]
    const typesFor = (asset: string) => alertsOf(collected(asset), options).map(({ detector }) => detector)
    expect(typesFor(token)).toEqual(['known-attacker'])
    expect(typesFor(stranger('c'))).not.toContain('known-attacker')
  })

  test('are no longer promised once a dismissal has ended the tracking', () => {
    const alert = { ...transaction, detector: 'known-attacker', addresses: [{ address: thief, role: 'attacker' }] }
    const dismissal = { hash: '0x1', label: 'benign', labelledAtMs: 1, transaction: alert } as Label
    const [attack, benign] = lessonsOf([...labels, dismissal])
    expect(attack?.text).toContain(`has ended the tracking of ${thief}`)
    expect(attack?.text).not.toContain('raise alerts')
    expect(benign?.text).toContain(`This ends all tracking of ${thief}`)
  })

  test('raise few alerts in a flood, which hides neither a large payment nor those of the next hour', () => {
    const flood = Array.from({ length: 10_000 }, (_, index) => pay(1_000, '2', index % 100 === 0 ? 12 : 0))
    const alerts = alertsOf([...flood, pay(2e7), pay(1_000, '2', 3_600)], options).filter(
      ({ detector }) => detector === 'known-attacker',
    )
    expect(alerts.length).toBeLessThan(25)
    expect(alerts.slice(-2)).toMatchObject([{ index: 10_000, isWorse: true }, { index: 10_001 }])
  })

  test('are judged by the largest one in a transaction', () => {
    const logs = [transferLog(token, thief, shop, 1), transferLog(token, thief, stranger('2'), 50_000)]
    expect(alertsOf([{ from: thief, to: shop, input: '0x12345678', logs }], options)).toMatchObject([
      { severity: 'high', amounts: [{ amount: '50000' }] },
    ])
  })
})

test('an own address that approves a tracked thief raises an alert, but not for a revocation or another spender', () => {
  const [wallet, thief] = [addressOf(1), addressOf(2)]
  const transaction = scoredJson(subjectOf({ from: 3, to: 2, coins: 5, afterHours: 0 }, 99), 99)
  const labels = [{ hash: transaction.hash, label: 'attack', labelledAtMs: 0, transaction } as Label]
  const approve = (spender: string, amount: number) => ({
    from: wallet,
    to: token,
    input: callOf('095ea7b3', spender, amount),
  })
  const throughPermit2 = { from: wallet, to: shop, input: callOf('87517c45', token, thief, 1e6, 0) }
  const sent = [approve(thief, 0), approve(shop, 1e6), approve(thief, 1e6), throughPermit2]
  expect(alertsOf(sent, { labels: () => labels, ownAddresses: [{ name: 'hot', address: wallet }] })).toMatchObject([
    { index: 2, detector: 'known-attacker', severity: 'critical', own: ['hot'] },
    { index: 3, detector: 'known-attacker' },
  ])
})

import fc from 'fast-check'
import { afterEach, expect, test, vi } from 'vitest'
import { scoredJson } from '../../../testing/scored-json.ts'
import { stranger, transferLog } from '../../../testing/small-chain.ts'
import { trainedModel } from '../../../testing/trained-model.ts'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { Label } from '../../store/label.ts'
import type { Evidence } from '../detectors/detector.ts'
import { detectors } from '../detectors/detectors.ts'
import { parseAddress } from '../history/address.ts'
import { Pipeline } from '../pipeline.ts'

const models = [{ id: 'model-000001', ...trainedModel(1) }]
const [listed, alsoListed, foreign] = [stranger('1'), stranger('2'), stranger('3')]
const ownAddresses = [listed, alsoListed].map((address) => ({ address, name: address }))
const tokens = [
  { address: stranger('7'), name: 'USDX', decimals: 0, usd: 1 },
  { address: stranger('8'), name: 'Unpriced', decimals: 0 },
]
const daySeconds = 86_400
const names = detectors.map(({ name }) => name)

/** Mostly picks the first value, so that sequences contain repeats. */
const mostly = <Value>(first: Value, ...others: Value[]) => fc.constantFrom(first, first, first, ...others)
const matchOf = (rules: readonly string[]) =>
  fc.record({ rule: fc.constantFrom(...rules), harm: mostly(2, 0, 1, 3), suspicion: fc.integer({ min: 1, max: 8 }) })
const stepArbitrary = fc.record({
  from: mostly(listed, alsoListed, foreign),
  to: mostly(stranger('a'), stranger('b'), stranger('c')),
  token: mostly(stranger('7'), stranger('8')),
  amount: mostly(1_000, 1, 2_500, 6_000, 50_000, 9_000_000),
  times: mostly(1, 2, 20),
  afterSeconds: mostly(12, 0, 4_000, daySeconds),
  /** The rule that finds the loss. An attempt and a fee have no recipient. */
  loss: matchOf(names.filter((name) => name !== 'address-poisoning' && name !== 'excess-fee')),
  /** Another rule that finds something else in the same transaction. */
  other: fc.option(matchOf(names), { freq: 2 }),
  label: mostly(undefined, ...(['benign', 'benign of 0.4.0', 'benign without roles', 'attack'] as const)),
})
type Step = typeof stepArbitrary extends fc.Arbitrary<infer Value> ? Value : never

function evidenceOf(rule: string, { from, to, token, amount, loss, other }: Step): Evidence | undefined {
  const actor = parseAddress(from)
  const common = { actor, explain: () => 'Something happened.' }
  if (rule !== loss.rule) return rule === other?.rule ? { ...common, ...other, roles: { sender: actor } } : undefined
  const roles = { [rule === 'collector' ? 'latest payer' : 'victim']: actor, thief: parseAddress(to) }
  return { ...common, ...loss, roles, lossUsd: amount, movement: { amount, token: parseAddress(token) } }
}

function subjectOf({ from, to, token, amount }: Step, index: number, atSeconds: number): FeatureSubject {
  const place = {
    hash: `0x${`${index}`.padStart(64, '0')}`,
    blockNumber: BigInt(index),
    timestampSeconds: BigInt(atSeconds),
  }
  const logs = [transferLog(token, from, to, amount)]
  return { transaction: { ...place, from, to: token, valueWei: 0n, gas: 90_000n, gasPriceWei: 1n, logs } }
}

afterEach(() => vi.restoreAllMocks())

// The evidence is generated, so that every rule meets every label, repeat and budget. own-losses.test.ts has real evidence.
test('a loss of an own address is silent only within a label or an alert of the same payer, recipient and asset', () => {
  let current: Step
  for (const rule of detectors) vi.spyOn(rule, 'inspect').mockImplementation(() => evidenceOf(rule.name, current))
  const silent = { covered: 0, folded: 0 }
  const property = (steps: readonly Step[], alertsPerDay: number) => {
    vi.clearAllMocks()
    let labels: readonly Label[] = []
    const pipeline = new Pipeline({ alertsPerDay, models, accounts: 64, ownAddresses, tokens, labels: () => labels })
    const dismissed = new Map<string, number>()
    const days = new Map<string, { start: number; total: number; reported: number; largest: number }>()
    let atSeconds = 1_700_000_000
    for (const [index, step] of steps.flatMap((one) => Array<Step>(one.times).fill(one)).entries()) {
      current = step
      atSeconds += step.afterSeconds
      const subject = subjectOf(step, index, atSeconds)
      const alert = pipeline.analyze([subject])[0]?.alert
      const key = `${step.from} ${step.to} ${step.token}`
      const open = days.get(key)
      const day =
        open && atSeconds - open.start < daySeconds ? open : { start: atSeconds, total: 0, reported: 0, largest: 0 }
      days.set(key, day)
      day.total += step.amount
      if (alert === undefined) {
        if (step.from === foreign) continue
        const isCovered = day.total <= 3 * (dismissed.get(key) ?? 0)
        const isFolded = day.total < 2 * day.reported && step.amount < 5 * day.largest
        expect(isCovered || isFolded, `transaction ${index} raised no alert`).toBe(true)
        silent[isCovered ? 'covered' : 'folded']++
        continue
      }
      day.reported = day.total
      day.largest = Math.max(day.largest, step.amount)
      if (step.label === undefined) continue
      const transaction = { ...scoredJson(subject, index), ...alert }
      if (step.label.startsWith('benign ')) transaction.payments = undefined
      if (step.label === 'benign without roles') transaction.addresses = undefined
      else if (step.label !== 'attack') dismissed.set(key, Math.max(dismissed.get(key) ?? 0, step.amount))
      const label = step.label === 'attack' ? 'attack' : 'benign'
      labels = [...labels, { hash: transaction.hash, label, labelledAtMs: index, transaction }]
    }
  }
  const sequences = fc.array(stepArbitrary, { minLength: 1, maxLength: 25, size: 'max' })
  fc.assert(fc.property(sequences, fc.constantFrom(0.01, 1, 50), property), { numRuns: 150 })
  expect(Math.min(silent.covered, silent.folded)).toBeGreaterThan(50)
})

import { hash as digest } from 'node:crypto'
import { expect, test } from 'vitest'
import { furtherAttacks } from '../../testing/further-attacks.ts'
import { scoredJson } from '../../testing/scored-json.ts'
import { describePayments } from '../analyse/habits/describe-payments.ts'
import { Pipeline } from '../analyse/pipeline.ts'
import { trainModel } from '../models/train-model.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import type { Label } from '../store/label.ts'
import { knownAttacks } from './attacks/known-attacks.ts'
import { ordinaryEvents, reportedAttacks } from './attacks/reported-attacks.ts'
import { injectEvents } from './attacks/scene.ts'
import { evaluateAttacks, mainnet2017 } from './evaluate.ts'

const source = new BlockFiles({ path: mainnet2017, name: 'mainnet-2017' })
const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
const background = blocks.flatMap(({ block }) => subjectsOf(block))
const settings = { trees: 20, sampleSize: 256, seed: 1 }
const start = background.length >> 1
const subjects = describePayments(background.slice(0, start))
const models = [{ id: 'model-000001', ...trainModel({ subjects, settings, trainedAtMs: 0 }) }]
const analyse = (transactions: readonly FeatureSubject[]) =>
  new Pipeline({ alertsPerDay: 50, models }).analyze(transactions)
const raiseAlerts = (transactions: readonly FeatureSubject[]) => {
  const analyses = analyse(transactions)
  return new Set(transactions.flatMap(({ transaction }, index) => (analyses[index]?.alert ? [transaction.hash] : [])))
}

test('detects nearly all simulated attacks among real transactions, from the first transactions on', async () => {
  const { attacks } = await evaluateAttacks(background, [901, 902], raiseAlerts)
  expect(attacks).toHaveLength(35)
  expect(attacks.filter(({ found }) => found < 1)).toEqual([])
  expect(attacks.reduce((sum, { found }) => sum + found, 0)).toBeGreaterThanOrEqual(66)
}, 120_000)

test('detects attacks of other kinds, which the evaluation does not simulate', async () => {
  const { attacks } = await evaluateAttacks(background, [901, 902, 903], raiseAlerts, furtherAttacks)
  expect(attacks.filter(({ found }) => found < 1)).toEqual([])
  expect(attacks.reduce((sum, { found }) => sum + found, 0)).toBeGreaterThanOrEqual(26)
}, 120_000)

test('eight times the traffic hides no attack', () => {
  /** The same transaction between other addresses. */
  const copyOf = ({ transaction, ...subject }: FeatureSubject, copy: number): FeatureSubject => {
    const other = (text: string) => `0x${digest('sha256', `${text} ${copy}`)}`.slice(0, text.length)
    const { hash, from, to } = transaction
    return { ...subject, transaction: { ...transaction, hash: other(hash), from: other(from), to: to && other(to) } }
  }
  const copies = new Map(background.map((one) => [one, [1, 2, 3, 4, 5, 6, 7].map((copy) => copyOf(one, copy))]))
  const { subjects, instances } = injectEvents(background, { ...knownAttacks, ...reportedAttacks }, 904, start)
  const foundIn = (transactions: readonly FeatureSubject[]) => {
    const alerts = raiseAlerts(transactions)
    return instances.filter(({ hashes }) => hashes.some((hash) => alerts.has(hash))).map(({ name }) => name)
  }
  const busy = subjects.flatMap((subject) => [subject, ...(copies.get(subject) ?? [])])
  expect(foundIn(busy)).toEqual(expect.arrayContaining(foundIn(subjects)))
}, 240_000)

test('raises hardly any alerts on ordinary events that look like attacks', async () => {
  const { attacks: events } = await evaluateAttacks(background, [901, 902, 903], raiseAlerts, ordinaryEvents)
  expect(events.filter(({ found }) => found > 1)).toEqual([])
}, 120_000)

test('raises 2 to 9 alerts in 2.4 ordinary hours, and wakes nobody', () => {
  const alerts = analyse(background).flatMap((analysis, index) =>
    index >= background.length / 2 && analysis?.alert ? [analysis.alert.severity] : [],
  )
  expect(alerts.length).toBeGreaterThanOrEqual(2)
  expect(alerts.length).toBeLessThanOrEqual(9)
  expect(alerts).not.toContain('critical')
})

test('true labels of one day raise no further false alerts on the next', () => {
  const attacks = { ...knownAttacks, ...reportedAttacks }
  const today = injectEvents(background.slice(0, start), attacks, 905, start >> 1)
  const tomorrow = background.slice(start).map(({ transaction, ...subject }) => ({
    ...subject,
    transaction: { ...transaction, timestampSeconds: (transaction.timestampSeconds ?? 0n) + 86_400n },
  }))
  const hostile = new Set(today.instances.flatMap(({ hashes }) => hashes))
  const falseAlerts = (isLabelled: boolean) => {
    let labels: Label[] = []
    const pipeline = new Pipeline({ alertsPerDay: 50, models, labels: () => labels })
    const answers = pipeline.analyze(today.subjects).flatMap((analysis, index) => {
      const subject = today.subjects[index]
      if (analysis?.alert === undefined || subject === undefined) return []
      const { hash } = subject.transaction
      const { detector, addresses } = analysis.alert
      const transaction = { ...scoredJson(subject, 0), detector, addresses, beneficiary: analysis.beneficiary }
      return [{ hash, label: hostile.has(hash) ? 'attack' : 'benign', labelledAtMs: 0, transaction } as Label]
    })
    expect(answers.length).toBeGreaterThan(30)
    if (isLabelled) labels = answers
    return pipeline.analyze(tomorrow).flatMap((analysis) => analysis?.alert?.detector ?? [])
  }
  expect(falseAlerts(true).length).toBeLessThanOrEqual(falseAlerts(false).length)
}, 120_000)

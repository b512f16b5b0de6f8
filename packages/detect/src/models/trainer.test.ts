import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { mainnetSample } from '../../testing/mainnet-sample.ts'
import { loadActive, registryIn } from '../../testing/model-registry.ts'
import { scoredJson } from '../../testing/scored-json.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import { describePayments } from '../analyse/habits/describe-payments.ts'
import { encodeRows } from '../read/features/encode-rows.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { allAtOnce } from '../read/waiting/in-turns.ts'
import type { Label } from '../store/label.ts'
import { ActiveModel } from './active-model.ts'
import { labelModelFeatures, trainModel, trainOnLabels } from './train-model.ts'
import { Trainer } from './trainer.ts'

const subjects = (await mainnetSample()).flatMap(subjectsOf)
const forest = { trees: 50, sampleSize: 256, seed: 1 }
const { signal } = new AbortController()
const hourMs = 3_600_000

/** Transactions with implausible combinations of values. A model trained on them cannot recognise real ones. */
const implausibleSubjects = subjects.map(({ transaction }, row): FeatureSubject => {
  const other = subjects[(row * 7) % subjects.length]?.transaction ?? transaction
  return { transaction: { ...transaction, gas: 10n ** BigInt(row % 9), valueWei: other.gas, input: other.hash } }
})

async function setUp(options: {
  readonly directory: string
  readonly learnedFrom: readonly FeatureSubject[]
  readonly labels?: readonly Label[]
  readonly isStandby?: () => boolean
}) {
  const { directory, learnedFrom, labels = [], isStandby = () => false } = options
  const registry = await registryIn({ directory })
  const first = await registry.save(trainModel({ subjects: learnedFrom, settings: forest, trainedAtMs: 0 }))
  await registry.activate(first.id)
  const clock = { nowMs: 0 }
  const common = {
    settings: { forest, training: { source: 'first', minTransactions: 256, everyHours: 24 } },
    logger: createLogger({ name: 'test', level: 'error' }),
    now: () => clock.nowMs,
  } as const
  const model = new ActiveModel({ describe: describePayments, ...common, registry })
  await model.follow()
  const store = { list: () => labels }
  return { registry, model, clock, trainer: new Trainer({ ...common, model, labels: store, isStandby }) }
}

test('trains a model daily and activates it after it did better on later transactions', async () => {
  await using directory = await temporaryDirectory()
  const { registry, model, trainer, clock } = await setUp({
    directory: directory.path,
    learnedFrom: implausibleSubjects.slice(0, 1_000),
  })
  trainer.observe(subjects.slice(0, 580))
  await trainer.work(signal)
  expect(await registry.ids()).toHaveLength(1)
  clock.nowMs = 24 * hourMs
  await trainer.work(signal)
  expect(await registry.ids()).toHaveLength(2)
  expect(model.current?.id).toBe('model-000001')
  trainer.observe(subjects.slice(580))
  await trainer.work(signal)
  expect(model.current?.id).toBe('model-000002')
  const { active, rocAuc = 0 } = (await registry.comparisonOf('model-000002')) ?? {}
  expect(active?.id).toBe('model-000001')
  expect(rocAuc).toBeGreaterThan(active?.rocAuc ?? 1)
})

test('a requested model that does worse on later transactions is not activated', async () => {
  await using directory = await temporaryDirectory()
  const { registry, model, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects })
  trainer.observe(implausibleSubjects)
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toBeUndefined()
  trainer.observe(subjects)
  await trainer.work(signal)
  expect(model.current?.id).toBe('model-000001')
  await expect(model.activate('model-000002')).rejects.toMatchObject({ code: 'DETECT_MODEL_WORSE' })
})

test('boosted trees become active beside the forest if they rank later labels better', async () => {
  await using directory = await temporaryDirectory()
  // Label calls with long calldata and no value as attacks. An isolation forest does not find them unusual.
  const isAttack = ({ transaction: { input = '0x', valueWei } }: FeatureSubject) =>
    input.length > 300 && valueWei === 0n
  const half = (rest: number) => subjects.filter((_, row) => row % 2 === rest)
  const labels = half(0).map((subject, row): Label => {
    const label = isAttack(subject) ? 'attack' : 'benign'
    return { hash: subject.transaction.hash, label, labelledAtMs: row, transaction: scoredJson(subject, row) }
  })
  const { registry, model, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects, labels })
  trainer.observe(half(1).filter((subject) => !isAttack(subject)))
  await registry.requestTraining({ kind: 'boosted-trees', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toBeUndefined()
  const { against, active, rocAuc } = (await registry.comparisonOf('model-000002')) ?? {}
  expect(against).toBe('labelled attacks')
  expect(rocAuc).toBeGreaterThan(active?.rocAuc ?? 1)
  expect(model.all.map(({ kind }) => kind)).toEqual(['isolation-forest', 'boosted-trees'])
})

test('keeps the active boosted trees when old models are deleted', async () => {
  await using directory = await temporaryDirectory()
  const { registry, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects })
  const rows = encodeRows(subjects.slice(0, 40), labelModelFeatures)
  const isAttack = subjects.slice(0, 40).map((_, row) => row % 2 === 0)
  const learned = allAtOnce(trainOnLabels({ rows, isAttack, seed: 1, trainedAtMs: 0 }))
  const { id } = await registry.activate((await registry.save(learned)).id)
  for (let seed = 1; seed <= 20; seed++) await registry.save(trainedModel(seed))
  trainer.observe(subjects)
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.ids()).not.toContain('model-000003')
  expect((await loadActive(registry, 'boosted-trees'))?.id).toBe(id)
})

test('a standby consumer does not train models', async () => {
  await using directory = await temporaryDirectory()
  let isStandby = true
  const { registry, trainer } = await setUp({
    ...{ directory: directory.path, learnedFrom: subjects },
    isStandby: () => isStandby,
  })
  trainer.observe(subjects)
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.ids()).toHaveLength(1)
  isStandby = false
  await trainer.work(signal)
  expect(await registry.ids()).toHaveLength(2)
})

test('a training requested after a restart says what it waits for, and runs with the first transactions', async () => {
  await using directory = await temporaryDirectory()
  const { registry, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects })
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toMatchObject({ waitsFor: expect.stringContaining('since the start') })
  trainer.observe(subjects)
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toBeUndefined()
  expect(await registry.ids()).toHaveLength(2)
})

test('a requested training that fails is kept with the reason', async () => {
  await using directory = await temporaryDirectory()
  const { registry, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects })
  trainer.observe(subjects.slice(0, 10))
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toMatchObject({ problem: expect.stringContaining('10 transactions') })
  await registry.requestTraining({ kind: 'boosted-trees', requestedAtMs: 2 })
  await trainer.work(signal)
  expect(await registry.trainingRequest()).toMatchObject({
    problem: expect.stringContaining('0 transactions are labelled'),
  })
})

test("a better model from a fraction of its predecessor's data waits for the user", async () => {
  await using directory = await temporaryDirectory()
  const { registry, model, trainer } = await setUp({ directory: directory.path, learnedFrom: implausibleSubjects })
  trainer.observe(subjects.slice(0, 580))
  await registry.requestTraining({ kind: 'isolation-forest', requestedAtMs: 1 })
  await trainer.work(signal)
  trainer.observe(subjects.slice(580))
  await trainer.work(signal)
  expect(model.current?.id).toBe('model-000001')
  expect((await registry.comparisonOf('model-000002'))?.heldBack).toMatch(/580 transactions, and model-000001 on 1589/)
  expect((await model.activate('model-000002')).id).toBe('model-000002')
})

test('boosted trees from labels that no feature explains do not take over, although they do no worse', async () => {
  await using directory = await temporaryDirectory()
  // Each transaction has both labels, so every model ranks them by chance.
  const labels = subjects.slice(0, 100).flatMap((subject, row) =>
    (['attack', 'benign'] as const).map(
      (label): Label => ({
        hash: subject.transaction.hash,
        label,
        labelledAtMs: row,
        transaction: scoredJson(subject, row),
      }),
    ),
  )
  const { registry, model, trainer } = await setUp({ directory: directory.path, learnedFrom: subjects, labels })
  trainer.observe(subjects)
  await registry.requestTraining({ kind: 'boosted-trees', requestedAtMs: 1 })
  await trainer.work(signal)
  expect(await registry.comparisonOf('model-000002')).toMatchObject({
    rocAuc: 0.5,
    active: { rocAuc: 0.5 },
    heldBack: expect.stringContaining('near chance'),
  })
  expect(model.all).toHaveLength(1)
})

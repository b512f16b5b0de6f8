import { readFile } from 'node:fs/promises'
import { describe, expect, test } from 'vitest'
import { mainnetSample } from '../../testing/mainnet-sample.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import { mainnet2017 } from '../evaluate/evaluate.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { readSnapshot, writeSnapshot } from '../store/snapshot.ts'
import { Pipeline } from './pipeline.ts'

const subjects = (await mainnetSample()).flatMap(subjectsOf)
const models = [{ id: 'model-000001', ...trainedModel(1) }]

/** Repeats a transaction later, under another hash. */
function repeat(subject: FeatureSubject, time: number): FeatureSubject {
  const { transaction } = subject
  return {
    ...subject,
    transaction: {
      ...transaction,
      hash: `0x${String(time).padStart(4, '0')}${transaction.hash.slice(6)}`,
      blockNumber: (transaction.blockNumber ?? 0n) + BigInt(10 * time),
      timestampSeconds: transaction.timestampSeconds + BigInt(120 * time),
    },
  }
}

test('a new detector does not use up its alert budget on an unknown chain', () => {
  const alerts = new Pipeline({ alertsPerDay: 50, models })
    .analyze(subjects)
    .flatMap((analysis) => analysis?.alert ?? [])
  expect(alerts.length).toBeLessThanOrEqual(2)
  expect(new Set(alerts.map(({ severity }) => severity))).toEqual(new Set(['low']))
})

test('continues from the snapshot of a version that counted incidents in another way', async () => {
  const snapshot = await readFile(new URL('fixtures/earlier-snapshot.bin', import.meta.url))
  const pipeline = new Pipeline({ alertsPerDay: 50, models, accounts: 512 })
  pipeline.restore(snapshot)
  const included = subjects.slice(0, 300)
  expect(pipeline.analyze(included)).toEqual(Array(300).fill(undefined))
  // Its last block can be undone, and is then analysed again.
  const last = included.at(-1)?.transaction.blockNumber ?? 0n
  pipeline.revertTo(last - 1n)
  const isUndone = included.map(({ transaction }) => transaction.blockNumber === last)
  expect(pipeline.analyze(included).map((analysis) => analysis !== undefined)).toEqual(isUndone)
})

test('a new chain where attacks are routine does not use up the budget of the first hours at once', () => {
  const chain = Array.from({ length: 20 }, (_, time) => subjects.map((subject) => repeat(subject, time))).flat()
  const alerts = new Pipeline({ alertsPerDay: 50, models }).analyze(chain).flatMap((analysis) => analysis?.alert ?? [])
  expect(alerts.length).toBeLessThanOrEqual(10)
  expect(new Set(alerts.map(({ detector }) => detector)).size).toBeGreaterThanOrEqual(4)
})

test('the first hours of an unknown chain raise no more alerts than later ones', async () => {
  const source = new BlockFiles({ path: mainnet2017, name: 'mainnet-2017' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  const chain = blocks.flatMap(({ block }) => subjectsOf(block))
  const startedAt = chain[0]?.transaction.timestampSeconds ?? 0n
  const hours = chain.filter(({ transaction }) => transaction.timestampSeconds < startedAt + 3n * 3_600n)
  const analyses = new Pipeline({ alertsPerDay: 50, models }).analyze(hours)
  const alerts = analyses.filter((analysis) => analysis?.alert !== undefined)
  expect(alerts.length).toBeGreaterThanOrEqual(4)
  expect(alerts.length).toBeLessThanOrEqual(8)
})

describe('the state of a pipeline', () => {
  const create = () => new Pipeline({ alertsPerDay: 20_000, models, accounts: 8_192 })
  const expected = create().analyze(subjects)

  test('results do not depend on how transactions are divided into batches', () => {
    const pipeline = create()
    const results = subjects.flatMap((subject) => pipeline.analyze([subject]))
    expect(results).toEqual(expected)
    expect(expected.filter((analysis) => analysis?.alert !== undefined)).not.toHaveLength(0)
  })

  test('continues exactly from a snapshot', () => {
    const before = create()
    before.analyze(subjects.slice(0, 700))
    const after = create()
    after.restore(before.snapshot())
    expect(after.analyze(subjects.slice(700))).toEqual(expected.slice(700))
  })

  test('undoes the blocks that a reorganisation replaced', () => {
    const pipeline = create()
    const replaced = subjects.findIndex(({ transaction }) => transaction.blockNumber === 24476003n)
    pipeline.analyze(subjects.slice(0, replaced))
    pipeline.analyze(subjects.slice(replaced).toReversed())
    pipeline.revertTo(24476002n)
    expect(pipeline.analyze(subjects.slice(replaced))).toEqual(expected.slice(replaced))
  })

  test('ignores a transaction that is delivered twice, unless its block was undone', () => {
    const pipeline = create()
    const twice = subjects.slice(0, 1_000).flatMap((subject) => [subject, subject])
    expect(pipeline.analyze(twice).filter((analysis) => analysis !== undefined)).toHaveLength(1_000)
    const restored = create()
    restored.restore(pipeline.snapshot())
    expect(restored.analyze(subjects.slice(500, 1_000))).toEqual(Array(500).fill(undefined))
    restored.revertTo(24475999n)
    expect(restored.analyze(subjects)).not.toContain(undefined)
  })

  test('continues from a snapshot of an earlier version with less state', () => {
    const before = create()
    before.analyze(subjects.slice(0, 700))
    const { regions, ...content } = readSnapshot(before.snapshot())
    const after = create()
    after.restore(writeSnapshot({ ...content, regions: regions.slice(0, -3), journals: [] }))
    const alerts = (analyses: ReturnType<Pipeline['analyze']>) => analyses.map((analysis) => analysis?.alert)
    expect(alerts(after.analyze(subjects.slice(700)))).toEqual(alerts(expected.slice(700)))
  })

  test('keeps the history if the number of accounts changes', () => {
    const before = new Pipeline({ alertsPerDay: 20_000, models, accounts: 30_000 })
    before.analyze(subjects.slice(0, 700))
    const after = new Pipeline({ alertsPerDay: 20_000, models, accounts: 50_000 })
    after.restore(before.snapshot())
    expect(() => after.revertTo(24475999n)).toThrow(expect.objectContaining({ code: 'DETECT_REVERT_TOO_DEEP' }))
    after.analyze(subjects.slice(700))
    // A record in the wrong place would be added a second time.
    const tables = (pipeline: Pipeline) =>
      readSnapshot(pipeline.snapshot())
        .regions.filter(({ name }) => name !== 'pair-middles')
        .map(({ name, numbers }) => [name, numbers.filter((number) => number !== 0).length])
    before.analyze(subjects.slice(700))
    expect(tables(after)).toEqual(tables(before))
  })

  test('rejects a damaged snapshot and keeps its state', () => {
    const pipeline = create()
    const snapshot = pipeline.snapshot()
    snapshot[snapshot.length >> 1] = (snapshot[snapshot.length >> 1] ?? 0) ^ 1
    expect(() => pipeline.restore(snapshot)).toThrow(expect.objectContaining({ code: 'DETECT_SNAPSHOT_INVALID' }))
    expect(pipeline.analyze(subjects)).toEqual(expected)
  })
})

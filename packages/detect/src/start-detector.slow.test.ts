import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { healthReportSchema } from '@windlass/interfaces/health'
import { streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import type { z } from 'zod'
import { FakeNode } from '../testing/fake-node.ts'
import { rpcBlock } from '../testing/rpc-blocks.ts'
import { runDetector, type TestedDetector } from '../testing/running-detector.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import { predictionSchema } from './analyse/record-verdict.ts'
import { anomaliesSchema, clearedSchema } from './publish/anomaly-routes.ts'
import { predictBatchResponseSchema } from './publish/predict-routes.ts'
import { modelSchema, modelsSchema } from './publish/schemas/model.ts'
import { detectorMetrics } from './schemas/detector-metrics.ts'
import { scoredTransactionSchema } from './store/scored-transaction.ts'

const sample = { kind: 'blocks', path: 'mainnet-sample' } as const
const follow = (...nodes: FakeNode[]) =>
  ({ kind: 'node', urls: nodes.map(({ url }) => url), pollIntervalMs: 50 }) as const

const eventually = <Value>(check: () => Promise<Value>) => vi.waitFor(check, { timeout: 60_000, interval: 50 })
const scored = (detector: TestedDetector, count: number) =>
  eventually(async () => expect((await detector.status()).transactionsScored).toBe(count))

describe('on the mainnet sample', () => {
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>
  let detector: TestedDetector
  let firstDone: object | undefined

  beforeAll(async () => {
    directory = await temporaryDirectory()
    detector = await runDetector({
      dataDir: directory.path,
      settings: { sources: [sample], anomalyThreshold: 0.6, alertsPerDay: 0 },
    })
    do firstDone = (await detector.status()).sources.find(({ phase }) => phase === 'done')
    while (firstDone === undefined)
    await detector.finished
  })
  afterAll(async () => {
    await detector[Symbol.asyncDispose]()
    await directory[Symbol.asyncDispose]()
  })

  test('trains, then scores all 1,589 transactions', async () => {
    expect(await detector.status()).toMatchObject({
      model: { id: 'model-000001', transactions: 1589 },
      sources: [
        { kind: 'blocks', name: 'mainnet-sample', phase: 'done', transactionsScored: 1589, height: 24_476_009 },
      ],
      transactionsScored: 1589,
    })
  })

  test('a file is done only once it is scored, although the training has read it', () => {
    expect(firstDone).toMatchObject({ transactionsScored: 1589 })
  })

  test('responses match their schemas', async () => {
    const answers: [string, z.ZodType][] = [
      ['/api/v1/anomalies', anomaliesSchema],
      [`/api/v1/transactions/${(await detector.anomalies()).anomalies[0]?.hash}`, scoredTransactionSchema],
      ['/api/v1/models', modelsSchema],
      ['/api/v1/models/model-000001', modelSchema],
      [streamStatusPath, streamStatusSchema],
    ]
    for (const [path, schema] of answers) {
      const { status, body } = await detector.get(path)
      expect([path, status, schema.parse(body)]).toEqual([path, 200, body])
    }
  })

  test('lists a small share as anomalies, each with a severity and an explanation or contributions', async () => {
    const { total, anomalies } = await detector.anomalies()
    expect(total).toBeGreaterThan(0)
    expect(total).toBeLessThan(0.02 * 1589)
    for (const { severity, explanation, contributions } of anomalies) {
      expect(['low', 'medium', 'high', 'critical']).toContain(severity)
      // An alert has an explanation. Anomalies listed only for their score have feature contributions.
      if (explanation === undefined) expect(contributions[0]?.contribution).toBeGreaterThan(0)
      else expect(explanation).toMatch(/\.$/)
    }
  })

  test('pages through the anomalies and filters them by severity', async () => {
    const all = await detector.anomalies()
    const page = await detector.anomalies('?limit=2&skip=1')
    expect(page).toEqual({ total: all.total, anomalies: all.anomalies.slice(1, 3) })
    const medium = await detector.anomalies('?severity=medium')
    expect(medium.anomalies).toEqual(all.anomalies.filter(({ severity }) => severity === 'medium'))
  })

  test('finds a scored transaction by its hash, with exact amounts', async () => {
    const hash = '0xff7d2ced34992fe57eb40bcba5b3b9ba145a9b52945a1ce8ebc26df021f964bd'
    const { status, body } = await detector.get(`/api/v1/transactions/${hash.toUpperCase().replace('0X', '0x')}`)
    expect(status).toBe(200)
    expect(body).toMatchObject({
      hash,
      value: '399999700000000000000',
      blockNumber: '24476009',
      source: 'mainnet-sample',
    })
    expect(await detector.get(`/api/v1/transactions/0x${'0'.repeat(64)}`)).toMatchObject({
      status: 404,
      body: { code: 'DETECT_TRANSACTION_UNKNOWN' },
    })
    expect((await detector.get('/api/v1/transactions/0x12')).status).toBe(400)
  })

  test('exports every metric of the contract', async () => {
    const text = await detector.text('/api/metrics')
    for (const { name, type } of Object.values(detectorMetrics)) expect(text).toContain(`# TYPE ${name} ${type}`)
    expect(text).toContain('transactions_processed_total{source="mainnet-sample"} 1589')
    expect(text).toMatch(/anomalies_detected_total\{severity="low"\} \d+/)
    expect(text).toContain(`anomaly_buffer_size ${(await detector.anomalies()).total}`)
    expect(text).toContain('stream_processing_duration_seconds_count 6')
    expect(text).toContain('http_requests_total{method="GET",route="/api/v1/transactions/:hash",status="404"} 1')
  })

  test('exports counters before their first event', async () => {
    const text = await detector.text('/api/metrics')
    expect(text).toContain('http_requests_total{method="POST",route="/api/v1/predict",status="500"} 0')
    expect(text).toContain('detector_withheld_matches_total{detector="sandwich",severity="high",reason="label"} 0')
    expect(text.match(/detector="monitor",severity="critical".*/g)).toEqual([
      'detector="monitor",severity="critical",reason="repeat"} 0',
    ])
  })

  test.each(['/health', '/health/live', '/health/ready', '/health/startup'])('%s passes', async (path) => {
    const { status, body } = await detector.get(path)
    expect(status).toBe(200)
    expect(healthReportSchema.parse(body).state).toBe('pass')
  })

  describe('a prediction', () => {
    const request = {
      hash: `0x${'1'.repeat(64)}`,
      from: `0x${'2'.repeat(40)}`,
      to: `0x${'3'.repeat(40)}`,
      value: '1000000000000000000',
      gas: '21000',
      gasPrice: '0x77359400',
      blockNumber: 24_476_010,
      timestamp: 1_771_324_775,
    }
    const predict = (change: object) => detector.send('POST', '/api/v1/predict', { ...request, ...change })

    test('scores the known features and lists the unknown ones', async () => {
      const { status, body } = await predict({})
      expect(status).toBe(200)
      expect(predictionSchema.parse(body)).toEqual(body)
      expect(body).toMatchObject({ hash: request.hash, isAnomaly: false, severity: null, model: 'model-000001' })
      const unknownFeatures = async (change: object) =>
        predictionSchema.parse((await predict(change)).body).unknownFeatures
      expect(await unknownFeatures({})).toEqual(expect.arrayContaining(['nonce', 'tip', 'sent_in_block']))
      expect(await unknownFeatures({ nonce: '7', baseFeePerGas: '45000000' })).not.toContain('tip')
    })

    test('accepts amounts in decimal and hex, with the same score', async () => {
      const hex = `0x${(10n ** 18n).toString(16)}`
      expect((await predict({ value: hex })).body).toEqual((await predict({})).body)
    })

    test('an extreme transaction is a critical anomaly', async () => {
      const { body } = await predict({
        to: null,
        value: (10n ** 25n).toString(),
        gas: '30000000',
        gasPrice: (10n ** 13n).toString(),
        maxFeePerGas: (10n ** 14n).toString(),
        baseFeePerGas: '45000000',
        nonce: '100000000',
        type: 4,
        authorizationList: Array.from({ length: 50 }, () => ({})),
        input: `0x${'00'.repeat(50_000)}`,
      })
      expect(body).toMatchObject({ isAnomaly: true, severity: 'critical' })
    })

    test.each<[string, object, RegExp]>([
      ['a fraction', { value: 1.5 }, /value: /],
      ['a negative amount', { value: '-1' }, /value: /],
      ['a number above 256 bits', { value: (2n ** 256n).toString() }, /value: .*2\^256/],
      ['a missing field', { gas: undefined }, /gas: /],
      ['an invalid address', { from: '0x12' }, /from: expected an address/],
    ])('rejects %s with the name of the field', async (_, change, message) => {
      expect(await predict(change)).toEqual({
        status: 400,
        body: { code: 'DETECT_BAD_REQUEST', message: expect.stringMatching(message), hint: expect.any(String) },
      })
    })

    test('a batch of up to 1,000 gives the same predictions, in order', async () => {
      const transactions = Array.from({ length: 1000 }, (_, index) => ({
        ...request,
        value: `${3n ** BigInt(index % 60)}`,
      }))
      const { status, body } = await detector.send('POST', '/api/v1/predict/batch', { transactions })
      expect(status).toBe(200)
      const { predictions } = predictBatchResponseSchema.parse(body)
      expect(predictions).toHaveLength(1000)
      expect(predictions[999]).toEqual((await predict({ value: transactions[999]?.value })).body)
      const batchOf = (length: number) =>
        detector.send('POST', '/api/v1/predict/batch', { transactions: Array.from({ length }, () => request) })
      expect((await batchOf(0)).status).toBe(400)
      expect((await batchOf(1001)).status).toBe(400)
    })

    test('does not change the list of anomalies', async () => {
      const before = (await detector.anomalies()).total
      await predict({ value: (10n ** 25n).toString() })
      expect((await detector.anomalies()).total).toBe(before)
    })
  })

  test('lists models and shows one with the formulas of its features', async () => {
    expect(await detector.models()).toMatchObject([
      { id: 'model-000001', active: true, transactions: 1589, trees: 800, seed: 1 },
    ])
    const model = modelSchema.parse((await detector.get('/api/v1/models/model-000001')).body)
    expect(model.features).toContainEqual(expect.objectContaining({ name: 'value', formula: 'log10(1 + value)' }))
    expect(await detector.get('/api/v1/models/model-000009')).toMatchObject({ status: 404 })
    expect(await detector.send('POST', '/api/v1/models/rollback')).toMatchObject({
      status: 409,
      body: { code: 'DETECT_MODEL_NO_PREVIOUS' },
    })
  })

  test('trains another model on request, activates it and rolls back while it runs', async () => {
    const active = async () => (await detector.status()).model?.id
    expect((await detector.send('POST', '/api/v1/models', {})).status).toBe(202)
    await eventually(async () => expect(await detector.models()).toHaveLength(2))
    expect(await active()).toBe('model-000001')
    expect(await detector.send('POST', '/api/v1/models/model-000002/activate')).toMatchObject({
      body: { active: true },
    })
    expect(await active()).toBe('model-000002')
    expect(await detector.send('POST', '/api/v1/models/rollback')).toMatchObject({ body: { id: 'model-000001' } })
    expect(await active()).toBe('model-000001')
  })

  test('clears the anomalies on request', async () => {
    const { total } = await detector.anomalies()
    expect(total).toBeGreaterThan(0)
    expect(clearedSchema.parse((await detector.send('DELETE', '/api/v1/anomalies')).body)).toEqual({ cleared: total })
    expect(await detector.anomalies()).toEqual({ total: 0, anomalies: [] })
  })
})

test('raises alerts within the budget, each with an explanation', async () => {
  await using directory = await temporaryDirectory()
  // The sample covers two minutes.
  const settings = { sources: [sample], alertsPerDay: 10_000 }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await detector.finished
  const { total, anomalies } = await detector.anomalies()
  expect(total).toBeGreaterThan(0)
  expect(total).toBeLessThan(30)
  for (const { detector, explanation } of anomalies)
    expect([detector, explanation]).toEqual([expect.any(String), expect.stringMatching(/^.+\.$/)])
})

test('follows a node after the sample and continues from the last block after a restart', async () => {
  await using directory = await temporaryDirectory()
  await using node = (await FakeNode.start({ transactions: 10 })).mine(3)
  const settings = { sources: [sample, follow(node)] }
  {
    await using detector = await runDetector({ dataDir: directory.path, settings })
    await scored(detector, 1589 + 10)
    node.mine(4)
    await scored(detector, 1589 + 50)
    expect(await detector.text('/api/metrics')).toContain('detector_source_height 7')
  }
  node.mine(2)
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await scored(detector, 1589 + 20)
  const { sources } = await detector.status()
  expect(sources[1]).toMatchObject({ kind: 'node', name: 'node', transactionsScored: 20, height: 9, lagBlocks: 0 })
  expect(detector.logged.join('')).toContain('model loaded')
  expect(await detector.models()).toHaveLength(1)
})

test('after a reorganisation, the anomalies of the new blocks replace those of the old ones', async () => {
  await using directory = await temporaryDirectory()
  await using node = (await FakeNode.start({ transactions: 2 })).mine(3)
  const training = { source: 'live', minTransactions: 2 } as const
  const settings = { sources: [follow(node)], training, anomalyThreshold: 0 }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await scored(detector, 2)
  node.mine(3)
  await scored(detector, 8)
  const replaced = node.chain[5]?.transactions[0]?.['hash']
  node.reorganise({ depth: 2, length: 3, branch: 'other' })
  await scored(detector, 14)
  const { anomalies } = await detector.anomalies('?limit=1000')
  expect(anomalies.map(({ blockHash }) => blockHash)).toEqual(
    node.chain
      .slice(3)
      .flatMap(({ hash }) => [hash, hash])
      .reverse(),
  )
  expect((await detector.get(`/api/v1/transactions/${replaced}`)).status).toBe(404)
  expect(await detector.text('/api/metrics')).toContain('anomaly_buffer_evictions_total{reason="reorg"} 4')
})

test('trains on a live chain after enough transactions, then scores these too', async () => {
  await using directory = await temporaryDirectory()
  await using node = (await FakeNode.start({ transactions: 20 })).mine(1)
  const training = { source: 'live', minTransactions: 100 } as const
  await using detector = await runDetector({ dataDir: directory.path, settings: { sources: [follow(node)], training } })
  await eventually(async () =>
    expect((await detector.get('/health/ready')).body).toMatchObject({
      checks: [{ name: 'model', reason: expect.stringContaining('20 transactions seen') }, {}],
    }),
  )
  expect((await detector.get('/health/ready')).status).toBe(503)
  expect((await detector.get('/health/startup')).status).toBe(200)
  expect(await detector.send('POST', '/api/v1/predict/batch', {})).toMatchObject({ status: 400 })
  node.mine(4)
  await scored(detector, 100)
  expect((await detector.status()).model?.transactions).toBe(100)
  expect((await detector.get('/health/ready')).status).toBe(200)
})

test('serves on during an outage of its node, which it reports and counts, and recovers', async () => {
  await using directory = await temporaryDirectory()
  await using node = (await FakeNode.start({ transactions: 1 })).mine(3)
  let nowMs = 1_000_000
  const settings = { sources: [sample, follow(node)] }
  await using detector = await runDetector({ dataDir: directory.path, settings, now: () => nowMs })
  await scored(detector, 1589 + 1)
  node.failWith = 503
  await eventually(async () =>
    expect((await detector.status()).sources[1]).toMatchObject({
      phase: 'away',
      lastError: { code: 'DETECT_NODE_AWAY' },
    }),
  )
  expect((await detector.get('/health/ready')).status).toBe(200)
  nowMs += 10_001
  expect(await detector.get('/health/ready')).toMatchObject({
    status: 200,
    body: { checks: [{}, {}, { name: 'source node', reason: expect.stringContaining('503') }] },
  })
  expect((await detector.status()).problems).toEqual([expect.stringMatching(/^source node: No response .* 503/)])
  expect(await detector.text('/api/metrics')).toMatch(/detector_source_errors_total\{source="node"\} [1-9]/)
  node.failWith = undefined
  await eventually(async () => expect((await detector.status()).problems).toEqual([]))
})

test('trains a new model if the active one is damaged, and logs the error', async () => {
  await using directory = await temporaryDirectory()
  const options = { dataDir: directory.path, settings: { sources: [sample] } }
  {
    await using detector = await runDetector(options)
    await detector.finished
  }
  await writeFile(join(directory.path, 'models', 'model-000001.forest'), 'WLMODEL\nfollowed by invalid content')
  await using detector = await runDetector(options)
  await detector.finished
  expect(await detector.status()).toMatchObject({
    model: { id: 'model-000002' },
    transactionsScored: 1589,
  })
  expect(detector.logged.join('')).toMatch(/DETECT_MODEL_(VERSION|CORRUPT)/)
  expect((await detector.models())[0]).toMatchObject({ unreadable: expect.any(String) })
  expect(await detector.send('POST', '/api/v1/models/rollback')).toMatchObject({ status: 409 })
})

test('exits with an error if the source has too few transactions to train on', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'blocks.json')
  await writeFile(path, JSON.stringify(rpcBlock({ height: 1, parentHash: `0x${'0'.repeat(64)}`, transactions: 5 })))
  const detector = await runDetector({ dataDir: directory.path, settings: { sources: [{ kind: 'blocks', path }] } })
  await expect(detector.finished).rejects.toMatchObject({
    code: 'DETECT_TRAINING_TOO_FEW',
    message: 'blocks.json holds 5 transactions, and training needs 256',
  })
  await expect(detector[Symbol.asyncDispose]()).rejects.toMatchObject({ code: 'DETECT_TRAINING_TOO_FEW' })
})

test('reads the other sources if one fails, but is not ready', async () => {
  await using directory = await temporaryDirectory()
  await using node = (await FakeNode.start({ transactions: 1 })).mine(3)
  const missing = { kind: 'blocks', path: join(directory.path, 'missing.json') } as const
  await using detector = await runDetector({
    dataDir: directory.path,
    settings: { sources: [sample, missing, follow(node)] },
  })
  await scored(detector, 1589 + 1)
  expect((await detector.status()).sources[1]).toMatchObject({
    name: 'missing.json',
    phase: 'failed',
    lastError: { code: 'DETECT_BLOCKS_UNREADABLE' },
  })
  expect((await detector.get('/health/ready')).status).toBe(503)
})

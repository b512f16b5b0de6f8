import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { runDetector, type Settings } from '../testing/running-detector.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import { includedData } from './read/included-data.ts'
import { scan } from './scan/scan.ts'

const nomad = fileURLToPath(new URL('nomad-sample/transactions.jsonl.gz', includedData))
const record =
  gunzipSync(await readFile(nomad))
    .toString()
    .trim()
    .split('\n')
    .at(-1) ?? ''
const theft = JSON.parse(record)
const small = { forest: { trees: 2 }, accounts: 1_024, anomalyThreshold: 1 }

async function started(dataDir: string, settings: Settings) {
  const detector = await runDetector({ dataDir, settings: { ...small, ...settings } })
  await detector.finished
  return detector
}

test('a prediction has the verdict of a scan, however often it is asked, and lists no alert', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'theft.jsonl')
  await writeFile(path, record)
  const [alert] = await Array.fromAsync(
    scan({ input: { kind: 'file', path }, settings: small, signal: new AbortController().signal }),
  )
  const monitors = [
    { name: 'moves', address: theft.logs[0].address, event: 'Transfer(address indexed, address indexed, uint256)' },
    { name: 'gas', address: theft.to, balance: { below: 1 } },
  ]
  await using detector = await started(directory.path, { role: 'api', monitors })
  for (let gas = 500_000; gas < 500_005; gas++)
    expect((await detector.send('POST', '/api/v1/predict', { ...theft, gas })).body).toMatchObject({
      isAnomaly: true,
      severity: 'critical',
      contributions: [],
      finding: {
        detector: alert?.detector,
        explanation: expect.stringContaining(`${alert?.explanation?.slice(0, -1)};`),
      },
      monitors: [{ name: 'moves', severity: 'high' }],
      skippedMonitors: ['gas'],
      missingFields: ['nonce', 'internalTransfers'],
    })
  expect((await detector.anomalies()).total).toBe(0)
})

test('answers name a missing status and an unknown monitor', async () => {
  await using directory = await temporaryDirectory()
  const monitors = [{ name: 'fee', address: theft.to, function: 'setFee(uint256 fee)' }]
  await using detector = await started(directory.path, { role: 'api', monitors })
  const setFee = { ...theft, nonce: 1, logs: [], internalTransfers: [], input: `0x69fe0e2d${'9'.padStart(64, '0')}` }
  const predict = async (status?: string) =>
    (await detector.send('POST', '/api/v1/predict', { ...setFee, status })).body
  expect(await predict()).toMatchObject({
    missingFields: ['status'],
    monitors: [{ explanation: expect.stringContaining('unless the transaction reverted') }],
  })
  expect(await predict('0x1')).toMatchObject({
    missingFields: [],
    monitors: [{ explanation: expect.stringMatching(/setFee\(fee 9\)\.$/) }],
  })
  expect(await predict('0x0')).toMatchObject({ missingFields: [], monitors: [] })
  expect((await detector.anomalies('?monitor=fe')).warning).toMatch(/no monitor named "fe".*: fee/)
  expect((await detector.anomalies('?monitor=fee')).warning).toBeUndefined()
})

test('a setting keeps the model alone', async () => {
  await using directory = await temporaryDirectory()
  await using detector = await started(directory.path, { role: 'api', modelOnlyPredictions: true })
  expect((await detector.send('POST', '/api/v1/predict', theft)).body).toMatchObject({
    isAnomaly: false,
    note: expect.stringContaining('Only the model'),
  })
})

test('the list of alerts filters by time and address, and names what it ignores', async () => {
  await using directory = await temporaryDirectory()
  await using detector = await started(directory.path, {
    sources: [{ kind: 'blocks', path: nomad }],
    training: { minTransactions: 2 },
  })
  const totals = {
    'since=2022-08-01T23:32:31+02:00': 2,
    'since=2022-08-02': 0,
    [`until=${theft.timestamp}`]: 0,
    [`address=${theft.from}`]: 1,
    'address=0x88A69B4E698A4B090DF6CF5Bd7B2D47325Ad30A3': 2,
  }
  for (const [query, total] of Object.entries(totals))
    expect((await detector.anomalies(`?severity=critical&${query}`)).total, query).toBe(total)
  expect((await detector.anomalies('?offset=1&limit=1')).ignoredParameters).toEqual(['offset'])
  for (const time of ['yesterday', '2022-13-45', '1659389551000'])
    expect(await detector.get(`/api/v1/anomalies?since=${time}`)).toMatchObject({
      status: 400,
      body: { message: expect.stringContaining('since: a time such as') },
    })
})

test('a short request is judged by the model, and large numbers keep their digits', async () => {
  await using directory = await temporaryDirectory()
  await using detector = await started(directory.path, { role: 'api', anomalyThreshold: 0.6 })
  const post = async (route: string, body: string) => {
    const headers = { 'content-type': 'application/json', connection: 'close' }
    return (await fetch(`${detector.url}/api/v1/${route}`, { method: 'POST', headers, body })).json()
  }
  const short = (value: bigint | string) => `{"hash": "0x123", "value": ${value}, "gas": 21000.0, "gasPrice": 20.0}`
  expect(await post('predict', short('100.0'))).toMatchObject({
    hash: '0x123',
    anomaly_score: expect.any(Number),
    missingFields: expect.arrayContaining(['from', 'to']),
    note: expect.stringContaining('no habits, rules or monitors'),
  })
  const withNulls = short('100.0, "from": null, "to": null, "blockNumber": null, "timestamp": null')
  expect(await post('predict', withNulls)).toMatchObject({ missingFields: expect.arrayContaining(['from', 'to']) })
  // Rounded, the largest amount would be 2^256, which is refused.
  expect(await post('predict/batch', `{"transactions": [${short('1e+27')}, ${short(2n ** 256n - 1n)}]}`)).toMatchObject(
    {
      predictions: [{ is_anomaly: true }, { is_anomaly: true }],
    },
  )
  for (const value of [2n ** 256n, '1.5', '10000000000000000000.5'])
    expect(await post('predict', short(value))).toMatchObject({ message: expect.stringMatching(/^value: /) })
  expect(await post('predict', JSON.stringify({ from: theft.from, to: theft.to, calldata: '0x' }))).toMatchObject({
    message: expect.stringMatching(/^calldata: not a field/),
  })
  expect(await post('predict', short(`${'['.repeat(50_000)}{"a": 1e30}${']'.repeat(50_000)}`))).toHaveProperty('code')
  expect(await detector.text('/metrics')).toContain('http_requests_total')
})

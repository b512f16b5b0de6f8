/** Measures through the API of a built detector how well it tells thefts from the payments of real accounts. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { describePayments } from '../../packages/detect/src/analyse/habits/describe-payments.ts'
import { rocAuc } from '../../packages/detect/src/models/metrics.ts'
import { knownFeatures } from '../../packages/detect/src/read/features/encode-rows.ts'
import { subjectOf } from '../../packages/detect/src/read/features/feature-subject.ts'
import { transactionJsonSchema } from '../../packages/detect/src/read/transactions/transaction-json.ts'
import { addressFrom, hashFrom, type SentTransaction, WalletChain } from '../../packages/detect/testing/wallet-chain.ts'
import { streamStatusSchema } from '../../packages/interfaces/src/stream-status.ts'
import { freePort } from '../../packages/interfaces/testing/free-ports.ts'
import { MeasuredProgram } from '../measure/measured-program.ts'
import { builtVersion, presentVersion } from '../measure/version.ts'
import { earlierPayments, readAccounts, readBridge } from './read-data.ts'

const path = { type: 'string' } as const
const { values } = parseArgs({ options: { accounts: path, bridge: path, built: path, features: path } })
const version = values.built === undefined ? await presentVersion() : builtVersion(values.built)
const home = await mkdtemp(join(tmpdir(), 'windlass-habits-'))
const signal = new AbortController().signal
const bridgeSplitSeconds = Date.parse('2022-07-01') / 1_000

const verdictSchema = z.object({ isAnomaly: z.boolean(), severity: z.string().nullable() })
const scoreSchema = z.object({
  hash: z.string(),
  timestamp: z.coerce.number(),
  score: z.number(),
  features: z.unknown(),
})
type Payments = readonly SentTransaction[]

/** The rows for scikit-learn. Those of a group share an `incident` if they are parts of one theft. */
const featureRows: { data: string; group: string; incident: string; features: unknown }[] = []

/** Thefts by their kind, from the payments of the victim before. The last kind stays in the history. */
const thefts: Record<string, (before: Payments) => Payments> = {
  'three times the largest, to a new recipient': (before) => [theftAfter(before, 3)],
  'half the largest, to a new recipient': (before) => [theftAfter(before, 0.5)],
  'three times the largest, to a known recipient': (before) => [
    { ...theftAfter(before, 3), to: before[0]?.to ?? null },
  ],
  'three times the largest, split into ten': (before) =>
    Array.from({ length: 10 }, (_, part) => theftAfter(before, 0.3, part)),
}

try {
  if (values.accounts !== undefined) await measureAccounts((await readAccounts(values.accounts)).reported)
  if (values.bridge !== undefined) await measureBridge(values.bridge)
  if (values.features !== undefined) await writeFile(values.features, jsonLines(featureRows))
} finally {
  await rm(home, { recursive: true })
}

/** Each round waits for the node, and a few accounts have thousands of payments. Their later ones are taken in groups. */
function stepAt(round: number): number {
  return round < 500 ? 1 : 20
}

function jsonLines(rows: readonly unknown[]): string {
  return rows.map((row) => JSON.stringify(row)).join('\n')
}

function largestOf(payments: Payments): number {
  return Math.max(...payments.map(({ value }) => Number(value)))
}

function theftAfter(before: Payments, timesLargest: number, part = 0): SentTransaction {
  const last = before.at(-1) as SentTransaction
  return {
    ...last,
    hash: hashFrom(`theft ${last.hash} ${timesLargest} ${part}`),
    to: addressFrom(`thief ${last.from}`),
    value: `${BigInt(Math.round(timesLargest * largestOf(before)))}`,
    gas: '21000',
    input: '0x',
    nonce: last.nonce + 1 + part,
    timestamp: last.timestamp + 3_600 + 60 * part,
  }
}

/** Starts a detector on a file of rows, and returns once it has read them. */
async function startDetector(
  name: string,
  rows: readonly unknown[],
  more: { nodeUrl?: string; anomalyThreshold?: number },
) {
  if (version === undefined) throw new Error(`${values.built} is no built checkout`)
  const file = join(home, `${name}.jsonl`)
  await writeFile(file, jsonLines(rows))
  const apiPort = await freePort()
  const url = `http://127.0.0.1:${apiPort}/api`
  const nodes = more.nodeUrl === undefined ? [] : [{ kind: 'node', urls: [more.nodeUrl], pollIntervalMs: 50 }]
  const settings = { anomalyThreshold: more.anomalyThreshold, buffer: { maxSize: 100_000 }, logLevel: 'error' }
  const config = {
    ...settings,
    name,
    dataDir: join(home, name),
    apiPort,
    sources: [{ kind: 'blocks', path: file }, ...nodes],
  }
  const program = await MeasuredProgram.start({
    version,
    program: 'detect',
    metricsUrl: `${url}/metrics`,
    directory: home,
    config,
  })
  const ask = async (route: string, body?: unknown) => {
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const reply = await fetch(`${url}/v1/${route}`, body === undefined ? {} : post)
    if (!reply.ok) throw new Error(await reply.text())
    return reply.json()
  }
  const untilScored = async (blocks: number) => {
    while (true) {
      const [ofFile, ofNode] = streamStatusSchema.parse(await ask('stream/status')).sources
      if (ofFile?.phase === 'failed') throw new Error(ofFile.lastError?.message)
      const hasBlocks = ofNode === undefined || (ofNode.height === blocks && ofNode.transactionsScored === blocks)
      if (ofFile?.phase === 'done' && hasBlocks) return
      await delay(blocks === 0 ? 2_000 : 60)
    }
  }
  await program.until((metrics) => metrics('transactions_processed_total') > 0, signal)
  await untilScored(0)
  return { ask, untilScored, [Symbol.asyncDispose]: () => program[Symbol.asyncDispose]() }
}

async function measureAccounts(accounts: readonly Payments[]): Promise<void> {
  await using chain = await WalletChain.start()
  const earlier = accounts.map((payments) => payments.slice(0, earlierPayments))
  await using detector = await startDetector('accounts', earlier.flat(), { nodeUrl: chain.url })
  /** Asks about the next payment of each account, and only then lets the node deliver it. Returns the verdicts by payer. */
  const walk = async (sequences: readonly Payments[]) => {
    const verdicts: (z.output<typeof verdictSchema> & { readonly payer: string | undefined })[] = []
    const rounds = Math.max(...sequences.map(({ length }) => length))
    for (let round = 0; round < rounds; round += stepAt(round)) {
      const transactions = sequences.flatMap((payments) => payments.slice(round, round + stepAt(round)))
      const { predictions } = z
        .object({ predictions: z.array(verdictSchema) })
        .parse(await detector.ask('predict/batch', { transactions }))
      verdicts.push(...predictions.map((verdict, at) => ({ ...verdict, payer: transactions[at]?.from })))
      if (rounds > 1) for (const transaction of transactions) chain.mine(transaction)
      await detector.untilScored(chain.height)
    }
    return verdicts
  }
  const report = (group: string, incidents: readonly (readonly z.output<typeof verdictSchema>[])[]) => {
    const anomalies = incidents.filter((parts) => parts.some(({ isAnomaly }) => isAnomaly))
    const high = incidents.filter((parts) =>
      parts.some(({ severity }) => severity === 'high' || severity === 'critical'),
    )
    console.log(
      `${group}: anomalies ${shareText(anomalies.length, incidents.length)}, high ${shareText(high.length, incidents.length)}`,
    )
  }
  const later = await walk(accounts.map((payments) => payments.slice(earlierPayments)))
  report(
    'real later payments',
    later.map((verdict) => [verdict]),
  )
  console.log(
    `  by the rule "largest so far, to a new recipient": ${shareText(accounts.flatMap(largestToNew).length, later.length)}`,
  )
  for (const [group, theftsAfter] of Object.entries(thefts))
    report(group, [...Map.groupBy(await walk(accounts.map(theftsAfter)), ({ payer }) => payer).values()])
  if (values.features !== undefined) addAccountFeatures(accounts)
}

function shareText(count: number, total: number): string {
  return `${count} of ${total} (${((100 * count) / total).toFixed(2)} %)`
}

function largestToNew(payments: Payments): Payments {
  return payments.filter(({ value, to }, index) => {
    const before = payments.slice(0, index)
    return index >= earlierPayments && !before.some((one) => one.to === to) && Number(value) > largestOf(before)
  })
}

function addAccountFeatures(accounts: readonly Payments[]): void {
  const subjectsIn = (payments: Payments) => payments.map((payment) => subjectOf(transactionJsonSchema.parse(payment)))
  const real = subjectsIn(accounts.flat())
  const described = describePayments(real)
  for (const [row, { transaction }] of described.entries()) {
    const group = Number(transaction.nonce) < earlierPayments ? 'training' : 'ordinary'
    featureRows.push({ data: 'accounts', group, incident: transaction.hash, features: knownFeatures(described, row) })
  }
  for (const [group, theftsAfter] of Object.entries(thefts)) {
    const added = describePayments([...real, ...subjectsIn(accounts.flatMap(theftsAfter))]).slice(real.length)
    for (const [row, { transaction }] of added.entries())
      featureRows.push({ data: 'accounts', group, incident: transaction.from, features: knownFeatures(added, row) })
  }
}

async function measureBridge(directory: string): Promise<void> {
  const { transfers, thefts: stolen } = await readBridge(directory)
  {
    // The second detector finds this one's model in the same directory.
    await using _ = await startDetector(
      'bridge',
      transfers.filter((row) => row.block_timestamp < bridgeSplitSeconds),
      {},
    )
  }
  // With this threshold, every transaction is listed with the score of the model.
  await using detector = await startDetector('bridge', transfers, { anomalyThreshold: 0 })
  const pageSchema = z.object({ total: z.int(), anomalies: z.array(scoreSchema) })
  const all: z.output<typeof scoreSchema>[] = []
  for (let total = 1; all.length < total; ) {
    const page = pageSchema.parse(await detector.ask(`anomalies?limit=1000&skip=${all.length}`))
    all.push(...page.anomalies)
    total = page.total
  }
  for (const { hash, timestamp, features } of all) {
    const group = timestamp < bridgeSplitSeconds ? 'training' : stolen.has(hash) ? 'thefts' : 'ordinary'
    featureRows.push({ data: 'bridge', group, incident: hash, features })
  }
  const later = all.filter(({ timestamp }) => timestamp >= bridgeSplitSeconds)
  const labels = later.map(({ hash }) => stolen.has(hash))
  const area = rocAuc({ scores: later.map(({ score }) => score), labels })
  console.log(
    `bridge: ROC-AUC ${area.toFixed(3)} for ${labels.filter(Boolean).length} thefts in ${later.length} transactions`,
  )
}

import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { Ranking } from '../models/metrics.ts'
import { scoreByModel } from '../models/model.ts'
import { seededRandom } from '../models/random.ts'
import { trainOnLabels } from '../models/train-model.ts'
import { digitsOf } from '../read/features/roundness.ts'
import { pickRows, type Rows } from '../read/features/tree-table.ts'
import { readRecords } from '../read/sources/exports/read-records.ts'
import { allAtOnce } from '../read/waiting/in-turns.ts'
import { budgetShare, figuresOf, type LabelledReport, notDeployableNote } from './evaluate-labelled.ts'
import { unreadable } from './read-labelled.ts'

const heldOutShare = 0.25
const weiPerCoin = 1e18

const sampleSchema = z.object({
  account: z.string(),
  quarter: z.string().regex(/^\d{4}Q[1-4]$/),
  label: z.enum(['0', '1']),
})
const movementSchema = z.object({
  account: z.string(),
  timestamp: z.coerce.number(),
  from: z.string().nullable(),
  to: z.string().nullable(),
  value: z.coerce.number(),
  token: z.string().optional(),
  decimals: z.coerce.number().optional(),
})

/** A transfer of coins or tokens from or to an account. */
interface Transfer {
  readonly atSeconds: number
  readonly isSent: boolean
  readonly counterparty: string
  readonly amount: number
  readonly token: string | undefined
}

/** Returns whether a directory contains labelled accounts. */
export async function holdsAccounts(directory: string): Promise<boolean> {
  return access(join(directory, 'samples.csv')).then(
    () => true,
    () => false,
  )
}

/**
 * Reads a directory with `samples.csv` (account, quarter, label), `transactions.csv.gz` and `token_transfers.csv.gz`. For
 * each seed, trains on random accounts and ranks the held-out ones within each quarter.
 *
 * @throws CodedError `DETECT_LABELS_UNREADABLE`
 */
export async function evaluateAccounts(directory: string, seeds: readonly number[]): Promise<LabelledReport> {
  const samples = await readTable(join(directory, 'samples.csv'), sampleSchema)
  const transfers = new Map(samples.map(({ account, quarter }) => [`${account} ${quarter}`, [] as Transfer[]]))
  for (const file of ['transactions.csv.gz', 'token_transfers.csv.gz'])
    for (const { account, timestamp, from, to, value, token, decimals } of await readTable(
      join(directory, file),
      movementSchema,
    )) {
      const isSent = from === account
      const counterparty = (isSent ? to : from) ?? ''
      const amount = decimals === undefined ? value / weiPerCoin : value / 10 ** decimals
      transfers
        .get(`${account} ${quarterOf(timestamp)}`)
        ?.push({ atSeconds: timestamp, isSent, counterparty, amount, token })
    }
  const described = [...transfers.values()].map(featuresOf)
  const rows: Rows = { values: Float32Array.from(described.flat()), features: described[0]?.length ?? 0 }
  const labels = samples.map(({ label }) => label === '1')
  const accounts = [...new Set(samples.map(({ account }) => account))]
  const rankings = seeds.map((seed) => {
    const random = seededRandom({ seed, stream: 0 })
    const heldOut = new Set(accounts.filter(() => random() < heldOutShare))
    const part = (isHeldOut: boolean) =>
      [...samples.keys()].filter((row) => heldOut.has(samples[row]?.account ?? '') === isHeldOut)
    const [trained, tested] = [part(false), part(true)]
    const isAttack = trained.map((row) => labels[row] === true)
    const model = allAtOnce(trainOnLabels({ rows: pickRows(rows, trained), isAttack, seed, trainedAtMs: 0 }))
    return {
      scores: scoreByModel(model, pickRows(rows, tested)),
      labels: tested.map((row) => labels[row] === true),
      quarters: tested.map((row) => samples[row]?.quarter ?? ''),
    }
  })
  const quarters = new Set(samples.map(({ quarter }) => quarter)).size
  const budget = Math.max(1, Math.round((budgetShare * labels.length) / quarters))
  return {
    rows: labels.length,
    anomalies: labels.filter(Boolean).length,
    budget,
    methods: [figuresOf('boosted trees, on accounts that were held back', rankings, budget, withinQuarters)],
    isDeployable: false,
    notes: [
      `mean over ${quarters} quarters; each seed holds back a quarter of the ${accounts.length} accounts`,
      notDeployableNote,
    ],
  }
}

/** Returns the mean of a metric over the quarters with accounts of both classes. */
function withinQuarters(
  measure: (ranking: Ranking) => number,
  ranking: Ranking & { readonly quarters?: readonly string[] },
): number {
  const quarters = Map.groupBy(ranking.labels.keys(), (row) => ranking.quarters?.[row])
  const figures = [...quarters.values()].flatMap((rows) => {
    const labels = rows.map((row) => ranking.labels[row] === true)
    return new Set(labels).size === 2
      ? measure({ labels, scores: rows.map((row) => ranking.scores[row] as number) })
      : []
  })
  return figures.reduce((sum, figure) => sum + figure, 0) / figures.length
}

/**
 * Describes the transfers of an account in a quarter. No feature depends on the age of the account, the date or the gas
 * price: these would leak when the labels were collected.
 */
function featuresOf(transfers: readonly Transfer[]): readonly number[] {
  const ordered = transfers.toSorted((one, other) => one.atSeconds - other.atSeconds)
  const coins = ordered.filter(({ token }) => token === undefined)
  const delays = coins.flatMap(({ isSent, atSeconds, amount }, index) => {
    const before = coins[index - 1]
    return isSent && before?.isSent === false
      ? [[Math.log2(1 + atSeconds - before.atSeconds), Math.min(2, amount / before.amount)]]
      : []
  })
  const groups = [coins, ordered.filter(({ token }) => token !== undefined)].flatMap((some) =>
    [true, false].map((isSent) => some.filter((one) => one.isSent === isSent)),
  )
  return [
    ...quantilesOf(delays.map(([delay = 0]) => delay)),
    ...quantilesOf(delays.map(([, share = 0]) => share)),
    ...groups.flatMap((group) => {
      const others = Map.groupBy(group, ({ counterparty }) => counterparty)
      const amounts = group.map(({ amount }) => amount).filter((amount) => amount > 0)
      return [
        Math.log2(1 + group.length),
        group.length / ordered.length,
        Math.log2(1 + others.size),
        Math.max(0, ...[...others.values()].map(({ length }) => length)) / group.length,
        Math.log10(amounts.reduce((sum, amount) => sum + amount, 0)),
        new Set(amounts).size / amounts.length,
        Math.log2(1 + (group.at(-1)?.atSeconds ?? 0) - (group[0]?.atSeconds ?? 0)),
        ...quantilesOf(amounts.map(Math.log10)),
        ...quantilesOf(amounts.map(digitsOf)),
        ...quantilesOf(
          group.slice(1).map(({ atSeconds }, index) => Math.log2(1 + atSeconds - (group[index]?.atSeconds ?? 0))),
        ),
      ]
    }),
  ].map((value) => (Number.isFinite(value) ? value : -20))
}

function quantilesOf(values: readonly number[]): number[] {
  const sorted = values.toSorted((one, other) => one - other)
  return [0, 0.25, 0.5, 0.75, 1].map((at) => sorted[Math.floor(at * (sorted.length - 1))] ?? Number.NaN)
}

function quarterOf(atSeconds: number): string {
  const date = new Date(atSeconds * 1_000)
  return `${date.getUTCFullYear()}Q${1 + Math.floor(date.getUTCMonth() / 3)}`
}

async function readTable<Schema extends z.ZodType>(path: string, schema: Schema): Promise<z.output<Schema>[]> {
  const rows: z.output<Schema>[] = []
  for await (const { json, origin } of readRecords(path, { isHeader: (header) => header.length > 1 })) {
    const { data, error } = schema.safeParse(json)
    if (error !== undefined)
      throw unreadable(
        `${origin}: ${error.issues[0]?.path.join('.')}: ${error.issues[0]?.message}`,
        'Use a directory with samples.csv, transactions.csv.gz and token_transfers.csv.gz, each with a header.',
      )
    rows.push(data as z.output<Schema>)
  }
  return rows
}

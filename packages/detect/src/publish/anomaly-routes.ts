import { CodedError } from '@windlass/errors/coded-error'
import { maxAskedBlocks, undoneBlocksPath, undoneBlocksSchema } from '@windlass/interfaces/alert-text'
import { z } from 'zod'
import { addressSchema, hashSchema } from '../read/transactions/hex.ts'
import { fieldsIn } from '../read/transactions/json-content.ts'
import type { AnomalyPage, AnomalyStore } from '../store/anomaly-store.ts'
import type { DroppedBlocks } from '../store/dropped-blocks.ts'
import { labelSchema } from '../store/label.ts'
import type { LabelStore } from '../store/label-store.ts'
import { type Anomaly, jsonOf, scoredTransactionSchema } from '../store/scored-transaction.ts'
import { severities } from '../store/severity.ts'
import type { FindScored } from './find-scored.ts'
import { parseRequest, route, type ServerApp } from './requests.ts'

/** What the replicas know about scored transactions. */
export interface ScoredStores {
  readonly anomalies: AnomalyStore
  readonly labels: LabelStore
  readonly find: FindScored
}

const params = z.object({ hash: hashSchema })
const timeHint = 'a time such as 2026-01-31T22:00:00Z, a date, or Unix seconds'
const timeSchema = z
  .string()
  // The plus sign of an offset arrives as a space unless the client has escaped it.
  .regex(/^(\d{1,11}|\d{4}-\d\d-\d\d(T[\d:.]+(Z|[-+ ]\d\d:\d\d))?)$/, timeHint)
  .transform((text) => (text.includes('-') ? Date.parse(text.replace(' ', '+')) / 1_000 : Number(text)))
  .pipe(z.number(timeHint))
const querySchema = z.object({
  severity: z.enum(severities).optional(),
  monitor: z.string().min(1).optional().describe('Only the alerts of the monitor with this name'),
  address: addressSchema.optional().describe('Only the alerts in which this address has any role'),
  since: timeSchema.optional().describe('Only the alerts of blocks from this time on: ISO 8601 or Unix seconds'),
  until: timeSchema.optional().describe('Only the alerts of blocks before this time'),
  list: z
    .enum(['recent', 'serious'])
    .default('recent')
    .describe('`serious` lists the high and critical alerts of a week'),
  order: z.enum(['own-first', 'newest']).default('own-first'),
  limit: z.coerce.number().int().min(1).max(1000).default(100),
  skip: z.coerce.number().int().min(0).default(0),
})

type Query = z.output<typeof querySchema>

/** One page of anomalies: those about the user's own addresses, then the others, each latest first. */
export const anomaliesSchema = z.object({
  /** Number of anomalies on all pages. */
  total: z.int().min(0),
  anomalies: z.array(
    scoredTransactionSchema.extend({ label: labelSchema.omit({ hash: true, transaction: true }).optional() }),
  ),
  ignoredParameters: z.array(z.string()).optional().describe('The unknown parameters of the request, if any'),
  warning: z.string().optional().describe('Present if `monitor` names no monitor of this detector and finds no alert'),
})

export const clearedSchema = z.object({ cleared: z.int().min(0) })

const listed = route('reader', 'Lists the latest alerts, with their labels', {
  query: querySchema,
  answer: anomaliesSchema,
})
const cleared = route('admin', 'Clears the alerts for all replicas', { answer: clearedSchema })
const shown = route('reader', 'Shows a transaction with its score', { params, answer: scoredTransactionSchema })

const searchPageSize = 1_000

/** Lists one page. The store can only filter by severity, so other filters search all its pages. */
async function listPage(store: AnomalyStore, query: Query): Promise<AnomalyPage> {
  const { monitor, address, since, until, severity, order, limit, skip } = query
  const ownFirst = order === 'own-first' || monitor !== undefined
  const isSerious = query.list === 'serious'
  if ((monitor ?? address ?? since ?? until) === undefined)
    return store.list({ severity, limit, skip, ownFirst, isSerious })
  // An alert that arrives between two pages moves another onto both.
  const found = new Map<string, Anomaly>()
  for (let searched = 0; ; searched += searchPageSize) {
    const { anomalies } = await store.list({ severity, ownFirst, isSerious, limit: searchPageSize, skip: searched })
    for (const one of anomalies) if (meets(one, query)) found.set(one.transaction.hash, one)
    // The alerts of monitors are about the user's own addresses, so the search for them ends at the first other.
    if (anomalies.length === 0 || (monitor !== undefined && anomalies.at(-1)?.own === undefined))
      return { total: found.size, anomalies: [...found.values()].slice(skip, skip + limit) }
  }
}

function meets(anomaly: Anomaly, { monitor, address, since = 0, until = Infinity }: Query): boolean {
  const { transaction, monitors, beneficiary, addresses = [], matches = [] } = anomaly
  if (transaction.timestampSeconds < since || transaction.timestampSeconds >= until) return false
  if (monitor !== undefined && !monitors?.includes(monitor)) return false
  if (address === undefined || [transaction.from, transaction.to, beneficiary].includes(address)) return true
  return (
    addresses.some((one) => one.address === address) ||
    matches.some((match) =>
      Object.values(match.arguments ?? {})
        .flat()
        .includes(address),
    )
  )
}

function unknownMonitorWarning({ monitor }: Query, names: readonly string[]): string | undefined {
  if (monitor === undefined || names.includes(monitor)) return undefined
  const known = names.length === 0 ? 'Its configuration has no monitors' : `Its monitors are: ${names.join(', ')}`
  return `This detector has no monitor named "${monitor}". ${known}.`
}

const blocksQuery = z.object({
  hashes: z
    .string()
    .transform((text) => text.split(','))
    .pipe(z.array(hashSchema).max(maxAskedBlocks))
    .describe('Block hashes, separated by commas'),
})
const undone = route('reader', 'Returns those of some blocks that a reorganisation has undone', {
  query: blocksQuery,
  answer: undoneBlocksSchema,
})

/** Adds the route with which a client distinguishes an alert that was undone from one that has expired. */
export function addUndoneBlocksRoute(app: ServerApp, droppedBlocks: DroppedBlocks): void {
  app.get(undoneBlocksPath, undone, async ({ query }) => ({
    undone: await droppedBlocks.among(parseRequest(blocksQuery, query).hashes),
  }))
}

/** Adds the routes for anomalies and scored transactions. */
export function addAnomalyRoutes(
  app: ServerApp,
  { anomalies, labels, find }: ScoredStores,
  monitorNames: readonly string[],
): void {
  app.get('/api/v1/anomalies', listed, async ({ query }) => {
    const filters = parseRequest(querySchema, query)
    const { total, anomalies: page } = await listPage(anomalies, filters)
    // Alerts may also come from a removed monitor, or from that of another detector with the same store.
    const warning = total === 0 ? unknownMonitorWarning(filters, monitorNames) : undefined
    const withLabel = (anomaly: Anomaly) => {
      const { hash, transaction, ...label } = labels.get(anomaly.transaction.hash) ?? {}
      return hash === undefined ? jsonOf(anomaly) : { ...jsonOf(anomaly), label }
    }
    const ignored = Object.keys(fieldsIn(query)).filter((name) => !Object.hasOwn(querySchema.shape, name))
    return {
      total,
      warning,
      ignoredParameters: ignored.length > 0 ? ignored : undefined,
      anomalies: page.map(withLabel),
    }
  })

  app.delete('/api/v1/anomalies', cleared, async () => ({ cleared: await anomalies.clear() }))

  app.get('/api/v1/transactions/:hash', shown, async (request) => {
    const { hash } = parseRequest(params, request.params)
    const scored = (await find([hash])).get(hash)
    if (scored !== undefined) return scored
    throw new CodedError('DETECT_TRANSACTION_UNKNOWN', `${hash} was not scored recently`, {
      hint: 'Scores are kept for scoreLogDays, 7 by default.',
    })
  })
}

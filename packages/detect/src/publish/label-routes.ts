import { CodedError } from '@windlass/errors/coded-error'
import { forecastSeriesSchema } from '@windlass/interfaces/stream-status'
import type { ApiKey } from '@windlass/service/api-keys'
import { z } from 'zod'
import { lessonsOf } from '../analyse/lessons.ts'
import { addressesOf, type OwnEntry } from '../analyse/own-addresses.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import {
  importedSchema,
  importRequestSchema,
  type Label,
  labelRequestSchema,
  labelSchema,
  labelsSchema,
  suggestionsSchema,
} from '../store/label.ts'
import { type Anomaly, jsonOf } from '../store/scored-transaction.ts'
import type { ScoredStores } from './anomaly-routes.ts'
import { badRequest, parseRequest, route, type ServerApp } from './requests.ts'

const params = z.object({ hash: hashSchema })
const limit = (maximum: number, usual: number) => z.coerce.number().int().min(1).max(maximum).default(usual)
const suggestionsQuery = z.object({ limit: limit(100, 10) })
const pageQuery = z.object({
  limit: limit(1000, 1000),
  skip: z.coerce.number().int().min(0).default(0).describe('Number of the latest labels to leave out'),
})

const labelled = route('labeller', 'Labels a transaction as an attack or benign', {
  body: labelRequestSchema,
  answer: labelSchema,
})
const imported = route('labeller', 'Labels past cases: all of them, or none', {
  body: importRequestSchema,
  answer: importedSchema,
})
const removed = route('labeller', 'Removes a label, and what was learned from it', { params, answer: labelSchema })
const listed = route('reader', 'Lists the latest labels', { query: pageQuery, answer: labelsSchema })
const suggested = route('reader', 'Suggests which transactions to label next', {
  query: suggestionsQuery,
  answer: suggestionsSchema,
})

interface LabelRoutesOptions {
  readonly apiKeys: readonly ApiKey[]
  readonly ownAddresses: readonly OwnEntry[] | undefined
  readonly now: () => number
}

/** Adds the routes that store, list and suggest labels. */
export function addLabelRoutes(
  app: ServerApp,
  { anomalies, labels, find }: ScoredStores,
  { apiKeys, ownAddresses = [], now }: LabelRoutesOptions,
): void {
  const own = ownAddresses.flatMap(addressesOf)
  const authorOf = (author: string | undefined, headers: Readonly<Record<string, unknown>>) => {
    const { 'x-api-key': sent, authorization } = headers
    const key = apiKeys.find(({ key }) => sent === key || String(authorization).endsWith(` ${key}`))?.name
    return [author, key && `key ${key}`].filter((name) => name !== undefined).join(', ') || undefined
  }

  app.post('/api/v1/labels', labelled, async (request) => {
    const { author, ...label } = parseRequest(labelRequestSchema, request.body)
    if (label.expiresAtMs !== undefined && label.expiresAtMs <= now())
      throw badRequest(`expiresAtMs: ${label.expiresAtMs} is in the past; expected a Unix time in milliseconds`)
    // A label can still be changed when its transaction is no longer among the scores.
    const transaction = (await find([label.hash])).get(label.hash) ?? labels.get(label.hash)?.transaction
    if (transaction === undefined)
      throw new CodedError('DETECT_TRANSACTION_UNKNOWN', `${label.hash} was not scored recently`, {
        hint: 'Label a transaction that is listed, or keep scores for longer with scoreLogDays.',
      })
    return labels.set({ ...label, author: authorOf(author, request.headers), transaction })
  })

  app.post('/api/v1/labels/import', imported, async ({ body, headers }) => {
    const { cases, note, author } = parseRequest(importRequestSchema, body)
    await labels.exchange()
    const unknown = cases.filter(({ hash, transaction }) => transaction === undefined && labels.get(hash) === undefined)
    const found = await find(unknown.map(({ hash }) => hash))
    const changed: Omit<Label, 'labelledAtMs'>[] = []
    for (const { hash, label, transaction: given } of cases) {
      const stored = labels.get(hash)
      if (stored?.label === label) continue
      const transaction = given ?? stored?.transaction ?? found.get(hash)
      if (transaction === undefined)
        throw new CodedError('DETECT_TRANSACTION_UNKNOWN', `no label was imported: ${hash} was not scored recently`, {
          hint: 'Import an export that has the time, sender, recipient and amount of each case.',
        })
      changed.push({ hash, label, note, author: authorOf(author, headers), transaction })
    }
    const replaced = changed.filter(({ hash }) => labels.get(hash) !== undefined).length
    // A model is trained on the earlier labels, and compared on the later ones.
    await labels.setAll(
      changed.sort((one, other) => Number(one.transaction.timestamp) - Number(other.transaction.timestamp)),
    )
    return { added: changed.length - replaced, replaced, unchanged: cases.length - changed.length }
  })

  app.get('/api/v1/labels', listed, async ({ query }) => {
    const { limit, skip } = parseRequest(pageQuery, query)
    await labels.exchange()
    const all = labels.list()
    const end = Math.max(0, all.length - skip)
    const page = all.slice(Math.max(0, end - limit), end)
    const lessons = lessonsOf(page, all, own)
    return { total: all.length, labels: page.map((label, index) => ({ ...label, lesson: lessons[index]?.text })) }
  })

  app.delete('/api/v1/labels/:hash', removed, async (request) => {
    const { hash } = parseRequest(params, request.params)
    const label = await labels.remove(hash)
    if (label !== undefined) return label
    throw new CodedError('DETECT_LABEL_UNKNOWN', `${hash} has no label`, {
      hint: 'List the labels to see their hashes.',
    })
  })

  app.get('/api/v1/labels/suggestions', suggested, async ({ query }) => {
    const { limit } = parseRequest(suggestionsQuery, query)
    const { anomalies: listed } = await anomalies.list({ limit: 1000, skip: 0 })
    return { transactions: suggestLabels(listed, labels.list(), limit).map(jsonOf) }
  })
}

/**
 * Selects the alerts that are most useful to label: first those of the detectors with the fewest labels, and for each
 * detector the latest ones.
 *
 * @param anomalies Latest first.
 */
function suggestLabels(anomalies: readonly Anomaly[], labels: readonly Label[], limit: number): Anomaly[] {
  const labelled = new Set(labels.map(({ hash }) => hash))
  const counts = new Map<string, number>()
  const count = (detector = '') => {
    const before = counts.get(detector) ?? 0
    counts.set(detector, before + 1)
    return before
  }
  for (const { transaction } of labels) count(transaction.detector)
  // Forecast alerts concern the whole chain, not the transaction that they are listed with.
  return anomalies
    .filter(({ detector }) => !forecastSeriesSchema.safeParse(detector).success)
    .filter(({ transaction, recovery }) => recovery === undefined && !labelled.has(transaction.hash))
    .map((anomaly) => ({ anomaly, priority: count(anomaly.detector) }))
    .sort((left, right) => left.priority - right.priority)
    .slice(0, limit)
    .map(({ anomaly }) => anomaly)
}

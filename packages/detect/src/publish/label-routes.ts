import { CodedError } from '@windlass/errors/coded-error'
import type { ApiKey } from '@windlass/service/api-keys'
import { z } from 'zod'
import { lessonsOf } from '../analyse/lessons.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import { labelRequestSchema, labelSchema, labelsSchema, suggestionsSchema } from '../store/label.ts'
import { jsonOf } from '../store/scored-transaction.ts'
import { suggestLabels } from '../store/suggest-labels.ts'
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
const removed = route('labeller', 'Removes a label, and what was learned from it', { params, answer: labelSchema })
const listed = route('reader', 'Lists the latest labels', { query: pageQuery, answer: labelsSchema })
const suggested = route('reader', 'Suggests which transactions to label next', {
  query: suggestionsQuery,
  answer: suggestionsSchema,
})

/** Adds the routes that store, list and suggest labels. */
export function addLabelRoutes(
  app: ServerApp,
  { anomalies, labels, find }: ScoredStores,
  { apiKeys, now }: { readonly apiKeys: readonly ApiKey[]; readonly now: () => number },
): void {
  app.post('/api/v1/labels', labelled, async (request) => {
    const { author, ...label } = parseRequest(labelRequestSchema, request.body)
    if (label.expiresAtMs !== undefined && label.expiresAtMs <= now())
      throw badRequest(`expiresAtMs: ${label.expiresAtMs} is in the past; expected a Unix time in milliseconds`)
    const transaction = await find(label.hash)
    if (transaction === undefined)
      throw new CodedError('DETECT_TRANSACTION_UNKNOWN', `${label.hash} was not scored recently`, {
        hint: 'Label a transaction that is listed, or keep scores for longer with scoreLogDays.',
      })
    const { 'x-api-key': sent, authorization } = request.headers
    const key = apiKeys.find(({ key }) => sent === key || authorization?.endsWith(` ${key}`))?.name
    const names = [author, key && `key ${key}`].filter((name) => name !== undefined)
    return labels.set({ ...label, author: names.join(', ') || undefined, transaction })
  })

  app.get('/api/v1/labels', listed, async ({ query }) => {
    const { limit, skip } = parseRequest(pageQuery, query)
    await labels.exchange()
    const all = labels.list()
    const end = Math.max(0, all.length - skip)
    const page = all.slice(Math.max(0, end - limit), end)
    const lessons = lessonsOf(page, all)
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

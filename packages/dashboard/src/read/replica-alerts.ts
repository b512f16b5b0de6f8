import { z } from 'zod'
import type { AlertLabel } from '../dashboard-state.ts'

/** The most alerts or labels that a detector lists at once. */
const pageSize = 1_000

const labelSchema = z.object({
  label: z.enum(['attack', 'benign']),
  labelledAtMs: z.number(),
  note: z.string().optional(),
  author: z.string().optional(),
  expiresAtMs: z.number().optional(),
})
const alertSchema = z.object({
  hash: z.string(),
  severity: z.enum(['low', 'medium', 'high', 'critical']),
  explanation: z.string().default('This transaction is unlike the ones that the detector has learnt from.'),
  detector: z.string().default('threshold'),
  score: z.number(),
  from: z.string(),
  to: z.string().nullable(),
  value: z.string(),
  scoredAtMs: z.number(),
  timestamp: z.coerce.number().optional(),
  source: z.string().optional(),
  addresses: z.array(z.object({ address: z.string(), role: z.string() })).optional(),
  nextStep: z.string().optional(),
  isBlock: z.boolean().optional(),
})
const alertsSchema = z.object({ total: z.number(), anomalies: z.array(alertSchema) })
const labelsSchema = z.object({
  total: z.number(),
  // A transaction may have a label although it has raised no alert.
  labels: z.array(labelSchema.extend({ hash: z.string(), transaction: alertSchema.optional().catch(undefined) })),
})

export type ListedAlert = z.output<typeof alertSchema>

/** Returns the body of a replica's answer. */
type Get = (path: string) => Promise<unknown>

/** The alerts and labels of one replica of a detector. */
export interface ReplicaAlerts {
  /** The recent alerts, then the older serious ones. */
  readonly listed: readonly ListedAlert[]
  /** The number of further recent alerts. */
  readonly more: number
  /** Each label has a copy of its alert, which outlasts the lists. */
  readonly labels: readonly (AlertLabel & { readonly hash: string; readonly transaction?: ListedAlert | undefined })[]
  /** Changes whenever the labels do. */
  readonly labelsVersion: string
}

/** Reads the alerts of a replica, and its labels if they have changed since `last`. Throws what `get` throws. */
export async function readReplicaAlerts(get: Get, last: ReplicaAlerts | undefined): Promise<ReplicaAlerts> {
  const list = (query: string) => get(`/api/v1/anomalies?limit=${pageSize}${query}`).then(alertsSchema.parse)
  const [recent, serious, { total, labels: newest }] = await Promise.all([
    list(''),
    list('&list=serious'),
    get('/api/v1/labels?limit=1').then(labelsSchema.parse),
  ])
  const labelsVersion = JSON.stringify([total, newest])
  const isKnown = last?.labelsVersion === labelsVersion
  return {
    listed: [...recent.anomalies, ...serious.anomalies],
    more: recent.total - recent.anomalies.length,
    labels: isKnown ? last.labels : await readLabels(get, total),
    labelsVersion,
  }
}

async function readLabels(get: Get, total: number): Promise<ReplicaAlerts['labels']> {
  const labels: ReplicaAlerts['labels'][number][] = []
  for (let skip = 0; skip < total; skip += pageSize)
    labels.push(...labelsSchema.parse(await get(`/api/v1/labels?limit=${pageSize}&skip=${skip}`)).labels)
  return labels
}

/** Returns each alert of several replicas once, the latest first, with the latest label that any of them has. */
export function joinAlerts(
  replicas: readonly ReplicaAlerts[],
): readonly (ListedAlert & { readonly label: AlertLabel | undefined })[] {
  const labels = replicas.flatMap((one) => one.labels).toSorted((one, other) => one.labelledAtMs - other.labelledAtMs)
  const labelOf = new Map(labels.map(({ hash, transaction: _, ...label }) => [hash, label]))
  const all = [...labels.flatMap(({ transaction }) => transaction ?? []), ...replicas.flatMap(({ listed }) => listed)]
  return [...new Map(all.map((alert) => [alert.hash, alert])).values()]
    .map((alert) => ({ ...alert, label: labelOf.get(alert.hash) }))
    .toSorted((one, other) => other.scoredAtMs - one.scoredAtMs)
}

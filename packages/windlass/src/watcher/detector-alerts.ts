import { jsonIn } from '@windlass/contract/json-text'
import { severitySchema } from '@windlass/contract/monitor-config'
import type { WatcherConfig } from '@windlass/contract/watcher-config'
import { callReplica } from '@windlass/rollout/replica-call'
import { serves } from '@windlass/rollout/replica-state'
import type { NewEvent } from '@windlass/rollout/watch'
import { z } from 'zod'
import type { Duty, Watching } from './duty.ts'

const alertsSchema = z.object({
  anomalies: z.array(
    z.object({
      hash: z.string(),
      severity: severitySchema,
      /** The time of the block that the alert is about, in seconds. */
      timestamp: z.coerce.number(),
      explanation: z.string().optional(),
      nextStep: z.string().optional(),
    }),
  ),
})

type Alert = z.infer<typeof alertsSchema>['anomalies'][number]
type Source = WatcherConfig['alerts'][number] & { readonly key: string | undefined }

const pageSize = 50
const rememberedAlerts = 2_000
const namedAlerts = 3
/** Alerts about older blocks come from training or from catching up. */
const oldestMs = 24 * 3_600_000

/** Sends the new alerts of a detector, all of one interval as one message. */
export function detectorAlerts(watching: Watching, source: Source): Duty {
  const { watch, clock } = watching
  const name = `alerts of ${source.component}`
  return {
    name,
    everyMs: 2 * watch.everyMs,
    async run(signal) {
      const { state } = watch
      const read = await readAlerts(watching, source, signal)
      watch.setFound(name, [], typeof read === 'string' ? [`not seen: the ${name}: ${read}`] : [])
      if (typeof read === 'string') return
      const fromMs = Math.max(state.sinceMs, clock.nowMs() - oldestMs)
      const isSent = (alert: Alert) => state.alerts.includes(alert.hash) || state.alerts.includes(keyOf(alert))
      const fresh = read.filter((alert) => alert.timestamp * 1_000 >= fromMs && !isSent(alert))
      const [first, ...others] = fresh
      if (first === undefined) return
      state.alerts = [...state.alerts, ...fresh.map(keyOf)].slice(-rememberedAlerts)
      watch.announce(messageOf(source.component, first, others))
    },
  }
}

/** A reorganisation can change the severity of an alert, which is then sent again. A bare hash stands for every severity. */
function keyOf({ hash, severity }: Alert): string {
  return severity === 'critical' ? hash : `${hash} ${severity}`
}

/** The latest alerts, the most severe first, or why they cannot be read. */
async function readAlerts(watching: Watching, source: Source, signal: AbortSignal): Promise<readonly Alert[] | string> {
  const { component, minSeverity, key } = source
  const resources = watching.watch.latest?.observation?.resources ?? []
  const replica = resources.flatMap((one) => (one.component === component ? one.replicas : [])).find(serves)
  if (replica === undefined) return 'no replica serves'
  const { options } = severitySchema
  const alerts: Alert[] = []
  for (const severity of options.slice(options.indexOf(minSeverity)).toReversed()) {
    const headers = key === undefined ? {} : { authorization: `Bearer ${key}` }
    const request = {
      method: 'GET',
      path: `/api/v1/anomalies?severity=${severity}&limit=${pageSize}`,
      headers,
    } as const
    const answer = await callReplica({ ...watching, signal, component, ordinal: replica.ordinal, port: 'api', request })
    if (answer.state === 'silent') return answer.reason
    const page = alertsSchema.safeParse(jsonIn(answer.reply.body)).data
    if (page === undefined) return `it answers with status ${answer.reply.status}`
    alerts.push(...page.anomalies.filter((alert) => alert.severity === severity))
  }
  return alerts
}

function messageOf(component: string, first: Alert, others: readonly Alert[]): NewEvent {
  const wordsOf = ({ explanation }: Alert) => explanation ?? 'A transaction is unusual.'
  const text = [
    `Transaction ${first.hash}, severity ${first.severity}.`,
    ...(first.nextStep ? [`Next: ${first.nextStep}`] : []),
    ...others.slice(0, namedAlerts).map((alert) => `Also: ${wordsOf(alert)}`),
    ...(others.length > namedAlerts ? [`And ${others.length - namedAlerts} more.`] : []),
  ]
  const severity = first.severity === 'critical' ? 'critical' : 'warning'
  return { type: 'alert', severity, title: `${component}: ${wordsOf(first)}`, text: text.join('\n') }
}

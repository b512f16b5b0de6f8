import { setTimeout as sleep } from 'node:timers/promises'
import type { CallRequest } from '@windlass/interfaces/caller'
import type { IPod } from 'kubernetes-models/v1'
import type { Live } from '../../../api/live/live-object.ts'
import { PodCaller } from '../../../pods/call/pod-caller.ts'
import { confirms, fails, type Outcome, passes } from '../../check-result.ts'
import { type CheckOf, checkByPerson, type GoLiveLook, testLabels } from '../go-live-check.ts'

const alertmanagerPort = 9093

/** An Alertmanager collects alerts for half a minute before it sends the first message of a group. */
const deliveryMs = 90_000
const pauseMs = 2_000
const alertMs = 120_000

/** Fires an alert as a rule of the stack would, and waits until Alertmanager has delivered it. */
export async function checkAlert({ facts, nowMs }: GoLiveLook, check: CheckOf<'alert-delivered'>): Promise<Outcome> {
  const pods = await facts.labelled<Live<IPod>>('/api/v1/pods', 'app.kubernetes.io/name=alertmanager')
  const pod = pods.find(({ status }) => status?.phase === 'Running')
  if (pod === undefined) return checkByPerson(check, facts.scope)
  const { name, uid, namespace = '' } = pod.metadata
  using caller = new PodCaller({ ...facts.scope, namespace })
  const call = async (path: string, body?: string) => {
    const headers = { 'content-type': 'application/json' }
    const request: CallRequest = body === undefined ? { method: 'GET', path } : { method: 'POST', path, headers, body }
    const reply = await caller.callPod({ name, uid, port: alertmanagerPort, request, signal: facts.signal })
    if (reply.status !== 200) throw new Error(`${name} answers ${path} with status ${reply.status}: ${reply.body}`)
    return reply.body
  }
  const { receiver } = check
  const before = deliveriesOf(await call('/metrics'), receiver)
  // A unique component label creates a new group, for which nothing has been sent yet.
  const component = `go-live-${receiver}-${nowMs}`
  const labels = { alertname: 'WindlassTest', ...testLabels(check, facts.scope), component }
  const annotations = { summary: 'Test alert before the stack goes live: no action needed' }
  const endsAt = new Date(nowMs + alertMs).toISOString()
  await call('/api/v2/alerts', JSON.stringify([{ labels, annotations, endsAt }]))
  const filter = encodeURIComponent(`component="${component}"`)
  const [alert] = JSON.parse(await call(`/api/v2/alerts?filter=${filter}`)) as { receivers: { name: string }[] }[]
  const isOurs = (route: string) => route.startsWith(`${labels.namespace}/`) && route.endsWith(`/${receiver}`)
  if (!alert?.receivers.some((route) => isOurs(route.name)))
    return fails(
      `Alertmanager has no route from ${labels.namespace} to ${receiver}`,
      'A new route takes up to two minutes. Then check the events of the AlertmanagerConfig: its Secret may be missing, or Alertmanager selects other labels.',
    )
  for (let waitedMs = 0; waitedMs < deliveryMs; waitedMs += pauseMs) {
    await sleep(pauseMs, undefined, { signal: facts.signal })
    const { sent, failed } = deliveriesOf(await call('/metrics'), receiver)
    if (failed > before.failed) return fails(`${receiver} rejected a message`, `See the log of ${namespace}/${name}.`)
    if (sent > before.sent) return passes(`Alertmanager delivered an alert to ${receiver}`)
  }
  return confirms(
    `Alertmanager delivered nothing within ${deliveryMs / 1000} s`,
    `Check whether ${receiver} received WindlassTest.`,
  )
}

/** Numbers of messages that Alertmanager tried to send to receivers of this type, and that failed. */
function deliveriesOf(metrics: string, receiver: string): { readonly sent: number; readonly failed: number } {
  const total = (metric: string) =>
    [...metrics.matchAll(new RegExp(`^${metric}\\{[^}]*integration="${receiver}"[^}]*\\} (\\S+)`, 'gm'))].reduce(
      (sum, [, value]) => sum + Number(value),
      0,
    )
  return {
    sent: total('alertmanager_notifications_total'),
    failed: total('alertmanager_notifications_failed_total'),
  }
}

import { setTimeout as delay } from 'node:timers/promises'
import type { CallRequest } from '@windlass/interfaces/caller'
import type { IPod } from 'kubernetes-models/v1'
import type { Live } from '../../../api/live/live-object.ts'
import { PodCaller } from '../../../pods/call/pod-caller.ts'
import { confirms, fails, type Outcome, passes } from '../../check-result.ts'
import { type CheckOf, checkByPerson, type GoLiveLook, testLabels } from '../go-live-check.ts'

const alertmanagerPort = 9093

/** The operator and the kubelet need up to two minutes to bring a new route to Alertmanager. */
const routeMs = 150_000
const deliveryMs = 60_000
const pauseMs = 2_000
const alertMs = 120_000
/** Alertmanager sends an alert at once if it is older than the time for which its route collects alerts. */
const alertAgeMs = 3_600_000
/** By then, the first of several Alertmanagers has begun to send. Each further one waits for its predecessor. */
const sendingMs = 6_000
const peerTimeoutMs = 15_000

/** Calls the API of an Alertmanager, with a POST if there is a body. Returns the body of the response. */
type Call = (path: string, body?: string) => Promise<string>

interface AlertTest {
  readonly call: Call
  readonly sleep: (ms: number) => Promise<unknown>
  readonly now: () => number
  readonly receiver: string
  readonly labels: ReturnType<typeof testLabels>
  /** The Alertmanager, as `NAMESPACE/POD`. */
  readonly pod: string
}

interface RoutedAlert {
  readonly receivers: readonly { readonly name: string }[]
  readonly status: { readonly state: string }
}

/** Fires an alert as a rule of the stack would, and waits until Alertmanager has delivered it. */
export async function checkAlert({ facts }: GoLiveLook, check: CheckOf<'alert-delivered'>): Promise<Outcome> {
  const { scope, signal } = facts
  const pods = await facts.labelled<Live<IPod>>('/api/v1/pods', 'app.kubernetes.io/name=alertmanager')
  const pod = pods.find(({ status }) => status?.phase === 'Running')
  if (pod === undefined) return checkByPerson(check, scope)
  const { name, uid, namespace = '' } = pod.metadata
  using caller = new PodCaller({ ...scope, namespace })
  const call: Call = async (path, body) => {
    const headers = { 'content-type': 'application/json' }
    const request: CallRequest = body === undefined ? { method: 'GET', path } : { method: 'POST', path, headers, body }
    const reply = await caller.callPod({ name, uid, port: alertmanagerPort, request, signal })
    if (reply.status !== 200) throw new Error(`${name} answers ${path} with status ${reply.status}: ${reply.body}`)
    return reply.body
  }
  return await sendTestAlert({
    call,
    sleep: (ms) => delay(ms, undefined, { signal }),
    now: () => scope.connection.now(),
    receiver: check.receiver,
    labels: testLabels(check, scope),
    pod: `${namespace}/${name}`,
  })
}

/** Waits for the route to a receiver, fires the alert, and finds out whether the receiver has accepted it. */
export async function sendTestAlert(test: AlertTest): Promise<Outcome> {
  const { call, sleep, now, receiver, labels } = test
  const isOurs = ({ name }: { readonly name: string }) =>
    name.startsWith(`${labels.namespace}/`) && name.endsWith(`/${receiver}`)
  const noRoute = fails(
    `Alertmanager has no route from ${labels.namespace} to ${receiver}`,
    'Check the events of the AlertmanagerConfig: its Secret may be missing, or Alertmanager selects other labels.',
  )
  const untilMs = now() + routeMs
  while (!JSON.parse(await call('/api/v2/receivers')).some(isOurs)) {
    if (now() >= untilMs) return noRoute
    await sleep(pauseMs)
  }

  const before = await call('/metrics')
  // A unique component label creates a new group, for which nothing has been sent yet.
  const component = `go-live-${receiver}-${now()}`
  const fired = {
    labels: { alertname: 'WindlassTest', ...labels, component },
    annotations: { summary: 'Test alert before the stack goes live: no action needed' },
    startsAt: new Date(now() - alertAgeMs).toISOString(),
    endsAt: new Date(now() + alertMs).toISOString(),
  }
  await call('/api/v2/alerts', JSON.stringify([fired]))
  const filter = encodeURIComponent(`component="${component}"`)
  const [alert]: readonly RoutedAlert[] = JSON.parse(await call(`/api/v2/alerts?filter=${filter}`))
  if (!alert?.receivers.some(isOurs)) return noRoute
  if (alert.status.state === 'suppressed')
    return fails('a silence or an inhibition holds the alert back', 'End it in Alertmanager, and run `go-live` again.')
  return awaitDelivery(test, before)
}

/**
 * Alertmanager counts messages only by the type of their receiver, for all namespaces together. So the alert has arrived only
 * if every message of that type that was begun since the metrics `before` has been accepted.
 */
async function awaitDelivery({ call, sleep, now, receiver, pod }: AlertTest, before: string): Promise<Outcome> {
  const position = Number(/^alertmanager_peer_position (\d+)/m.exec(before)?.[1] ?? 0)
  await sleep(sendingMs + position * peerTimeoutMs)
  for (const untilMs = now() + deliveryMs; ; await sleep(pauseMs)) {
    const metrics = await call('/metrics')
    const added = (metric: string) => totalOf(metrics, metric, receiver) - totalOf(before, metric, receiver)
    const begun = added('notifications_total')
    const refusals = added('notification_requests_failed_total')
    const accepted = added('notification_requests_total') - refusals
    if (begun > 0 && accepted >= begun) return passes(`Alertmanager delivered an alert to ${receiver}`)
    const haveEnded = begun > 0 && accepted + added('notifications_failed_total') >= begun
    if (!haveEnded && now() < untilMs) continue
    if (accepted === 0 && refusals > 0) return fails(`${receiver} accepted no message`, `See the log of ${pod}.`)
    return confirms(
      `${receiver} accepted ${accepted} of the ${begun} messages that Alertmanager had for it`,
      `Check whether ${receiver} received WindlassTest.`,
    )
  }
}

/** Sums a counter of Alertmanager for the receivers of one type. */
function totalOf(metrics: string, metric: string, receiver: string): number {
  const samples = new RegExp(`^alertmanager_${metric}\\{[^}]*integration="${receiver}"[^}]*\\} (\\S+)`, 'gm')
  return [...metrics.matchAll(samples)].reduce((sum, [, value]) => sum + Number(value), 0)
}

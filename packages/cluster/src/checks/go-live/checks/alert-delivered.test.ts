import { expect, test } from 'vitest'
import { sendTestAlert } from './alert-delivered.ts'

/** A message to Slack, as the counters of Alertmanager show it. One that is `refused` is retried, and a `rejected` one is not. */
type Message = 'accepted' | 'hanging' | 'refused' | 'rejected'

interface Scene {
  /** The messages that Alertmanager begins once the alert is fired, for any namespace. */
  readonly messages: readonly Message[]
  readonly routeAtMs?: number
  readonly state?: string
}

function run({ messages, routeAtMs = 0, state = 'active' }: Scene) {
  let nowMs = 0
  let isFired = false
  const receivers = () => (nowMs >= routeAtMs ? [{ name: 'shop/shop-monitoring/slack' }] : [{ name: 'null' }])
  const counter = (name: string, ...counted: readonly Message[]) => {
    const added = isFired ? messages.filter((message) => counted.includes(message)).length : 0
    return `alertmanager_${name}_total{integration="slack"} ${7 + added}`
  }
  const metrics = () => [
    counter('notifications', 'accepted', 'hanging', 'refused', 'rejected'),
    counter('notifications_failed', 'rejected'),
    counter('notification_requests', 'accepted', 'refused', 'rejected'),
    counter('notification_requests_failed', 'refused', 'rejected'),
  ]
  return sendTestAlert({
    async call(path, body) {
      isFired ||= body !== undefined
      if (path === '/metrics') return metrics().join('\n')
      return JSON.stringify(
        path === '/api/v2/receivers' ? receivers() : [{ receivers: receivers(), status: { state } }],
      )
    },
    async sleep(ms) {
      nowMs += ms
    },
    now: () => nowMs,
    receiver: 'slack',
    labels: { severity: 'warning', namespace: 'shop', stack: 'shop' },
    pod: 'monitoring/alertmanager-0',
  })
}

test.each<[string, Scene, string]>([
  ['is accepted', { messages: ['accepted'] }, 'pass'],
  ['is accepted beside another message', { messages: ['accepted', 'accepted'] }, 'pass'],
  ['gets its route 90 s late', { messages: ['accepted'], routeAtMs: 90_000 }, 'pass'],
  ['never gets a route', { messages: [], routeAtMs: Number.POSITIVE_INFINITY }, 'fail'],
  ['is silenced, while another message is accepted', { messages: ['accepted'], state: 'suppressed' }, 'fail'],
  ['is retried in vain', { messages: ['refused'] }, 'fail'],
  ['is rejected', { messages: ['rejected'] }, 'fail'],
  ['gets no response', { messages: ['hanging'] }, 'confirm'],
  ['may be the one of two messages that fails', { messages: ['accepted', 'refused'] }, 'confirm'],
  ['is never sent', { messages: [] }, 'confirm'],
])('a test alert that %s', async (_, scene, state) => {
  expect(await run(scene)).toMatchObject({ state })
})

import { expect, test } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import type { ServedKinds } from '../../api/live/served-kinds.ts'
import { SharedInformers } from '../../api/live/shared-informers.ts'
import { stackLabel } from '../../api/ownership.ts'
import { removeResource } from './remove-resource.ts'

const ofBroker = { 'app.kubernetes.io/managed-by': 'windlass', 'app.kubernetes.io/component': 'broker' }
const topic = { apiVersion: 'kafka.strimzi.io/v1', kind: 'KafkaTopic', plural: 'kafkatopics' }
const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' }
const selecting = (matchLabels: object) => ({ podSelector: { matchLabels } })

test.each([
  ['a topic of `form: strimzi`', 1, topic, ofBroker, {}],
  ['the policy of its brokers', 1, policy, ofBroker, selecting({ 'strimzi.io/cluster': 'shop-kafka' })],
  ['a topic of a chart', 0, topic, {}, {}],
  ["the policy of the stack's own brokers", 0, policy, ofBroker, selecting({ 'app.kubernetes.io/name': 'kafka' })],
])('after %s is removed with the volumes, %d objects remain', async (_, count, served, labels, spec) => {
  const api = new MemoryApi()
  using connection = api.connect()
  const metadata = { name: 'orders', labels: { ...labels, [stackLabel]: 'shop' } }
  api.create(`/apis/${served.apiVersion}/namespaces/shops/${served.plural}`, { metadata, spec })
  const context = {
    scope: { connection, namespace: 'shops', stack: 'shop' },
    kinds: { find: async () => ({ ...served, namespaced: true }) } as unknown as ServedKinds,
    informers: new SharedInformers(connection),
    now: () => 0,
  }
  const id = `${served.apiVersion}/${served.kind}/orders`
  await removeResource(context, { id, volumes: 'delete', signal: new AbortController().signal })
  expect(api.objects.size).toBe(count)
})

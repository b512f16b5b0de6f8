import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { digestOf } from '@windlass/target/canonical-json'
import type { ComponentContext, ComponentObjects } from '../../../object/context.ts'
import { copyProperties, replicationFactor } from './kafka-files.ts'

/** Available since Strimzi 0.49, and the only version since 1.0. */
const apiVersion = 'kafka.strimzi.io/v1'

/** The objects from which the Strimzi operator creates brokers and topics. */
export function strimziObjects(context: ComponentContext<'broker'>): ComponentObjects {
  const { component: broker, namespace, labels, objectName: cluster } = context
  const clusterLabels = { ...labels, 'strimzi.io/cluster': cluster }
  const copies = replicationFactor(broker.replicas)
  const kafka = {
    apiVersion,
    kind: 'Kafka',
    metadata: {
      name: cluster,
      namespace,
      labels,
      annotations: { 'strimzi.io/kraft': 'enabled', 'strimzi.io/node-pools': 'enabled' },
    },
    spec: {
      kafka: {
        listeners: [{ name: 'plain', port: broker.ports.kafka, type: 'internal', tls: false }],
        config: { ...copyProperties(broker.replicas), ...broker.config },
      },
      entityOperator: { topicOperator: {} },
    },
  }
  const pool = {
    apiVersion,
    kind: 'KafkaNodePool',
    metadata: { name: `${cluster}-brokers`, namespace, labels: clusterLabels },
    spec: {
      replicas: broker.replicas,
      roles: ['broker', 'controller'],
      resources: broker.resources,
      storage: omitEmpty({
        type: 'persistent-claim',
        size: broker.storage.size,
        deleteClaim: false,
        class: broker.storage.class,
      }),
    },
  }
  const topics = Object.entries(broker.topics).map(([topic, { partitions, retentionHours }]) => ({
    apiVersion,
    kind: 'KafkaTopic',
    metadata: { name: `${cluster}-${objectSafe(topic)}`, namespace, labels: clusterLabels },
    spec: {
      topicName: topic,
      partitions,
      replicas: copies,
      config: { 'retention.ms': retentionHours * 3_600_000 },
    },
  }))
  return { objects: [kafka, pool, ...topics] }
}

/** Converts a topic to an object name, which allows fewer characters. Different topics keep different names. */
function objectSafe(topic: string): string {
  const safe = topic.toLowerCase().replaceAll(/[^a-z0-9-]+/g, '-')
  return safe === topic && topic.length < 100 ? topic : `${safe.slice(0, 100)}-${digestOf(topic).slice(0, 8)}`
}

import { digestOf } from '@windlass/target/canonical-json'
import type { ComponentContext } from '../../../object/context.ts'
import { headlessServiceOf } from '../../../object/service-names.ts'
import { scriptText } from '../../../script-text.ts'
import { lines } from '../../objects/config-map.ts'

/** Directory of the files below. */
export const kafkaDirectory = '/etc/kafka/windlass'

/** Configuration of brokers, and the script that starts one. */
export function kafkaFiles(context: ComponentContext<'broker'>): Readonly<Record<string, string>> {
  return {
    'server.properties': serverProperties(context),
    'start-broker': scriptText('start-broker'),
  }
}

/** Copies of each partition: three, or one per broker if there are fewer brokers. */
export function replicationFactor(replicas: number): number {
  return Math.min(replicas, 3)
}

/** The number of copies, and how many of them must be written: of three copies, one may be unavailable. */
function copyProperties(replicas: number) {
  const copies = replicationFactor(replicas)
  const written = Math.max(1, copies - 1)
  return {
    'default.replication.factor': copies,
    'min.insync.replicas': written,
    'offsets.topic.replication.factor': copies,
    'transaction.state.log.replication.factor': copies,
    'transaction.state.log.min.isr': written,
    // A misspelt topic must be an error for its producer, and not create another topic.
    'auto.create.topics.enable': false,
  }
}

function serverProperties(context: ComponentContext<'broker'>): string {
  const { component: broker, stack, name, objectName, namespace } = context
  const { kafka, controller } = broker.ports
  const domain = `${headlessServiceOf(stack, name)}.${namespace}.svc`
  const voters = Array.from(
    { length: broker.replicas },
    (_, ordinal) => `${ordinal}@${objectName}-${ordinal}.${domain}:${controller}`,
  )
  const properties: Readonly<Record<string, string | number | boolean>> = {
    'process.roles': 'broker,controller',
    'controller.quorum.voters': voters.join(','),
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'PLAINTEXT',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    listeners: `PLAINTEXT://:${kafka},CONTROLLER://:${controller}`,
    'log.dirs': '/data/kafka',
    ...copyProperties(broker.replicas),
    ...broker.config,
  }
  return lines(...Object.entries(properties).map(([key, value]) => `${key}=${value}`))
}

/** The variables of `start-broker`. */
export function brokerVariables(context: ComponentContext<'broker'>): Readonly<Record<string, string>> {
  const { component: broker, stack, name, namespace } = context
  return {
    WINDLASS_POD_DOMAIN: `${headlessServiceOf(stack, name)}.${namespace}.svc`,
    WINDLASS_KAFKA_PORT: String(broker.ports.kafka),
    WINDLASS_KAFKA_ID: clusterId(context),
  }
}

/** A cluster keeps its id for life, and a cluster of another name has another id. */
function clusterId({ namespace, objectName }: ComponentContext<'broker'>): string {
  return Buffer.from(digestOf({ namespace, objectName }).slice(0, 32), 'hex').toString('base64url')
}

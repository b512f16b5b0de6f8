import { type ComponentContext, type ComponentObjects, companionContext } from '../../../object/context.ts'
import { serviceOf } from '../../../object/service-names.ts'
import { scriptText } from '../../../script-text.ts'
import { componentConfig } from '../../objects/config-map.ts'
import { componentSecrets } from '../../objects/secrets.ts'
import { serviceAccount } from '../../objects/service-account.ts'
import { clusterService } from '../../objects/services.ts'
import { componentStorage } from '../../objects/storage.ts'
import { job } from '../../objects/workloads.ts'
import { plainVariables, podNameVariable } from '../../pods/main-container.ts'
import { podTemplate } from '../../pods/pod-template.ts'
import { probeActions } from '../../pods/probes.ts'
import { componentPods } from '../component-pods.ts'
import { storingReplicas } from '../replicas.ts'
import { accessSecrets } from './access.ts'
import { brokerVariables, kafkaDirectory, kafkaFiles, replicationFactor } from './kafka-files.ts'

/** A Kafka: our own brokers, or only the secrets for connecting to existing ones. */
export function brokerObjects(context: ComponentContext<'broker'>): ComponentObjects {
  return context.component.form === 'external' ? { objects: accessSecrets(context).objects } : kafkaObjects(context)
}

const topicResources = { requests: { cpu: '100m', memory: '256Mi' }, limits: { cpu: '1', memory: '512Mi' } } as const

/** Brokers that are their own controllers, each with a volume, and a Job that creates the topics. */
function kafkaObjects(context: ComponentContext<'broker'>): ComponentObjects {
  const { component: broker } = context
  const pods = componentPods(context, {
    config: componentConfig(context, kafkaFiles(context), kafkaDirectory),
    secrets: componentSecrets(context, broker.secrets),
    storage: componentStorage(context, broker.storage, '/data'),
    pod: { ...broker.pod, command: broker.pod.command ?? ['sh', `${kafkaDirectory}/start-broker`] },
    env: [podNameVariable, ...plainVariables(brokerVariables(context))],
    probes: probeActions({ probes: broker.probes, ports: { kafka: broker.ports.kafka } }),
  })
  return storingReplicas(context, pods, { services: [clusterService(context, ['kafka'])], jobs: topicJob(context) })
}

function topicJob(context: ComponentContext<'broker'>): ComponentObjects['objects'] {
  const { component: broker, stack, name } = context
  if (Object.keys(broker.topics).length === 0) return []
  const topics = companionContext(context, 'topics')
  const kafka = serviceOf(stack, name, 'kafka')
  const wanted = Object.entries(broker.topics).flatMap(([topic, { partitions, retentionHours }]) => [
    topic,
    partitions,
    retentionHours * 3_600_000,
  ])
  const words = [`${kafka.name}:${kafka.port}`, replicationFactor(broker.replicas), ...wanted].map(String)
  const template = podTemplate({
    context: topics,
    pod: { ...broker.pod, command: ['sh', '-c'] },
    container: {
      name: 'topics',
      image: broker.image,
      args: [scriptText('ensure-topics'), 'topics', ...words],
      resources: topicResources,
    },
    volumes: [],
    restartPolicy: 'OnFailure',
  })
  return [...serviceAccount(topics, []), job(topics, template, { retries: 3 })]
}

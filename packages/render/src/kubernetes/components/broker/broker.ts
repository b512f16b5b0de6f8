import { type ComponentContext, type ComponentObjects, companionContext } from '../../../object/context.ts'
import { serviceOf } from '../../../object/service-names.ts'
import { componentConfig, lines } from '../../objects/config-map.ts'
import { componentSecrets } from '../../objects/secrets.ts'
import { serviceAccount } from '../../objects/service-account.ts'
import { clusterService } from '../../objects/services.ts'
import { componentStorage } from '../../objects/storage.ts'
import { job } from '../../objects/workloads.ts'
import { podNameVariable } from '../../pods/main-container.ts'
import { podTemplate } from '../../pods/pod-template.ts'
import { probeActions } from '../../pods/probes.ts'
import { componentPods } from '../component-pods.ts'
import { storingReplicas } from '../replicas.ts'
import { accessSecrets } from './access.ts'
import { kafkaClassPath, kafkaDirectory, kafkaFiles, replicationFactor } from './kafka-files.ts'
import { strimziObjects } from './strimzi.ts'

/** A Kafka: our own brokers, those of the Strimzi operator, or only the secrets for connecting to existing ones. */
export function brokerObjects(context: ComponentContext<'broker'>): ComponentObjects {
  switch (context.component.form) {
    case 'brokers':
      return kafkaObjects(context)
    case 'strimzi':
      return strimziObjects(context)
    case 'external':
      return { objects: accessSecrets(context).objects }
  }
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
    env: [podNameVariable],
    probes: probeActions({ probes: broker.probes, ports: { kafka: broker.ports.kafka } }),
  })
  return storingReplicas(context, pods, { services: [clusterService(context, ['kafka'])], jobs: topicJob(context) })
}

function topicJob(context: ComponentContext<'broker'>): ComponentObjects['objects'] {
  const { component: broker, stack, name } = context
  if (Object.keys(broker.topics).length === 0) return []
  const topics = companionContext(context, 'topics')
  const kafka = serviceOf(stack, name, 'kafka')
  const template = podTemplate({
    context: topics,
    pod: { ...broker.pod, command: ['sh', '-c'] },
    container: {
      name: 'topics',
      image: broker.image,
      args: [topicsScript(context, `${kafka.name}:${kafka.port}`)],
      resources: topicResources,
    },
    volumes: [],
    restartPolicy: 'OnFailure',
  })
  return [...serviceAccount(topics, []), job(topics, template, { retries: 3 })]
}

/**
 * Time limit for the brokers to answer when they first start. A restart of the script would only take CPU time from
 * them.
 */
const brokersAnswerMs = 600_000

/**
 * A script that creates missing topics, adds missing partitions to existing ones and corrects their retention.
 *
 * Kafka cannot remove partitions. A topic with more partitions than requested keeps them: a rollback to a release that
 * requests fewer must succeed too.
 */
function topicsScript(context: ComponentContext<'broker'>, bootstrap: string): string {
  const { topics, replicas } = context.component
  return lines(
    'set -eu',
    'settings=/tmp/topics.properties',
    `echo default.api.timeout.ms=${brokersAnswerMs} >$settings`,
    `tool() { class=$1; shift; java -cp '${kafkaClassPath}' "$class" --bootstrap-server ${bootstrap} --command-config $settings "$@"; }`,
    'topics() { tool org.apache.kafka.tools.TopicCommand "$@"; }',
    'ensure() { # NAME PARTITIONS RETENTION_MS',
    `  made=$(topics --create --if-not-exists --topic "$1" --partitions "$2" --replication-factor ${replicationFactor(replicas)} --config "retention.ms=$3")`,
    '  case $made in *"Created topic"*) echo "$made"; return ;; esac',
    '  # All but the making of a topic take a pattern.',
    `  pattern=$(echo "$1" | sed 's/[.]/[.]/g')`,
    '  described=$(topics --describe --topic "$pattern")',
    `  there=$(echo "$described" | sed -n 's/.*PartitionCount: \\([0-9]*\\).*/\\1/p')`,
    '  if [ "$there" -lt "$2" ]; then topics --alter --topic "$pattern" --partitions "$2"; fi',
    '  if [ "$there" -gt "$2" ]; then echo "$1 keeps its $there partitions: Kafka takes none away."; fi',
    '  case $described in *[,\\ ]retention.ms="$3"[!0-9]*) return ;; esac',
    '  configs=org.apache.kafka.tools.ConfigCommand',
    '  # Where it is not yet, it is where it was before.',
    `  java -cp '${kafkaClassPath}' $configs --version >/dev/null 2>&1 || configs=kafka.admin.ConfigCommand`,
    '  tool $configs --alter --entity-type topics --entity-name "$1" --add-config "retention.ms=$3"',
    '}',
    ...Object.entries(topics).map(
      ([topic, { partitions, retentionHours }]) => `ensure ${topic} ${partitions} ${retentionHours * 3_600_000}`,
    ),
  )
}

import type { Draft } from '../draft.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import type { Path } from '../path.ts'
import { mostReplicas } from '../replicas.ts'
import { eachComponent, type System } from './system.ts'

type DetectorDraft = Extract<Draft, { kind: 'detector' }>

/** Reports consumers without a cache for their results, unknown topics, and more consumers than partitions. */
export const checkConsumers = eachComponent(({ draft, system }) => {
  if (draft.kind !== 'detector') return []
  return [...checkSharing(draft), ...checkGroups(draft), ...checkTopics(system, draft)]
})

function checkSharing({ role, cache, redis }: DetectorDraft): readonly StackFinding[] {
  if (cache !== undefined && redis !== undefined)
    return [{ path: ['redis'], at: 'key', message: 'cannot be combined with `cache`', hint: 'Remove one of them.' }]
  if (role !== 'consumer' || cache !== undefined || redis !== undefined) return []
  return [
    {
      path: ['role'],
      at: 'value',
      message: 'is consumer, which serves no requests: without a `cache` its results are not visible anywhere',
      hint: 'Set `cache` to the cache that the replicas with role api use.',
    },
  ]
}

/** Reports consumers without a source to follow, and topics that one consumer group would read twice. */
function checkGroups({ role, sources = [] }: DetectorDraft): readonly StackFinding[] {
  const path = ['sources']
  const topics = sources.map((source) => (source.kind === 'kafka' ? `${source.groupId} ${source.topic}` : undefined))
  const shared = topics.flatMap((topic, index): readonly StackFinding[] => {
    if (topic === undefined || topics.indexOf(topic) === index) return []
    const message = 'is a topic that another source reads in the same consumer group'
    return [{ path: [...path, index], at: 'value', message, hint: 'Remove it, or give it a different `groupId`.' }]
  })
  if (role !== 'consumer' || sources.length === 0 || sources.some(({ kind }) => kind !== 'blocks')) return shared
  const message = 'has no source to follow, and a consumer does nothing else'
  return [
    ...shared,
    { path, at: 'value', message, hint: 'Add a source of kind kafka, node, external-node or etherscan.' },
  ]
}

function checkTopics(system: System, detector: DetectorDraft): readonly StackFinding[] {
  return (detector.sources ?? []).flatMap((source, index) => {
    const broker = source.kind === 'kafka' ? system.drafts.get(source.component) : undefined
    if (source.kind !== 'kafka' || broker?.kind !== 'broker' || broker.topics === undefined) return []
    const path = ['sources', index]
    const named = { broker: source.component, topics: broker.topics }
    if (detector.role === 'api') return unknownTopic([...path, 'topic'], source.topic, named)
    return [
      ...unknownTopic([...path, 'topic'], source.topic, named),
      ...unknownTopic([...path, 'deadLetterTopic'], source.deadLetterTopic ?? `${source.topic}-dead-letter`, named),
      ...tooManyReplicas({ detector, topic: source.topic, ...named }),
    ]
  })
}

interface Topics {
  readonly broker: string
  readonly topics: Readonly<Record<string, { readonly partitions: number }>>
}

function unknownTopic(path: Path, topic: string, { broker, topics }: Topics): readonly StackFinding[] {
  if (Object.hasOwn(topics, topic)) return []
  const message = `\`${broker}\` has no topic \`${topic}\``
  const hint = `Add it under components.${broker}.topics.`
  return [{ path, at: 'value', message, hint, ...alternatives(topic, Object.keys(topics)) }]
}

function tooManyReplicas(
  options: Topics & { readonly detector: DetectorDraft; readonly topic: string },
): readonly StackFinding[] {
  const { detector, topic, broker, topics } = options
  const replicas = mostReplicas(detector)
  const partitions = topics[topic]?.partitions ?? replicas
  if (replicas <= partitions) return []
  return [
    {
      path: detector.autoscaling === undefined ? ['replicas'] : ['autoscaling', 'maxReplicas'],
      at: 'value',
      message: `allows ${replicas} replicas for the ${partitions} partitions of \`${topic}\`: some would have none to read`,
      hint: `Lower it, or raise components.${broker}.topics.${topic}.partitions.`,
    },
  ]
}

type BrokerDraft = Extract<Draft, { kind: 'broker' }>

/** Reports external brokers that cannot be reached, and access settings on brokers that have none. */
export const checkBrokers = eachComponent(({ draft }) => {
  if (draft.kind !== 'broker') return []
  return draft.form === 'external' ? checkExternal(draft) : checkOwn(draft)
})

function checkExternal(broker: BrokerDraft): readonly StackFinding[] {
  const findings: StackFinding[] = []
  if ((broker.bootstrap ?? []).length === 0)
    findings.push({
      path: ['bootstrap'],
      message: 'is empty, but external brokers can only be reached by address',
      hint: 'Add their addresses: [kafka-0.example.com:9092].',
    })
  if (broker.ca !== undefined && broker.tls !== true)
    findings.push({
      path: ['ca'],
      at: 'key',
      message: 'has no effect on connections that are not encrypted',
      hint: 'Set `tls: true`.',
    })
  if ((broker.username === undefined) !== (broker.password === undefined)) {
    const [given, missing] = broker.username === undefined ? ['password', 'username'] : ['username', 'password']
    findings.push({
      path: [given],
      at: 'key',
      message: `needs a \`${missing}\` too`,
      hint: `Add \`${missing}\`.`,
    })
  }
  return findings
}

function checkOwn(broker: BrokerDraft): readonly StackFinding[] {
  const set = (['ca', 'username', 'password'] as const).filter((key) => broker[key] !== undefined)
  return [...(broker.tls === true ? (['tls'] as const) : []), ...set].map((key) => ({
    path: [key],
    at: 'key',
    message: 'only applies to external brokers',
    hint: 'Remove it, or set `form: external`.',
  }))
}

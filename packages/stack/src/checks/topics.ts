import { unknownLimitUnits } from '@windlass/detect/schemas/set-limit'
import type { Draft } from '../draft.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { mostReplicas } from '../replicas.ts'
import { eachComponent, type Findings, type System } from './system.ts'

type DetectorDraft = Extract<Draft, { kind: 'detector' }>

/** Reports consumers without a cache for their results, unknown topics, and more consumers than partitions. */
export const checkConsumers = eachComponent(({ draft, system }) => {
  if (draft.kind !== 'detector') return []
  return [checkSharing(draft), checkGroups(draft), checkTopics(system, draft)]
})

/** Reports rules that are switched off although something depends on them. */
export const checkDetectorRules = eachComponent(({ draft }) => {
  if (draft.kind !== 'detector' || draft.config?.rules !== false) return []
  const path = ['config', 'rules']
  if (draft.config.monitors?.length)
    return {
      path,
      message: 'is false, but monitors run with the rules',
      hint: 'Remove it, or move the monitors to another detector.',
    }
  if (draft.config.parallelScoring === true) return []
  return { path, message: 'is false, but scoring runs with the rules', hint: 'Set `parallelScoring: true` beside it.' }
})

/** Reports daily limits for assets that do not exist, which would never page. */
export const checkDailyLimits = eachComponent(({ draft }) => {
  if (draft.kind !== 'detector') return []
  return unknownLimitUnits(draft.config ?? {}).map(({ path, unit }) => ({
    path: ['config', ...path],
    at: 'key' as const,
    message: 'names no asset that the detector knows',
    hint: `Write \`usd\` for dollars, or list ${unit} under \`assets\` with its address and decimals.`,
  }))
})

function checkSharing({ role, cache, redis }: DetectorDraft): Findings {
  if (cache !== undefined && redis !== undefined)
    return { path: ['redis'], at: 'key', message: 'cannot be combined with `cache`', hint: 'Remove one of them.' }
  if (role !== 'consumer' || cache !== undefined || redis !== undefined) return []
  return {
    path: ['role'],
    message: 'is consumer, which serves no requests: without a `cache` its results are not visible anywhere',
    hint: 'Set `cache` to the cache that the replicas with role api use.',
  }
}

/** Reports consumers without a source to follow, and topics that one consumer group would read twice. */
function checkGroups({ role, sources = [] }: DetectorDraft): Findings {
  const path = ['sources']
  const topics = sources.map((source) => (source.kind === 'kafka' ? `${source.groupId} ${source.topic}` : undefined))
  const shared = topics.map((topic, index): Findings => {
    if (topic === undefined || topics.indexOf(topic) === index) return []
    const message = 'is a topic that another source reads in the same consumer group'
    return { path: [...path, index], message, hint: 'Remove it, or give it a different `groupId`.' }
  })
  if (role !== 'consumer' || sources.length === 0 || sources.some(({ kind }) => kind !== 'blocks')) return shared
  const message = 'has no source to follow, and a consumer does nothing else'
  return [shared, { path, message, hint: 'Add a source of kind kafka, node, external-node or etherscan.' }]
}

function checkTopics(system: System, detector: DetectorDraft): Findings {
  return (detector.sources ?? []).map((source, index) => {
    if (source.kind !== 'kafka') return []
    const { component, topic, deadLetterTopic = `${topic}-dead-letter` } = source
    const broker = system.drafts.get(component)
    if (broker?.kind !== 'broker' || broker.topics === undefined) return []
    const known = Object.keys(broker.topics)
    const checkKnown = (key: string, name: string): Findings => {
      if (known.includes(name)) return []
      const message = `\`${component}\` has no topic \`${name}\``
      const hint = `Add it under components.${component}.topics.`
      return { path: ['sources', index, key], message, hint, ...alternatives(name, known) }
    }
    if (detector.role === 'api') return checkKnown('topic', topic)
    return [
      checkKnown('topic', topic),
      checkKnown('deadLetterTopic', deadLetterTopic),
      checkPartitions(detector, component, topic, broker.topics[topic]?.partitions),
    ]
  })
}

function checkPartitions(detector: DetectorDraft, broker: string, topic: string, partitions?: number): Findings {
  const replicas = mostReplicas(detector)
  if (partitions === undefined || replicas <= partitions) return []
  return {
    path: detector.autoscaling === undefined ? ['replicas'] : ['autoscaling', 'maxReplicas'],
    message: `allows ${replicas} replicas for the ${partitions} partitions of \`${topic}\`: some would have none to read`,
    hint: `Lower it, or raise components.${broker}.topics.${topic}.partitions.`,
  }
}

type BrokerDraft = Extract<Draft, { kind: 'broker' }>

/** Reports external brokers that cannot be reached, and access settings on brokers that have none. */
export const checkBrokers = eachComponent(({ draft }) => {
  if (draft.kind !== 'broker') return []
  return draft.form === 'external' ? checkExternal(draft) : checkOwn(draft)
})

function checkExternal(broker: BrokerDraft): Findings {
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

function checkOwn(broker: BrokerDraft): Findings {
  const set = (['ca', 'username', 'password'] as const).filter((key) => broker[key] !== undefined)
  return [...(broker.tls === true ? (['tls'] as const) : []), ...set].map((key) => ({
    path: [key],
    at: 'key',
    message: 'only applies to external brokers',
    hint: 'Remove it, or set `form: external`.',
  }))
}

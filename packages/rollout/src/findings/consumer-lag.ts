import type { StreamStatus } from '@windlass/interfaces/stream-status'
import { type Finding, findingFor } from './finding.ts'

/** The minimum lag to report. It is far below the alert threshold. */
const reportedMessages = 1_000

/** Lag in messages, for each partition that a replica reads: `blockchain-transactions/3` → 1200. */
type Lags = Readonly<Record<string, number>>

export interface ConsumerReading {
  readonly component: string
  readonly status: StreamStatus | undefined
  readonly lag: Lags
  /** The lag of the rules, if they have a consumer group of their own. */
  readonly rulesLag?: Lags
}

interface TopicLag {
  readonly topic: string
  readonly behind: number
  /** The partition with the largest lag comes first. */
  readonly partitions: readonly (readonly [name: string, messages: number])[]
  readonly readers: readonly ConsumerReading[]
}

/** Reports the topics in which scoring or the rules are behind, and whether more consumers would help. */
export function lagFindings(readings: readonly ConsumerReading[]): readonly Finding[] {
  const scoring = topicLags(readings, ({ lag }) => lag).map((lag): Finding => {
    const { topic, behind, partitions, readers } = lag
    const [worst, most] = partitions[0] ?? ['', 0]
    const facts = `${readers.length} consumers are ${behind} messages behind in ${topic}, of ${partitions.length} partitions; ${most} of them in ${worst}`
    return findingFor('consumer-lag', {
      subject: topic,
      component: readers[0]?.component,
      facts,
      likely: likelyCause(lag),
    })
  })
  const rules = topicLags(readings, ({ rulesLag = {} }) => rulesLag).map(({ topic, behind, readers }) =>
    findingFor('consumer-lag', {
      subject: `rules of ${topic}`,
      component: readers[0]?.component,
      facts: `the rules are ${behind} messages behind in ${topic}, so alerts come late`,
      likely:
        'One consumer runs the rules of a topic, so more consumers help only by taking over its share of the scoring. Give it a whole core; beyond that, only `config.rules: false` ends the lag, and the alerts with it.',
    }),
  )
  return [...scoring, ...rules]
}

/** Describes each topic for `status`: both lags, or that the rules are off. */
export function topicLines({ sources, consumers }: StreamStatus): readonly string[] {
  return sources.flatMap(({ name, lagMessages, rulesLagMessages, areRulesOff }) => {
    if (rulesLagMessages === undefined && areRulesOff !== true) return []
    const scoring =
      lagMessages === undefined ? 'the lag of scoring is unknown' : `scoring is ${lagMessages} messages behind`
    const rules = areRulesOff
      ? '; the rules are switched off, so it raises no alerts'
      : `, the rules ${rulesLagMessages}`
    const age = consumers?.running.length === 0 ? ` (reported ${Math.round(consumers.reportAgeMs / 1000)} s ago)` : ''
    return `topic ${name}: ${scoring}${rules}${age}`
  })
}

function likelyCause({ behind, partitions, readers }: TopicLag): string {
  if (partitions.length > 1 && (partitions[0]?.[1] ?? 0) > behind / 2)
    return 'One partition has most of them: its keys are uneven, or its consumer is stuck. More consumers do not help.'
  const cause = 'Messages arrive faster than they are scored, or a consumer was away and catches up.'
  const isParallel = readers.some(({ status }) =>
    status?.sources.some((source) => source.rulesLagMessages !== undefined || source.areRulesOff),
  )
  if (!isParallel)
    return `${cause} One consumer reads all partitions of a topic, so more replicas do not help without \`config.parallelScoring\`.`
  return readers.length < partitions.length
    ? `${cause} More consumers would help, up to ${partitions.length}.`
    : `${cause} Each partition has its own consumer, so more consumers help only with more partitions.`
}

/** Returns the topics that are behind. During a rebalance two consumers may report a partition: the larger value counts. */
function topicLags(readings: readonly ConsumerReading[], lagsOf: (reading: ConsumerReading) => Lags): TopicLag[] {
  const largest = new Map<string, number>()
  for (const [partition, messages] of readings.flatMap((reading) => Object.entries(lagsOf(reading))))
    largest.set(partition, Math.max(messages, largest.get(partition) ?? 0))
  const topics = Map.groupBy(largest, ([partition]) => partition.slice(0, partition.lastIndexOf('/')))
  return Array.from(topics, ([topic, partitions]) => ({
    topic,
    behind: partitions.reduce((sum, [, messages]) => sum + messages, 0),
    partitions: partitions.toSorted(([, one], [, other]) => other - one),
    readers: readings.filter((reading) => partitions.some(([partition]) => partition in lagsOf(reading))),
  })).filter(({ behind }) => behind >= reportedMessages)
}

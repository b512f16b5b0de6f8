import { basename, join } from 'node:path'
import { readSecret } from './read/files/read-secret.ts'
import { BlockFiles, type BlockFilesOptions } from './read/sources/block-files.ts'
import { etherscanTransport } from './read/sources/exports/etherscan.ts'
import type { NodeFollowerOptions } from './read/sources/follower-options.ts'
import { validateAddress } from './read/sources/node-access.ts'
import { NodeFollower } from './read/sources/node-follower.ts'
import type { Source, SourceEvents, TopicWork } from './read/sources/source.ts'
import type { DetectorSource, KafkaSource } from './schemas/detector-config.ts'

export interface CreateSourcesOptions {
  readonly sources: readonly DetectorSource[]
  /** Client name of this process for the brokers. */
  readonly clientName: string
  /** The consumer groups that read each topic; by default one for everything. */
  readonly topicWork?: readonly TopicWork[]
  /** Whether the histories of topics are kept in Redis. */
  readonly isHistoryShared?: boolean
  /** Whether nodes are asked for call traces. */
  readonly callTraces?: boolean | undefined
  /** Creates what reads the state of one node for the monitors; absent without monitors. */
  readonly createMonitors?: (() => Pick<NodeFollowerOptions, 'monitors' | 'gapMonitors'>) | undefined
  /** Creates what chooses the transactions of one node that are traced; absent if none are. */
  readonly createSuspects?: (() => NodeFollowerOptions['suspects']) | undefined
  readonly assets?: BlockFilesOptions['assets']
  /** Receives what the reader of an export has assumed or left out. */
  readonly onFileNote?: (source: string, note: string) => void
  /** Directory for the files that store the last scored block of each node. */
  readonly directory: string
  readonly now: () => number
  readonly events: SourceEvents
}

/**
 * Creates the sources of a configuration. They are named after their kind, file or topic, with a number to make names
 * unique.
 *
 * @throws CodedError `DETECT_NODE_ADDRESS` if a node address is invalid, `DETECT_SECRET_UNREADABLE` if an API key or a
 *   secret address cannot be read.
 */
export async function createSources(options: CreateSourcesOptions): Promise<Source[]> {
  const counts = new Map<string, number>()
  const sources: Source[] = []
  for (const source of options.sources) {
    const name = nameOf(source)
    const before = counts.get(name) ?? 0
    counts.set(name, before + 1)
    const unique = before === 0 ? name : `${name}-${before + 1}`
    if (source.kind === 'kafka') sources.push(...(await createGroups(unique, source, options)))
    else sources.push(await createSource(unique, source, options))
  }
  return sources
}

function nameOf(source: DetectorSource): string {
  if (source.kind === 'kafka') return source.topic
  return source.kind === 'blocks' ? basename(source.path) : source.kind
}

/** Creates a source for each consumer group of a topic. */
async function createGroups(name: string, source: KafkaSource, options: CreateSourcesOptions): Promise<Source[]> {
  const { sources, topicWork = ['both'], isHistoryShared = false, now, events } = options
  // Import lazily: loading the Kafka client takes a third of a second.
  const { KafkaTopic } = await import('./read/kafka/kafka-topic.ts')
  const topics = sources.filter((other) => other.kind === 'kafka')
  const isShared = topics.filter(({ groupId }) => groupId === source.groupId).length > 1
  // A process is a member of a group once for each topic.
  const clientName = isShared ? `${options.clientName}-${source.topic}` : options.clientName
  const allTopics = topics.map(({ topic }) => topic).sort()
  return topicWork.map(
    (work) => new KafkaTopic({ name, source, work, isHistoryShared, clientName, allTopics, now, events }),
  )
}

async function createSource(
  name: string,
  source: Exclude<DetectorSource, KafkaSource>,
  options: CreateSourcesOptions,
): Promise<Source> {
  const { directory, now, events } = options
  if (source.kind === 'blocks')
    return new BlockFiles({
      path: source.path,
      name,
      events,
      assets: options.assets,
      skipsDamagedRows: true,
      onNote: (note) => options.onFileNote?.(name, note),
    })
  const { pollIntervalMs } = source
  const { monitors, gapMonitors } = options.createMonitors?.() ?? {}
  const common = { monitors, name, now, events, pollIntervalMs, cursorPath: join(directory, `${name}.json`) }
  if (source.kind === 'etherscan') {
    const { url, chainId, callsPerSecond, apiKeyFile } = source
    const apiKey = await readSecret(apiKeyFile)
    // All connections share one transport, which keeps to the rate limit.
    const transport = etherscanTransport({ url, chainId, callsPerSecond, apiKey })
    return new NodeFollower({ ...common, urls: [url], connect: () => transport })
  }
  const files = [source, ...(source.moreUrls ?? [])].flatMap(({ urlFile }) => urlFile ?? [])
  const urls = [...source.urls, ...(await Promise.all(files.map((file) => readSecret(file))))]
  for (const [index, url] of urls.entries()) validateAddress(url, `address ${index + 1} of ${name}`)
  return new NodeFollower({
    ...common,
    urls,
    gapMonitors,
    chainId: source.chainId,
    callTraces: options.callTraces,
    suspects: options.createSuspects?.(),
  })
}

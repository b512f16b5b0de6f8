import { z } from 'zod'
import { addressLimitsSchema } from './daily-limit.ts'

/** Path at which a detector reports its sources and its model. */
export const streamStatusPath = '/api/v1/stream/status'

/** The forecasts for a chain: seconds per block, transactions per minute, and the typical gas price in gwei. */
export const forecastSeriesSchema = z.enum(['block-time', 'volume', 'fees'])

/** The latest five minutes of a chain with what was expected of them. */
const forecastSchema = z.object({
  series: forecastSeriesSchema,
  value: z.number(),
  expected: z.object({ low: z.number(), high: z.number() }),
  /** The time is absent while the value is as expected. */
  unusualSinceMs: z.int().optional(),
})

/** Consecutive blocks that were given up before they were read completely, with the latest reason and its time. */
export const unreadBlocksSchema = z.object({ from: z.int(), to: z.int(), reason: z.string(), atMs: z.number() })

/** Both ends belong to the range. */
export const blockRangeSchema = z.object({ from: z.int(), to: z.int() })

export const sourceStatusSchema = z.object({
  kind: z.enum(['blocks', 'node', 'kafka']),
  name: z.string(),
  /** `away`: the source does not answer at present; `failed`: reading ended with an error. */
  phase: z.enum(['waiting', 'reading', 'away', 'failed', 'done']),
  transactionsScored: z.int().min(0),
  /** Alerts of the last 24 hours, but none from before the start; absent if there are none. */
  alertsToday: z.int().min(0).optional(),
  /** Matches that raised no alert since the start, by reason; absent if there are none. */
  withheld: z.object({ budget: z.int(), repeat: z.int(), label: z.int() }).optional(),
  /** Height of the last block read. */
  height: z.int().min(0).optional(),
  /** Blocks between `height` and the head of the followed chain. */
  lagBlocks: z.int().min(0).optional(),
  /** Messages after the committed offsets of the partitions this consumer is assigned. */
  lagMessages: z.int().min(0).optional(),
  /** With `parallelScoring`, the messages that the rules have not analysed. `lagMessages` is then the lag of scoring. */
  rulesLagMessages: z.int().min(0).optional(),
  /** Whether the topic is only scored, and raises no alerts. */
  areRulesOff: z.boolean().optional(),
  /** Transactions and logs that came after their block was analysed; absent if there are none. */
  lateMessages: z.int().min(0).optional(),
  /** The forecast of each series that is known well enough, which takes some hours. */
  forecasts: z.array(forecastSchema).optional(),
  /** The field is present while the monitors do not see the chain. `fromHeight` is the first block that they have not seen. */
  blind: z
    .object({
      sinceMs: z.number(),
      reason: z.string(),
      fromHeight: z.int().optional(),
      /** Whether reading works, but the blocks are old or the messages invalid. */
      isLate: z.boolean().optional(),
    })
    .optional(),
  /** The age of the last analysed block. */
  blockAgeSeconds: z.number().optional(),
  /** Blocks that were skipped to follow the head, and whose logs are still to be searched. */
  gaps: z.array(blockRangeSchema).optional(),
  /** The latest hundred ranges, oldest first. They are kept across restarts. */
  unreadBlocks: z.array(unreadBlocksSchema).optional(),
  /** Names the first damaged row of a file that was skipped. */
  damage: z.string().optional(),
  /** Kept after the source has recovered. */
  lastError: z.object({ code: z.string(), message: z.string(), atMs: z.int() }).optional(),
})

/** The value of `unchecked` right after a start. */
export const notAskedYet = 'the node has not answered yet'

/** The status of one monitor on one source. What only a node can tell is absent for other sources. */
const monitorStatusSchema = z.object({
  name: z.string(),
  address: z.string(),
  source: z.string(),
  chainId: z.int().optional(),
  /** The chain in words. */
  chain: z.string().optional(),
  hasCode: z.boolean().optional(),
  /** The controls that a monitor with only an address has recognised, in words. */
  controls: z.array(z.string()).optional(),
  /** The coins and tokens of the address in words, at most ten minutes old. */
  balances: z.array(z.string()).optional(),
  /** How often its event matched in the latest blocks, also before the detector started. */
  recent: z.object({ blocks: z.int(), matches: z.int() }).optional(),
  /** The number of matches since the detector started, and the hash of the latest. */
  matches: z.int(),
  lastMatch: z.string().optional(),
  /** Why the node could not be asked. */
  unchecked: z.string().optional(),
  /** Why the monitor may never match, where that is not certain. */
  warning: z.string().optional(),
  /** Why the monitor cannot match, and the remedy. */
  problem: z.string().optional(),
})

/** A problem of a detector that is ready. A kind that a later version has added counts as `impaired`. */
const detectorConditionSchema = z.object({
  kind: z.enum(['source-blind', 'monitor-cannot-match', 'receiver-down', 'impaired']).catch('impaired'),
  /** The name of the source or the monitor. */
  subject: z.string().optional(),
  /** The consumer that has reported the problem to a replica of the API. */
  consumer: z.string().optional(),
  text: z.string(),
})

/** The body of {@link streamStatusPath}. */
export const streamStatusSchema = z.object({
  /** The field is present if the detector has keys and the request had none that may read. Names and details are then left out. */
  isPublic: z.literal(true).optional(),
  /** `null` until the first model is trained. */
  model: z
    .object({
      id: z.string(),
      trainedAtMs: z.int(),
      /** Number of transactions it was trained on. */
      transactions: z.int().min(1),
    })
    .nullable(),
  sources: z.array(sourceStatusSchema),
  monitors: z.array(monitorStatusSchema).optional(),
  /** The daily limits in force for each own address. */
  limits: z.array(addressLimitsSchema).optional(),
  /** Over all sources since the process started. */
  transactionsScored: z.int().min(0),
  /** Number of anomalies in the buffer; `null` if replicas share a buffer that cannot be reached. */
  anomalies: z.int().min(0).nullable(),
  /** The problems of a detector that is ready, each in one sentence: a refused write, a source that stopped. */
  problems: z.array(z.string()).optional(),
  /** The detector's own `problems` as data. */
  conditions: z.array(detectorConditionSchema).optional(),
  /** Those of the `problems` that are about webhooks for which alerts wait. */
  undelivered: z.array(z.string()).readonly().optional(),
  /** The field is present if a replica of the API shows the sources and counts that its consumers have reported. */
  consumers: z
    .object({
      running: z.array(z.string()),
      /** The age of the oldest report that is shown. */
      reportAgeMs: z.number(),
      /** The consumers' share of the `problems`. Every replica of the API shows the same. */
      conditions: z.array(detectorConditionSchema).default([]),
    })
    .optional(),
  /** Circumstances that are no fault but affect the alerts, such as a chain without prices of its own. */
  notes: z.array(z.string()).optional(),
})

export type BlockRange = z.output<typeof blockRangeSchema>
export type DetectorCondition = z.output<typeof detectorConditionSchema>
export type MonitorStatus = z.output<typeof monitorStatusSchema>
export type Forecast = z.output<typeof forecastSchema>
export type SourceStatus = z.output<typeof sourceStatusSchema>
export type StreamStatus = z.output<typeof streamStatusSchema>
export type UnreadBlocks = z.output<typeof unreadBlocksSchema>

/** Describes a source whose monitors are blind, as `problems` and `health` do. */
export function blindText({ name, blind }: Pick<SourceStatus, 'name' | 'blind'>): string | undefined {
  const from = blind?.fromHeight === undefined ? '' : ` from block ${blind.fromHeight} on`
  return blind && `source ${name}: the monitors are blind${from}: ${blind.reason}`
}

/** Describes a monitor that cannot match, as `problems` and `health` do. */
export function cannotMatchText({ name, problem }: MonitorStatus): string | undefined {
  return problem && `monitor ${name} cannot match: ${problem}`
}

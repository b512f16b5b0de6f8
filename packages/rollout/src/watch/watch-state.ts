import { watchEventSchema } from '@windlass/interfaces/watcher-report'
import { z } from 'zod'
import { baselineSchema } from '../gates/baseline-record.ts'
import { incidentsSchema } from './incidents.ts'

const acknowledgementSchema = z.object({
  /** The id of an incident, or of the last message of a reminder. */
  id: z.string(),
  untilMs: z.number(),
  /** The symptoms that identify the incident if it recurs. */
  signs: z.array(z.string()).optional(),
  /** Whether the incident has come back, and no message has reported that. */
  isUntold: z.boolean().optional(),
})

/** An alert of a detector that was sent, and that a recovery or a reorganisation can still end. */
const followedAlertSchema = z.object({
  message: watchEventSchema.pick({ id: true, atMs: true, severity: true, title: true, alert: true }),
  hash: z.string(),
  source: z.string().optional(),
  blockHash: z.string(),
  height: z.number(),
  blockTimeSeconds: z.number().optional(),
  /** Each condition of a view or a balance, with the block of its recovery. */
  conditions: z.record(z.string(), z.object({ blockHash: z.string(), atMs: z.number() }).nullable()),
  /** Whether the alert reports nothing but these conditions. */
  isOnlyConditions: z.boolean(),
  /** Whether the message covers only this transaction. */
  isAlone: z.boolean(),
})

export type FollowedAlert = z.infer<typeof followedAlertSchema>

/** A watcher remembers this state across restarts, besides its figures. */
export const watchStateSchema = z.object({
  version: z.literal(1).default(1),
  /** When the watcher first ran. */
  sinceMs: z.number(),
  /** Set by the first watcher that sends alerts about own addresses by default. Those from before it are not news. */
  ownAlertsSinceMs: z.number().optional(),
  /** When the watcher was last known to run; omitted after a command has stopped it. */
  aliveAtMs: z.number().optional(),
  /** Whether the watcher shut down cleanly at that time. */
  wasShutDown: z.boolean().optional(),
  /**
   * The state of nodes and disks that the watcher has seen, and the creation time of the release that ran at its last
   * check.
   */
  baseline: baselineSchema.prefault({}),
  baselineReleaseAtMs: z.number().optional(),
  /** Events and incidents are numbered together. */
  lastId: z.int().default(0),
  events: z.array(watchEventSchema).default([]),
  incidents: incidentsSchema.prefault({}),
  acknowledged: z.array(acknowledgementSchema).default([]),
  /** The newest release and the newest action whose end has been noted. */
  release: z.string().default(''),
  action: z.string().default(''),
  /** Messages that a receiver has not taken yet, by its name. */
  undelivered: z.record(z.string(), z.array(watchEventSchema)).default({}),
  /** The fingerprint of the receiver that had each name. */
  fingerprints: z.record(z.string(), z.string()).default({}),
  /** The last known state of each key of a validator. */
  keys: z.record(z.string(), z.string()).default({}),
  /** The upgrades that other tools are to perform, by component. */
  foreignUpgrades: z
    .record(z.string(), z.object({ height: z.number(), dueAtMs: z.number(), haltedAtMs: z.number().optional() }))
    .default({}),
  /** When the repairs of the last day began. */
  repairsAtMs: z.array(z.number()).default([]),
  /** Hashes of the latest alerts of detectors that were sent. */
  alerts: z.array(z.string()).default([]),
  /** The sent alerts that each detector still lists, which may be more than `alerts` holds. */
  listedAlerts: z.record(z.string(), z.array(z.string())).default({}),
  /** The followed alerts of each detector, oldest first. */
  followedAlerts: z.record(z.string(), z.array(followedAlertSchema)).default({}),
})

export type WatchState = z.infer<typeof watchStateSchema>

/** The rows are oldest first, each at the time of its latest measurement. A value is named by kind and subject: `height node-0`. */
export const figureRowsSchema = z.array(z.object({ atMs: z.number(), values: z.record(z.string(), z.number()) }))

export type FigureRows = z.infer<typeof figureRowsSchema>

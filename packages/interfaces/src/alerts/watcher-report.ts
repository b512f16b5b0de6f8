import { z } from 'zod'
import { monitorMatchSchema } from './monitor-match.ts'
import { severitySchema } from './severity.ts'

/** Routes on the port `api` of a watcher. The report takes `?hours=`. */
export const watcherPaths = {
  acknowledge: '/api/v1/acknowledge',
  report: '/api/v1/report',
  test: '/api/v1/test',
  testAlert: '/api/v1/test-alert',
  undelivered: '/api/v1/undelivered',
} as const

/** A receiver may refuse messages for this long, as during its restart, before `health` reports it. */
export const toleratedRefusalMs = 10_000

/** How long a watcher keeps figures. */
export const keptHours = 7 * 24

export const watchEventSchema = z.object({
  /** The ID is the same in every attempt to deliver it. */
  id: z.string(),
  atMs: z.number(),
  /** `problem`, `worse` and `over` belong to an incident; `alert` comes from a detector, and may be `over` too. */
  type: z.enum(['problem', 'worse', 'over', 'release', 'action', 'restart', 'watcher', 'alert', 'test']),
  severity: z.enum(['info', 'warning', 'critical']),
  /** One line. */
  title: z.string(),
  text: z.string(),
  incident: z.string().optional(),
  /** What the alerts in a message have in common, and how many matches they stand for. */
  alert: z
    .object({
      component: z.string(),
      detector: z.string().optional(),
      monitors: z.array(z.string()).readonly().optional(),
      own: z.array(z.string()).readonly().optional(),
      severity: severitySchema,
      isWorse: z.boolean().optional(),
      matches: z.int(),
    })
    .optional(),
  /** The decoded matches of the alert that the title describes. */
  matches: z.array(monitorMatchSchema).readonly().optional(),
  omittedMatches: z.int().optional(),
})

export type WatchEvent = z.infer<typeof watchEventSchema>

/** Heights and lags are in blocks, memory is in MiB, and a disk is in percent of its size. */
export const figureKinds = ['height', 'lag', 'peers', 'memory', 'disk'] as const

export type FigureKind = (typeof figureKinds)[number]

/** An alarm is a problem that is not over, or an upgrade of which the watcher keeps reminding. */
export const alarmSchema = z.object({ id: z.string(), title: z.string(), acknowledgedUntilMs: z.number().optional() })

export type Alarm = z.infer<typeof alarmSchema>

/** An alarm that is held back for longer would be forgotten. */
export const longestAcknowledgementDays = 90

/** An acknowledgement has a duration instead of a time, because the clocks of a command and of the watcher may differ. */
export const acknowledgementSchema = z.object({
  id: z.string(),
  forMs: z
    .number()
    .min(0)
    .max(longestAcknowledgementDays * 86_400_000),
  by: z.string(),
})

export type Acknowledgement = z.infer<typeof acknowledgementSchema>

/** A watcher's report on a span of time that ends now. */
export const watchReportSchema = z.object({
  fromMs: z.number(),
  toMs: z.number(),
  /** The events, oldest first. */
  events: z.array(watchEventSchema),
  timesMs: z.array(z.number()),
  /** Each has one value for each of `timesMs`; `null` where nothing was measured. */
  figures: z.array(z.object({ kind: z.enum(figureKinds), name: z.string(), values: z.array(z.number().nullable()) })),
  /** Titles of the problems that are not over. A running watcher lists only those that it still sees. */
  open: z.array(z.string()),
  /** A watcher that does not run lists none. */
  alarms: z.array(alarmSchema).optional(),
  /** The latest format of releases that a running watcher reads. One that states none is outdated. */
  format: z.int().optional(),
  /** Notes on what the watcher cannot see, and the receivers that do not take its messages. */
  notes: z.array(z.string()),
})

export type WatchReport = z.infer<typeof watchReportSchema>

/** The outcome of a test for each receiver; `problem` is omitted if it took the message, or has not chosen it. */
export const testOutcomesSchema = z.array(
  z.object({ receiver: z.string(), problem: z.string().optional(), isLeftOut: z.boolean().optional() }),
)

export type TestOutcomes = z.infer<typeof testOutcomesSchema>

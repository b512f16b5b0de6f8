import { z } from 'zod'
import { tcpPortSchema } from '../quantities.ts'
import { logLevelSchema } from '../service-settings.ts'
import { messageChoiceSchema as only } from './alert-choice.ts'
import { severitySchema } from './severity.ts'

const receiverSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.enum(['webhook', 'slack', 'discord']), secretFile: z.string(), only }),
  z.strictObject({ kind: z.literal('telegram'), secretFile: z.string(), chat: z.string(), api: z.string(), only }),
  z.strictObject({ kind: z.literal('pagerduty'), secretFile: z.string(), api: z.string(), only }),
])

export type ReceiverConfig = z.infer<typeof receiverSchema>

/**
 * Settings that the watcher reads at start. What runs is not among them: it reads that from the release. Unknown keys are ignored,
 * because a rollback gives it the settings of any stored release.
 */
export const watcherConfigSchema = z.object({
  name: z.string().default('watcher'),
  dataDir: z.string(),
  listenHost: z.string().default('127.0.0.1'),
  apiPort: tcpPortSchema,
  logLevel: logLevelSchema,
  stack: z.string(),
  /** The environment as `--env` names it. */
  environment: z.string(),
  /** A local target has no cluster. */
  cluster: z
    .strictObject({
      namespace: z.string(),
      volumeUsage: z.enum(['none', 'verified', 'unverified']),
      /** Whether it has the rights to perform prepared upgrades. */
      makesReleases: z.boolean().optional(),
    })
    .optional(),
  receivers: z.array(receiverSchema),
  heartbeatFile: z.string().optional(),
  afterSeconds: z.number(),
  /** The components that each one needs or calls. */
  uses: z.record(z.string(), z.array(z.string())),
  /** Secrets for calls to nodes, by their source as a gate names it: `env RPC_LOGIN`. */
  logins: z.array(z.strictObject({ source: z.string(), secretFile: z.string() })),
  /** Backups have a `schedule` where the watcher takes them itself. */
  backups: z.array(
    z.object({
      component: z.string(),
      recoveryPointHours: z.number(),
      schedule: z.string().optional(),
    }),
  ),
  certificates: z.array(z.strictObject({ component: z.string(), host: z.string(), port: tcpPortSchema })),
  /** The detectors whose alerts are sent from a severity on, also those about strangers. */
  alerts: z.array(
    z.strictObject({ component: z.string(), minSeverity: severitySchema, secretFile: z.string().optional() }),
  ),
  /** The detectors whose pages about own addresses, and all matches of whose monitors, are sent. */
  ownAlerts: z.array(z.string()).optional(),
  /** The generated key of a stack whose detectors have keys. The events quote their alerts, so they need it too. */
  readerKeyFile: z.string().optional(),
  /** The chains whose wrong nodes get no requests. */
  withdraw: z.array(z.string()).optional(),
  repairs: z.strictObject({
    restart: z.array(z.string()),
    /** Largest size of each volume in bytes, by component. */
    grow: z.record(z.string(), z.number()),
    revert: z.array(z.string()),
    perDay: z.int(),
  }),
})

export type WatcherConfig = z.infer<typeof watcherConfigSchema>

/** How `logins` names a secret that commands read on their own machine. */
export function loginSource(
  source: { readonly from: 'env'; readonly variable: string } | { readonly from: 'file'; readonly path: string },
): string {
  return source.from === 'env' ? `env ${source.variable}` : `file ${source.path}`
}

/** The label that the watcher changes on a withdrawn pod. Every pod has it already, so none restarts when a Service selects by it. */
export const clientLabel = 'app.kubernetes.io/component'

/** The file in the data directory of the watcher that makes Caddy pass over a node. */
export function withdrawalFile(chain: string, ordinal: number): string {
  return `withdrawn-${chain}-${ordinal}`
}

import { messageChoiceSchema as only } from '@windlass/interfaces/alert-choice'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { severitySchema } from '@windlass/interfaces/severity'
import { z } from 'zod'
import { placementFields } from './settings/placement.ts'
import { secretSourceSchema } from './settings/secret.ts'
import { bytesSchema, imageSchema, resourcesDefault, storageSchema, workloadFields } from './settings/workload.ts'

const apiSchema = (address: string) =>
  z
    .url({ protocol: /^https?$/, error: `expected an address: ${address}` })
    .default(address)
    .describe('Address of the service')

const receiverSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('webhook').describe('Gets each message as JSON'),
    url: secretSourceSchema.describe('Address that is called'),
    only,
  }),
  z.strictObject({
    kind: z.literal('slack'),
    url: secretSourceSchema.describe('Address of an incoming webhook'),
    only,
  }),
  z.strictObject({ kind: z.literal('discord'), url: secretSourceSchema.describe('Address of a webhook'), only }),
  z.strictObject({
    kind: z.literal('telegram'),
    token: secretSourceSchema.describe('Token of a bot'),
    chat: z
      .union([z.int(), z.string().regex(/^(-?\d+|@\w+)$/, 'expected the id of a chat, or @channel')])
      .describe('Id of the chat, or @channel'),
    api: apiSchema('https://api.telegram.org'),
    only,
  }),
  z.strictObject({
    kind: z.literal('pagerduty'),
    key: secretSourceSchema.describe('Integration key for the Events API v2'),
    api: apiSchema('https://events.pagerduty.com'),
    only,
  }),
])

const alertsSchema = z.strictObject({
  component: z.string().describe('Name of a detector'),
  minSeverity: severitySchema
    .optional()
    .describe('Lowest severity for the receivers without `only`; by default `high`, and every match of a monitor'),
  apiKey: secretSourceSchema.optional().describe('Key of a reader, instead of the generated one'),
})

const repairsSchema = z
  .strictObject({
    restart: z.array(z.string()).default([]).describe('Chains whose stuck nodes are restarted'),
    grow: z.record(z.string(), bytesSchema).default({}).describe('Largest size of the volumes, by component'),
    revert: z.array(z.string()).default([]).describe('Components whose changed or deleted objects are restored'),
    perDay: z.int().min(1).max(20).default(3).describe('Most repairs in 24 hours'),
  })
  .describe('What it repairs by itself; nothing by default')

const { env, talksTo, egress, pod } = workloadFields

export const watcherSchema = z
  .strictObject({
    kind: z.literal('watcher').describe('Checks the health of the release all the time, and sends messages'),
    ...placementFields('support'),
    image: imageSchema.default('builtin:watcher'),
    notify: z.array(receiverSchema).max(10).default([]).describe('Receivers of messages'),
    heartbeat: secretSourceSchema.optional().describe('Address that is called every minute while the watcher works'),
    afterSeconds: z.int().min(5).max(3600).default(30).describe('How long a problem must last before it is reported'),
    alerts: z
      .array(alertsSchema)
      .optional()
      .describe('Detectors whose alerts about strangers are sent too; with `[]`, no alerts are sent at all'),
    repairs: repairsSchema.prefault({}),
    upgrades: z
      .array(z.string())
      .optional()
      .describe('In a cluster: chains whose prepared upgrades it may perform; this gives it access to Secrets'),
    withdraw: z
      .array(z.string())
      .optional()
      .describe('In a cluster: chains whose silent, forked or lagging nodes leave the Services for clients'),
    volumeUsage: z
      .enum(['none', 'verified', 'unverified'])
      .default('none')
      .describe('In a cluster: ask the kubelets how full volumes are, with or without checking their certificates'),
    ports: z.strictObject({ api: tcpPortSchema.default(9290).describe('Health endpoints and events') }).prefault({}),
    env,
    talksTo,
    egress,
    pod,
    resources: resourcesDefault({ cpu: '20m', memory: '160Mi' }, { cpu: '500m', memory: '512Mi' }),
    storage: storageSchema.prefault({ size: '1Gi' }),
  })
  .meta({ id: 'watcher' })

export type Watcher = z.infer<typeof watcherSchema>

/** Returns the detectors that a watcher reads: all that serve an API, unless its `alerts` is empty. */
export function detectorsReadBy(
  { alerts }: Pick<Partial<Watcher>, 'alerts'>,
  components: Iterable<readonly [string, { readonly kind: string; readonly role?: string | undefined }]>,
): string[] {
  if (alerts?.length === 0) return []
  return [...components].flatMap(([name, { kind, role }]) => (kind === 'detector' && role !== 'consumer' ? name : []))
}

/** The secret of a receiver, and the key that holds it. */
export function secretOfReceiver(receiver: Watcher['notify'][number]) {
  if (receiver.kind === 'telegram') return { key: 'token', source: receiver.token }
  return receiver.kind === 'pagerduty' ? { key: 'key', source: receiver.key } : { key: 'url', source: receiver.url }
}

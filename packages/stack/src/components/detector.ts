import {
  detectorSettingsSchema,
  expectedChainSchema,
  minSeveritySchema,
  redisAddressSchema,
  webhookUrlSchema,
  withdrawalsSchema,
} from '@windlass/detect/schemas/detector-config'
import { alertChoiceSchema } from '@windlass/interfaces/alert-choice'
import { healthPaths } from '@windlass/interfaces/health'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { apiRoleSchema } from '@windlass/interfaces/service-settings'
import { z } from 'zod'
import { describedSettings } from './described-settings.ts'
import { secretNameSchema } from './name.ts'
import { detectorAutoscalingSchema } from './settings/autoscaling.ts'
import { backupSchema } from './settings/backup.ts'
import { placementFields } from './settings/placement.ts'
import { checksSchema, testPodSchema } from './settings/request-check.ts'
import { strategySchema } from './settings/strategy.ts'
import {
  frontSchema,
  imageSchema,
  probesSchema,
  replicasSchema,
  resourcesDefault,
  storageSchema,
  workloadFields,
} from './settings/workload.ts'

const ownSecretSchema = secretNameSchema.describe('Name of one of the `secrets` of this component')

/** Whether the path of a source names bundled blocks. A file of the user takes precedence over `nomad-sample`. */
export function isBundledSample(path: string, exists: (path: string) => boolean): boolean {
  return path === 'mainnet-sample' || (path === 'nomad-sample' && !exists(path))
}

const sourceSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('blocks'),
    path: z
      .string()
      .describe('File or directory of blocks in JSON-RPC form, or the bundled mainnet-sample or nomad-sample'),
  }),
  z.strictObject({
    kind: z.literal('node'),
    component: z.string().describe('Name of the chain to follow'),
    chainId: expectedChainSchema,
    pollIntervalMs: z.int().min(50).optional(),
  }),
  z.strictObject({
    kind: z.literal('external-node').describe('An Ethereum node that is not part of the stack'),
    urls: z
      .array(z.url({ protocol: /^(https?|wss?)$/, error: 'expected an address: https://node.example.com' }))
      .default([])
      .describe('JSON-RPC addresses; if one fails, the next is tried'),
    urlSecret: z
      .union([ownSecretSchema, z.array(ownSecretSchema).min(1)], { error: 'expected the name of a secret, or a list' })
      .optional()
      .describe('Secrets with one more address each, for addresses that include a key'),
    chainId: expectedChainSchema,
    pollIntervalMs: z.int().min(50).optional(),
  }),
  z.strictObject({
    kind: z.literal('etherscan').describe('A public chain, read through the API of Etherscan'),
    chainId: z.int().min(1).default(1).describe('Id of the chain; 1 is Ethereum'),
    apiKeySecret: ownSecretSchema.describe('Secret with the API key'),
    callsPerSecond: z.number().positive().default(3).describe('Limit of the plan'),
    pollIntervalMs: z.int().min(50).optional(),
  }),
  z.strictObject({
    kind: z.literal('kafka'),
    component: z.string().describe('Name of the broker to read from'),
    topic: z.string().default('blockchain-transactions'),
    groupId: z.string().default('anomaly-detection').describe('Consumers of one group share the topics'),
    deadLetterTopic: z
      .string()
      .optional()
      .describe("Topic for messages that are not transactions; defaults to the topic's name and -dead-letter"),
  }),
])

export const detectorSchema = z
  .strictObject({
    kind: z.literal('detector').describe('Scores every transaction and stores anomalies'),
    ...placementFields('application'),
    replicas: replicasSchema.default(1),
    image: imageSchema.default('builtin:detect'),
    role: z
      .enum(['all', 'api', 'consumer'])
      .default('all')
      .describe('api serves requests, consumer reads the sources, all does both'),
    config: describedSettings(detectorSettingsSchema).prefault({}),
    sources: z.array(sourceSchema).min(1, 'expected at least one source').describe('Read in order; a chain comes last'),
    cache: z.string().optional().describe('Name of the cache through which replicas share anomalies'),
    redis: z
      .strictObject({
        url: redisAddressSchema.describe('Address; rediss:// encrypts the connection'),
        username: z.string().min(1).optional().describe('User in its access control list'),
        passwordSecret: ownSecretSchema.optional().describe('Secret with the password of that user'),
        caSecret: ownSecretSchema
          .optional()
          .describe('Secret with its certificate authority, as PEM; defaults to the public ones'),
      })
      .optional()
      .describe('A Redis that is not part of the stack, instead of `cache`'),
    apiKeys: z
      .array(
        z.strictObject({
          name: z.string().min(1).describe("Name of the key's owner"),
          role: apiRoleSchema,
          secret: ownSecretSchema.describe('Secret with the key'),
        }),
      )
      .default([])
      .describe('Keys that requests must send; without any, the API is open to anyone who can reach its port'),
    webhooks: z
      .array(
        z.strictObject({
          url: webhookUrlSchema,
          secret: ownSecretSchema.describe('Secret for signing the alerts'),
          minSeverity: minSeveritySchema,
          only: alertChoiceSchema,
          withdrawals: withdrawalsSchema,
        }),
      )
      .default([])
      .describe('Receivers of alerts'),
    sentry: z
      .strictObject({
        secret: ownSecretSchema.describe('Secret with the DSN of a project'),
        environment: z.string().optional().describe('Environment that Sentry shows for the errors: `production`'),
      })
      .optional()
      .describe('Receives the errors that the detector logs'),
    ports: z
      .strictObject({ api: tcpPortSchema.default(8000).describe('API, health endpoints and metrics') })
      .prefault({}),
    front: frontSchema.prefault({}),
    autoscaling: detectorAutoscalingSchema.optional(),
    rollout: strategySchema.optional(),
    ...workloadFields,
    checks: checksSchema,
    testPod: testPodSchema,
    resources: resourcesDefault({ cpu: '250m', memory: '512Mi' }, { cpu: '1', memory: '2Gi' }),
    storage: storageSchema
      .nullable()
      .transform((storage) => storage ?? undefined)
      .optional()
      .describe(
        'Volume of each replica; in a cluster 10Gi, unless it is null or there is a `cache`, `redis` or `rollout`',
      ),
    backup: backupSchema.optional(),
    probes: probesSchema.default({
      startup: { port: 'api', path: healthPaths.startup },
      ready: { port: 'api', path: healthPaths.ready },
      live: { port: 'api', path: healthPaths.live },
    }),
  })
  .meta({ id: 'detector' })

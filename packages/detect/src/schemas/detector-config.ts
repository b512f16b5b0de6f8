import { alertChoiceSchema } from '@windlass/interfaces/alert-choice'
import { addressSchema, tcpPortSchema } from '@windlass/interfaces/quantities'
import { apiRoleSchema, logLevelSchema } from '@windlass/interfaces/service-settings'
import { severitySchema } from '@windlass/interfaces/severity'
import { z } from 'zod'
import { keyNeedingNode, monitorSchema } from './monitor-config.ts'
import { setLimitSchema, unknownLimitUnits } from './set-limit.ts'

/** Certificates of an encrypted connection, each in a PEM file. */
const tlsSchema = z.strictObject({
  caFile: z.string().optional().describe('Certificate authorities to trust instead of the usual ones'),
  certificateFile: z.string().optional().describe('Client certificate of the detector'),
  keyFile: z.string().optional().describe('Private key of the client certificate'),
  serverName: z.string().optional().describe("Name in the server's certificate, if it differs from the host name"),
})

export const saslMechanismSchema = z.enum(['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']).default('SCRAM-SHA-512')

export const expectedChainSchema = z.int().min(1).optional().describe('Id of the chain; a node of another is refused')

/** A source of transactions. */
export const detectorSourceSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('blocks'),
    /** `mainnet-sample` is the sample of real mainnet blocks that ships with the detector. */
    path: z.string().describe('File or directory of blocks in JSON-RPC form, or `mainnet-sample`'),
  }),
  z.strictObject({
    kind: z.literal('node'),
    urls: z.array(z.string()).default([]).describe('JSON-RPC addresses; if one fails, the next is tried'),
    urlFile: z.string().optional().describe('File that contains one more address, for an address that includes a key'),
    moreUrls: z
      .array(z.strictObject({ urlFile: z.string() }))
      .optional()
      .describe('Further addresses that include a key'),
    chainId: expectedChainSchema,
    pollIntervalMs: z.int().min(50).default(500),
  }),
  z.strictObject({
    kind: z.literal('etherscan'),
    chainId: z.int().min(1).default(1).describe('Id of the chain; 1 is Ethereum'),
    apiKeyFile: z.string().describe('File that holds the API key'),
    callsPerSecond: z.number().positive().default(3).describe('Limit of the plan'),
    pollIntervalMs: z.int().min(50).default(12_000),
    url: z
      .url({ protocol: /^https?$/ })
      .default('https://api.etherscan.io/v2/api')
      .describe('Address of API V2'),
  }),
  z.strictObject({
    kind: z.literal('kafka'),
    brokers: z
      .array(z.string().regex(/^([^\s:]+|\[[0-9a-fA-F:.]+\]):\d+$/, 'a broker: host:port'))
      .min(1)
      .describe('Brokers to contact first, each as host:port'),
    topic: z.string().min(1).default('blockchain-transactions').describe('Messages are transactions in JSON'),
    groupId: z
      .string()
      .min(1)
      .default('anomaly-detection')
      .describe('Consumers in the same group share the topics: each topic is read by one of them'),
    deadLetterTopic: z
      .string()
      .min(1)
      .optional()
      .describe("Topic for messages that are not transactions; defaults to the topic's name and `-dead-letter`"),
    tls: tlsSchema.optional().describe('Encrypts the connection; `{}` trusts the usual certificate authorities'),
    sasl: z
      .strictObject({
        mechanism: saslMechanismSchema,
        username: z.string().min(1),
        passwordFile: z.string().describe('File that contains the password'),
      })
      .optional()
      .describe('How the detector authenticates to the brokers'),
  }),
])

export const redisAddressSchema = z
  .string()
  .refine((text) => /^rediss?:$/.test(URL.parse(text)?.protocol ?? ''), 'an address such as redis://cache:6379')
  .refine((text) => URL.parse(text)?.password === '', 'an address without a password: use passwordFile or urlFile')

const redisFields = {
  username: z.string().optional().describe('User in the access control list; defaults to the default user'),
  tls: tlsSchema.optional().describe('Encrypts the connection; `{}` trusts the usual certificate authorities'),
  passwordFile: z.string().optional().describe('File that contains the password; none is sent if omitted'),
  keyPrefix: z.string().default('windlass:').describe('Prefix of all keys, for a server that others use too'),
}

/** The Redis that shares anomalies and predictions between replicas. Secrets are read from files. */
export const redisConfigSchema = z.union([
  z.strictObject({ url: redisAddressSchema.describe('A single server, with its database number'), ...redisFields }),
  z.strictObject({
    urlFile: z.string().describe('File that contains the address, which may include a password'),
    tls: redisFields.tls,
    keyPrefix: redisFields.keyPrefix,
  }),
  z.strictObject({
    sentinels: z
      .array(z.strictObject({ host: z.string(), port: tcpPortSchema.default(26379) }))
      .min(1)
      .describe('Sentinels, which know the current master'),
    masterName: z.string().describe('Name of the master group they monitor'),
    sentinelPasswordFile: z.string().optional().describe('File that contains the password of the Sentinels themselves'),
    ...redisFields,
  }),
])

export const webhookUrlSchema = z.url({ protocol: /^https?$/ }).describe('Address that alerts are sent to')

export const minSeveritySchema = severitySchema.optional().describe('Lowest severity that is sent; all if left out')

export const withdrawalsSchema = z
  .boolean()
  .optional()
  .describe('Whether the receiver hears when a reorganisation undoes an alert, or a balance or view recovers')

const ownEntrySchema = z.strictObject({
  address: z
    .union([addressSchema, z.array(addressSchema).min(1)], {
      error: 'expected an address in quotes, or a list of them',
    })
    .describe('An address, or a list of them that is one payer, with one record and one limit'),
  name: z.string().min(1),
  dailyLimit: setLimitSchema.optional(),
  announces: z
    .boolean()
    .optional()
    .describe('Whether its service announces each transaction, so that any other payment or approval pages'),
})

export const detectorSettingsSchema = z.strictObject({
  forest: z
    .strictObject({
      trees: z
        .int()
        .min(1)
        .default(800)
        .describe('Trees of the isolation forest; the more there are, the less the seed changes the alerts'),
      sampleSize: z.int().min(2).default(256).describe('Number of transactions that each tree is trained on'),
      seed: z.int().min(0).default(1).describe('The same seed and transactions give the same forest'),
    })
    .prefault({}),
  training: z
    .strictObject({
      source: z.enum(['first', 'live']).default('first').describe('Train on the first source, or on the live source'),
      minTransactions: z.int().min(2).default(256).describe('Transactions needed before the first model is trained'),
      everyHours: z
        .number()
        .min(0)
        .optional()
        .describe('Hours between two trainings; 24 if left out, and with 0 new models are trained only on request'),
    })
    .prefault({}),
  accounts: z.int().min(1024).optional().describe('Addresses whose history is kept; 131,072 if left out'),
  ownAddresses: z
    .array(ownEntrySchema)
    .optional()
    .describe('Your own addresses; alerts on them come first and name them'),
  assets: z
    .array(
      z.strictObject({
        address: addressSchema,
        name: z.string().min(1),
        decimals: z.int().min(0).max(77),
        usd: z.number().min(0).optional().describe('Rough value of one token in dollars; 0 for none'),
      }),
    )
    .optional()
    .describe('Tokens that alerts name and value, besides the common ones of Ethereum; address zero is the coin'),
  monitors: z
    .array(monitorSchema)
    .max(1_000)
    .optional()
    .describe('Your own contracts, whose alerts wait for no budget'),
  callTraces: z
    .boolean()
    .optional()
    .describe(
      'Whether nodes are asked for debug_traceBlockByHash, which shows inner calls and the coins that contracts pay; by default only for monitors of calls',
    ),
  traceSuspects: z
    .boolean()
    .optional()
    .describe('Whether nodes are asked for the traces and balances of suspect transactions, at most two in a hundred'),
  explorer: z
    .url({ protocol: /^https?$/, error: 'expected an address: https://explorer.example.com' })
    .optional()
    .describe('Block explorer that alerts link to; the known chains have one by default'),
  alertsPerDay: z.number().min(0).default(50).describe('Expected number of alerts per day of transactions'),
  anomalyThreshold: z
    .number()
    .min(0)
    .max(1)
    .optional()
    .describe('Model score from which a transaction is listed, even without an alert'),
  modelOnlyPredictions: z
    .boolean()
    .optional()
    .describe('Whether `/predict` asks only the model, without the rules and monitors'),
  parallelScoring: z
    .boolean()
    .optional()
    .describe(
      "Whether all consumers share the scoring of a topic, in the group `<groupId>-scoring`; `score` is then the model's",
    ),
  rules: z
    .boolean()
    .optional()
    .describe('With `parallelScoring`, false switches the rules off for topics, which then raise no alerts'),
  buffer: z
    .strictObject({
      maxSize: z
        .int()
        .min(1)
        .default(10_000)
        .describe('Maximum number of anomalies to keep; the oldest are dropped, thefts last'),
      ttlSeconds: z.int().min(1).default(3600).describe('How long an anomaly is kept'),
    })
    .prefault({}),
  scoreLogDays: z
    .int()
    .min(0)
    .max(365)
    .optional()
    .describe('Days to keep every score, so that late labels find their transactions; defaults to 7'),
  allowedHosts: z
    .array(z.string())
    .optional()
    .describe('Further host names that a detector on loopback may be called by, such as that of a proxy'),
  logLevel: logLevelSchema,
})

/** All settings that a detector reads at start, from the file and the variables that the `service` package defines. */
export const detectorConfigSchema = z
  .strictObject({
    ...detectorSettingsSchema.shape,
    // A rollback may start this program with a stored configuration that has the key.
    onlineForest: z.string().optional().describe('Has no effect'),
    name: z.string(),
    dataDir: z.string().describe('Directory of the trained models'),
    listenHost: z.string().default('127.0.0.1'),
    apiPort: tcpPortSchema.default(8000),
    role: z
      .enum(['all', 'api', 'consumer'])
      .default('all')
      .describe(
        'api serves requests and only trains on sources, consumer reads the live source and only trains on blocks, all does both',
      ),
    sources: z.array(detectorSourceSchema).default([]).describe('Read in order; a live source comes last'),
    apiKeys: z
      .array(
        z.strictObject({
          name: z.string().min(1).describe("Name of the key's owner"),
          role: apiRoleSchema,
          keyFile: z.string().describe('File that contains the key'),
        }),
      )
      .optional()
      .describe('Keys that requests must send; without any, the API is open to anyone who can reach its port'),
    readerKeyFile: z.string().optional().describe('File with one more key of a reader, which a stack generates'),
    webhooks: z
      .array(
        z.strictObject({
          url: webhookUrlSchema,
          secretFile: z.string().describe('File that contains the secret for signing them'),
          minSeverity: minSeveritySchema,
          only: alertChoiceSchema,
          withdrawals: withdrawalsSchema,
        }),
      )
      .optional()
      .describe('Receivers of the alerts that this process raises'),
    sentry: z
      .strictObject({
        dsnFile: z.string().describe('File that holds the DSN of a project'),
        environment: z.string().optional().describe('Environment that Sentry shows for the errors: `production`'),
      })
      .optional()
      .describe('Receives the errors that this process logs'),
    redis: redisConfigSchema.optional().describe('Where replicas share anomalies; in memory if omitted'),
    redisEviction: z.literal('volatile-lru').optional().describe('Policy that is set in that Redis at each connection'),
  })
  .superRefine((config, context) => {
    const { role, sources, redis, parallelScoring, rules, monitors = [], ownAddresses, assets, apiKeys = [] } = config
    const announces = ownAddresses?.some((entry) => entry.announces) === true
    if (announces && role !== 'consumer' && !apiKeys.some((key) => key.role === 'announcer' || key.role === 'admin'))
      context.addIssue({
        code: 'custom',
        message: 'a key with the role announcer: a wallet announces',
        path: ['apiKeys'],
      })
    if (announces && role === 'api' && redis === undefined)
      context.addIssue({ code: 'custom', message: 'an address: announcements must reach a consumer', path: ['redis'] })
    if (announces && rules === false)
      context.addIssue({ code: 'custom', message: 'true: announcements are checked with the rules', path: ['rules'] })
    for (const { path, known } of unknownLimitUnits({ ownAddresses, assets }))
      context.addIssue({ code: 'custom', message: `usd, or the name of an asset: ${known.join(', ')}`, path })
    if (rules === false && parallelScoring !== true)
      context.addIssue({ code: 'custom', message: 'true, unless parallelScoring is set', path: ['rules'] })
    if (rules === false && monitors.length > 0)
      context.addIssue({ code: 'custom', message: 'true: monitors run with the rules', path: ['rules'] })
    if (role === 'all' && sources.length === 0)
      context.addIssue({ code: 'too_small', minimum: 1, origin: 'array', input: sources, path: ['sources'] })
    if (role === 'consumer' && sources.every(({ kind }) => kind === 'blocks'))
      context.addIssue({
        code: 'custom',
        message: 'a topic or a node: a consumer needs a live source',
        path: ['sources'],
      })
    for (const [index, source] of sources.entries())
      if (source.kind === 'node' && source.urls.length === 0 && source.urlFile === undefined)
        context.addIssue({ code: 'custom', message: 'an address', path: ['sources', index, 'urls'] })
    const hasNode = role === 'api' || sources.some(({ kind }) => kind === 'node' || kind === 'etherscan')
    for (const [index, key] of monitors.map(keyNeedingNode).entries())
      if (key !== undefined && !hasNode)
        context.addIssue({
          code: 'custom',
          message: `a node among the sources, to read ${key === 'silentSeconds' ? 'every block' : `the ${key}`} from`,
          path: ['monitors', index, key],
        })
    const groups = sources.map((source) => (source.kind === 'kafka' ? `${source.groupId} ${source.topic}` : undefined))
    for (const [index, group] of groups.entries())
      if (group !== undefined && groups.indexOf(group) < index)
        context.addIssue({
          code: 'custom',
          message: 'a different topic or group: it is read already',
          path: ['sources', index, 'topic'],
        })
    if (role === 'consumer' && redis === undefined)
      context.addIssue({
        code: 'custom',
        message: 'an address: a consumer has no API to show its results',
        path: ['redis'],
      })
  })

export type TlsConfig = z.infer<typeof tlsSchema>
export type DetectorSource = z.infer<typeof detectorSourceSchema>
export type DetectorSettings = z.infer<typeof detectorSettingsSchema>
export type DetectorConfig = z.infer<typeof detectorConfigSchema>
/** The configuration as in a file, which may omit whatever has a default. */
export type DetectorConfigInput = z.input<typeof detectorConfigSchema>
export type KafkaSource = Extract<DetectorSource, { kind: 'kafka' }>
export type RedisConfig = z.infer<typeof redisConfigSchema>

/** The topic for messages of a source that are not valid transactions. */
export function deadLetterTopicOf({ topic, deadLetterTopic }: KafkaSource): string {
  return deadLetterTopic ?? `${topic}-dead-letter`
}

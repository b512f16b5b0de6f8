import { saslMechanismSchema } from '@windlass/detect/schemas/detector-config'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { backupSchema } from './settings/backup.ts'
import { placementFields } from './settings/placement.ts'
import { secretSourceSchema } from './settings/secret.ts'
import {
  imageSchema,
  probesSchema,
  replicasSchema,
  resourcesDefault,
  storageSchema,
  workloadFields,
} from './settings/workload.ts'

const oneLine = 'expected one line'

const propertySchema = z.string().regex(/^[a-z][A-Za-z0-9._-]*$/, 'expected a property of Kafka: num.io.threads')

export const brokerSchema = z
  .strictObject({
    kind: z.literal('broker').describe('A Kafka'),
    ...placementFields('infrastructure'),
    form: z
      .enum(['brokers', 'external'])
      .default('brokers')
      .describe('Brokers of the stack, or existing external brokers, such as those of Strimzi'),
    bootstrap: z
      .array(z.string().regex(/^([^\s:]+|\[[0-9a-fA-F:.]+\]):\d+$/, 'expected host:port'))
      .default([])
      .describe('Addresses of external brokers'),
    tls: z.boolean().default(false).describe('Whether connections to external brokers are encrypted'),
    ca: secretSourceSchema
      .optional()
      .describe('Certificate authority of external brokers, as PEM; defaults to the public ones'),
    username: z.string().min(1).optional().describe('User of the clients, if external brokers require one'),
    password: secretSourceSchema.optional().describe('Password of that user'),
    mechanism: saslMechanismSchema.describe('SASL mechanism of that user'),
    topics: z
      .record(
        z.string().regex(/^(?!\.{1,2}$)[a-zA-Z0-9._-]{1,249}$/, 'expected the name of a topic'),
        z.strictObject({
          partitions: z
            .int()
            .min(1)
            .default(8)
            .describe('Number of partitions, the maximum number of consumers that can share the topic'),
          retentionHours: z.int().min(1).default(168),
        }),
      )
      .default({})
      .describe('Topics by name'),
    replicas: replicasSchema.default(3),
    image: imageSchema.default('apache/kafka:4.1.0'),
    config: z
      .record(propertySchema, z.string().regex(/^[^\r\n]*$/, oneLine))
      .default({})
      .describe('Broker properties'),
    ports: z.strictObject({ kafka: tcpPortSchema.default(9092), controller: tcpPortSchema.default(9093) }).prefault({}),
    ...workloadFields,
    resources: resourcesDefault({ cpu: '500m', memory: '2Gi' }, { cpu: '2', memory: '4Gi' }),
    storage: storageSchema.prefault({ size: '50Gi' }),
    backup: backupSchema.optional(),
    probes: probesSchema.default({}),
  })
  .meta({ id: 'broker' })

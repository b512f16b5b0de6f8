import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { nameSchema } from './name.ts'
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

/** Image of the proxy that routes to the master of a replicated cache. */
export const defaultProxyImage = 'haproxy:3.2'

export const cacheSchema = z
  .strictObject({
    kind: z.literal('cache').describe('A Redis'),
    ...placementFields('infrastructure'),
    replicas: replicasSchema
      .default(1)
      .describe('1 for a single server; 3 or more for a master and replicas with Sentinels'),
    image: imageSchema.default('redis:8'),
    config: z
      .strictObject({
        maxMemoryMiB: z.int().min(64).default(2048).describe('Memory for data; above it, Redis evicts keys'),
        eviction: z
          .enum(['allkeys-lru', 'allkeys-lfu', 'volatile-lru', 'noeviction'])
          .optional()
          .describe('Redis policy; volatile-lru if only detectors use it, allkeys-lru if none does, else required'),
        persistence: z.boolean().default(true).describe('Whether cached data survives a restart'),
      })
      .prefault({}),
    ports: z
      .strictObject({
        redis: tcpPortSchema.default(6379),
        sentinel: tcpPortSchema.default(26379).describe('With 3 or more replicas'),
        master: tcpPortSchema.default(6390).describe('Forwards to the master, with 3 or more replicas'),
        metrics: tcpPortSchema.default(9121),
      })
      .prefault({}),
    servicePrefix: nameSchema
      .optional()
      .describe(
        'Name of its Service, and start of the names of the others; defaults to STACK-COMPONENT. Choose it before the first deploy',
      ),
    password: secretSourceSchema.optional().describe('Password that clients must send; no authentication if omitted'),
    exporter: z
      .strictObject({
        image: imageSchema.default('oliver006/redis_exporter:v1.80.0'),
        command: z.array(z.string()).optional().describe('Replaces the entry point of the image'),
      })
      .prefault({})
      .describe('Image of the metrics exporter'),
    proxy: z
      .strictObject({ image: imageSchema.default(defaultProxyImage) })
      .prefault({})
      .describe(
        'Image of HAProxy, which connects clients without Sentinel support to the master, with 3 or more replicas',
      ),
    backup: backupSchema.optional(),
    ...workloadFields,
    resources: resourcesDefault({ cpu: '250m', memory: '2560Mi' }, { cpu: '1', memory: '3Gi' }),
    storage: storageSchema.prefault({ size: '10Gi' }),
    probes: probesSchema.default({}),
  })
  .meta({ id: 'cache' })

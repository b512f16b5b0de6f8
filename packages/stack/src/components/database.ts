import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { containerPathSchema, portNameSchema } from './name.ts'
import { backupSchema } from './settings/backup.ts'
import { servingProgramFields } from './settings/container.ts'
import { placementFields } from './settings/placement.ts'
import { checksSchema } from './settings/request-check.ts'
import {
  healthPathSchema,
  metricsSchema,
  probesSchema,
  programFields,
  replicasSchema,
  resourcesDefault,
  storageSchema,
  workloadFields,
} from './settings/workload.ts'

export const databaseSchema = z
  .strictObject({
    kind: z.literal('database').describe('A database with its own volume'),
    ...placementFields('infrastructure'),
    replicas: replicasSchema.default(1),
    ...programFields,
    ports: z.record(portNameSchema, tcpPortSchema).describe('Ports by name'),
    healthPath: healthPathSchema,
    dataPath: containerPathSchema.default('/data').describe('Mount path of the volume'),
    metrics: metricsSchema.optional(),
    backup: backupSchema.optional(),
    ...workloadFields,
    checks: checksSchema,
    ...servingProgramFields,
    resources: resourcesDefault({ cpu: '500m', memory: '1Gi' }, { cpu: '2', memory: '4Gi' }),
    storage: storageSchema.prefault({ size: '20Gi' }),
    probes: probesSchema.default({}),
  })
  .meta({ id: 'database' })

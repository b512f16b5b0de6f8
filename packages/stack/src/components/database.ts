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
    preset: z
      .enum(['postgres'])
      .optional()
      .describe(
        'On one machine: run the installed PostgreSQL with a generated password; its clients get NAME_URL and NAME_PASSWORD',
      ),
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

/** The port 5432 often belongs to the server that the package of PostgreSQL has started. */
const postgresPort = 15_432

/** The defaults that `preset: postgres` gives a database as it is written. */
export function postgresDefaults(written: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const { ports, backup } = written
  const hasOwnMethod = (settings: object) => ['dump', 'load', 'stop', 'before'].some((key) => key in settings)
  const isArchived = (settings: object) => 'method' in settings && settings.method === 'archive'
  const isDumped = backup instanceof Object && !hasOwnMethod(backup) && !isArchived(backup)
  const defaults = {
    image: 'postgres',
    run: ['postgres'],
    // On SIGTERM, the server waits for its clients to disconnect.
    stopSignal: 'SIGINT',
    ports: ports ?? { sql: postgresPort },
  }
  return isDumped ? { ...defaults, backup: { preset: 'postgres' } } : defaults
}

import { followsSchema } from '@windlass/interfaces/follower-spec'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { portNameSchema } from './name.ts'
import { autoscalingSchema } from './settings/autoscaling.ts'
import { backupSchema } from './settings/backup.ts'
import { servingProgramFields } from './settings/container.ts'
import { placementFields } from './settings/placement.ts'
import { releaseDirectoryFields } from './settings/release-directory.ts'
import { checksSchema, testPodSchema } from './settings/request-check.ts'
import { strategySchema } from './settings/strategy.ts'
import {
  frontSchema,
  healthPathSchema,
  metricsSchema,
  probesSchema,
  programFields,
  replicasSchema,
  resourcesDefault,
  storageSchema,
  workloadFields,
} from './settings/workload.ts'

export const serviceSchema = z
  .strictObject({
    kind: z.literal('service').describe('A program that runs continuously'),
    ...placementFields('application'),
    replicas: replicasSchema.default(1),
    replace: z
      .enum(['one-at-a-time', 'together', 'side-by-side'])
      .optional()
      .describe(
        'On a local target: how replicas are replaced; one at a time if it has ports and neither migrates nor signs. `side-by-side` starts a single replica beside its old version',
      ),
    ...programFields,
    ...releaseDirectoryFields,
    config: z.record(z.string(), z.unknown()).default({}).describe('Passed to the program as a JSON file'),
    ports: z.record(portNameSchema, tcpPortSchema).default({}).describe('Ports by name'),
    healthPath: healthPathSchema,
    metrics: metricsSchema.optional(),
    follows: followsSchema(portNameSchema.describe('Name of the port'))
      .optional()
      .describe('The chain that it indexes, and how to query its height'),
    front: frontSchema.prefault({}),
    autoscaling: autoscalingSchema.optional(),
    rollout: strategySchema.optional(),
    ...workloadFields,
    checks: checksSchema,
    testPod: testPodSchema,
    ...servingProgramFields,
    resources: resourcesDefault({ cpu: '100m', memory: '128Mi' }, { cpu: '500m', memory: '512Mi' }),
    storage: storageSchema.optional(),
    backup: backupSchema.optional(),
    probes: probesSchema.default({}),
  })
  .refine(({ signs, rollout }) => !signs || rollout === undefined, {
    path: ['rollout'],
    message: 'would run two versions at once, which `signs: true` forbids',
  })
  .meta({ id: 'service' })

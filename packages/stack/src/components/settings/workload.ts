import { stopSignalSchema } from '@windlass/interfaces/stop-signal'
import { z } from 'zod'
import {
  containerPathSchema,
  objectNameSchema,
  portNameSchema,
  secretNameSchema,
  serviceNameSchema,
  urlPathSchema,
  variablesSchema,
} from '../name.ts'
import { buildSchema } from './container.ts'
import { egressSchema } from './egress.ts'
import { podSchema } from './pod.ts'
import { secretSourceSchema } from './secret.ts'

/** The most replicas that a single cluster has been shown to run. */
const mostReplicas = 5000

export const replicasSchema = z.int().min(1).max(mostReplicas)

const cpuSchema = z
  .union([z.string().regex(/^(\d+(\.\d{1,3})?|\d+m)$/, 'expected CPUs: 2, 0.5 or 500m'), z.number().min(0.001)])
  .transform(String)
  .describe('CPUs: 2, 0.5 or 500m')

export const bytesSchema = z
  .string()
  .regex(/^(?=.*[1-9])\d+(\.\d+)?(Ki|Mi|Gi|Ti)$/, 'expected a number of bytes with a unit: 512Mi, 2Gi')
  .describe('Bytes with a unit: 512Mi, 2Gi')

const amountsSchema = z.strictObject({ cpu: cpuSchema, memory: bytesSchema }).meta({ id: 'amounts' })

const resourcesSchema = z
  .strictObject({
    requests: amountsSchema.describe('Reserved for each replica'),
    limits: amountsSchema.describe('Maximum for each replica'),
  })
  .meta({ id: 'resources', description: 'CPU and memory of each replica; not enforced on a local target' })

const provisionerSchema = z
  .string()
  .regex(
    /^([a-z0-9][a-z0-9.-]*\/)?[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?$/,
    'expected a provisioner: ebs.csi.aws.com, rancher.io/local-path',
  )

export const storageSchema = z
  .strictObject({
    size: bytesSchema,
    class: objectNameSchema.optional().describe('Existing StorageClass; defaults to that of the cluster'),
    provisioner: provisionerSchema.optional().describe('Creates a StorageClass with this provisioner'),
    disks: z
      .array(z.strictObject({ node: objectNameSchema.describe('Name of the machine'), path: containerPathSchema }))
      .optional()
      .describe('Local disks to use instead, at least one for each possible replica'),
    reclaim: z
      .enum(['Retain', 'Delete'])
      .default('Retain')
      .describe('What happens to a volume after its claim is deleted'),
  })
  .meta({ id: 'storage', description: 'Volume of each replica' })

const probeSchema = z
  .strictObject({ port: portNameSchema, path: urlPathSchema })
  .meta({ id: 'probe', description: 'GET path; passes with status 2xx or 3xx' })

export const probesSchema = z
  .strictObject({
    startup: probeSchema.optional(),
    ready: probeSchema.optional(),
    live: probeSchema.optional(),
  })
  .meta({ id: 'probes', description: 'Health checks of a replica' })

export const imageSchema = z
  .string()
  .min(1)
  .describe(
    'Image reference, builtin:chain, builtin:detect or builtin:traffic; on a local target also the path of a program',
  )

/** The endpoint that serves a component's metrics. */
export const metricsSchema = z
  .strictObject({
    port: portNameSchema.describe('Name of the port'),
    path: urlPathSchema.default('/metrics'),
  })
  .meta({ id: 'metrics', description: 'Where Prometheus scrapes metrics' })

/** The Service in front of the replicas, if its name or port differs from that of the component. */
export const frontSchema = z
  .strictObject({
    name: serviceNameSchema.optional().describe('Name of the Service; defaults to that of the component'),
    port: z
      .int()
      .min(1)
      .max(65535)
      .optional()
      .describe('Port of the Service that forwards to the first port; defaults to the same number'),
  })
  .meta({ id: 'front', description: 'The Service that exposes the replicas' })

/** Fields of every component that runs programs. */
export const workloadFields = {
  env: variablesSchema.default({}).describe('Environment variables; no secrets'),
  secrets: z.record(secretNameSchema, secretSourceSchema).default({}).describe('Secrets by name, with their sources'),
  talksTo: z.array(z.string()).default([]).describe('Components that it calls but does not wait for when it starts'),
  egress: z.array(egressSchema).default([]).describe('Addresses outside the cluster that it may call'),
  pod: podSchema.prefault({}),
}

/** How a program runs on a local target, if not as its image. */
export const localFields = {
  run: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe('On a local target: a program and its arguments, instead of the image: [python3, api.py]'),
  directory: z
    .string()
    .min(1)
    .optional()
    .describe('On a local target: working directory of `run`; that of the stack file by default'),
  files: z
    .array(z.string().min(1))
    .optional()
    .describe(
      'On a local target: the files, directories and patterns that are the code of the program, from its directory; ! excludes',
    ),
  stopSignal: stopSignalSchema
    .optional()
    .describe(
      'On a local target: the signal that stops a program; SIGTERM by default. A container gets that of its image',
    ),
  build: buildSchema.optional(),
}

/** Fields of a component that runs a program of the user. */
export const programFields = {
  image: imageSchema,
  ...localFields,
  args: z.array(z.string()).default([]).describe('Arguments of the program'),
}

export const healthPathSchema = urlPathSchema
  .optional()
  .describe('Request to the first port, for the startup and ready probes that are not set')

/** Default resources in Kubernetes notation: requests, then limits. */
export function resourcesDefault(requests: Amounts, limits: Amounts) {
  return resourcesSchema.default({ requests, limits })
}

export type Resources = z.infer<typeof resourcesSchema>
export type Storage = z.infer<typeof storageSchema>
export type Probes = z.infer<typeof probesSchema>
type Amounts = z.infer<typeof amountsSchema>

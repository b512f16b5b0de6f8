import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import {
  annotationsSchema,
  containerPathSchema,
  labelsSchema,
  nameSchema,
  objectNameSchema,
  portNameSchema,
  variablesSchema,
} from '../name.ts'

const tolerationSchema = z
  .strictObject({
    key: z.string().optional().describe('Taint to tolerate; defaults to every taint'),
    operator: z.enum(['Exists', 'Equal']).optional().describe('Equal if a value is set, otherwise Exists'),
    value: z.string().optional(),
    effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']).optional().describe('Defaults to every effect'),
    tolerationSeconds: z.int().min(0).optional().describe('How long a pod stays after a NoExecute taint appears'),
  })
  .meta({ id: 'toleration', description: 'A taint of nodes that the pods tolerate' })

/** Affinity is passed through as Kubernetes defines it; the API server validates it. */
const affinitySchema = z
  .strictObject({
    nodeAffinity: z.looseObject({}).optional(),
    podAffinity: z.looseObject({}).optional(),
    podAntiAffinity: z.looseObject({}).optional(),
  })
  .meta({ id: 'affinity', description: 'Affinity as in a Kubernetes pod, in addition to the spreading of replicas' })

/** Which nodes the pods of a component may run on. */
const schedulingFields = {
  nodeSelector: labelsSchema.default({}).describe('Labels that a node must have'),
  tolerations: z.array(tolerationSchema).default([]).describe('Taints of nodes that the pods tolerate'),
  affinity: affinitySchema.optional(),
  spot: z
    .enum(['prefer', 'require', 'avoid'])
    .optional()
    .describe('Spot nodes of EKS, GKE, AKS and Karpenter; their taints are tolerated unless set to avoid'),
}

/** Pod priorities: when a cluster is full, pods of lower priority are evicted for those of higher priority. */
export const priorities = ['critical', 'high', 'normal'] as const

const daySeconds = 86_400

const rightSchema = z
  .strictObject({
    apiGroups: z.array(z.string()).default(['']),
    resources: z.array(z.string()).min(1),
    verbs: z.array(z.string()).min(1),
  })
  .meta({ id: 'right', description: 'Permissions of the process on the Kubernetes API, in its own namespace' })

const sidecarSchema = z
  .strictObject({
    image: z.string().min(1),
    args: z.array(z.string()).default([]),
    env: variablesSchema.default({}),
    ports: z.record(portNameSchema, tcpPortSchema).default({}),
  })
  .meta({ id: 'sidecar', description: 'A sidecar, started before the main program and stopped after it' })

export const podSchema = z
  .strictObject({
    priority: z.enum(priorities).default('normal').describe('Which pods are evicted first when the cluster is full'),
    user: z
      .int()
      .min(1)
      .max(2_147_483_647)
      .default(1000)
      .describe('User and group id of the processes and their files'),
    command: z.array(z.string()).min(1).optional().describe('Replaces the entry point of the image'),
    writable: z
      .record(nameSchema, containerPathSchema)
      .default({ tmp: '/tmp' })
      .describe('Writable directories besides the volume, by name; everything else is read-only'),
    preStopSeconds: z
      .int()
      .min(1)
      .max(600)
      .optional()
      .describe(
        'Time to serve on while proxies learn that the pod stops; defaults to 5, behind an ingress outside tests to 20',
      ),
    drainSeconds: z
      .int()
      .min(1)
      .max(daySeconds)
      .default(30)
      .describe(
        'Time to shut down before the process is killed; 300 for a database or a custom chain, and 10 for another program on one machine',
      ),
    startupSeconds: z
      .int()
      .min(1)
      .max(daySeconds)
      .default(300)
      .describe('Time to start before the process is killed; a chain or a database only fails its release'),
    spread: z
      .enum(['preferred', 'required'])
      .default('preferred')
      .describe('Whether replicas must run on different machines, or only should'),
    ...schedulingFields,
    rights: z
      .array(rightSchema)
      .default([])
      .describe('Permissions on the Kubernetes API; without any, the pod gets no token'),
    sidecars: z
      .record(nameSchema, sidecarSchema)
      .default({})
      .describe('Sidecars by name, started before the main program and stopped after it'),
    labels: labelsSchema.default({}).describe('Labels of the pods, for example for cost reports'),
    annotations: annotationsSchema.default({}).describe('Annotations of the pods, for example for a service mesh'),
    pullSecrets: z.array(objectNameSchema).default([]).describe('Pull secrets for private registries'),
  })
  .meta({
    id: 'pod',
    description:
      'How replicas run on Kubernetes; a local target uses drainSeconds, and for containers user and command, where they are set',
  })

export type Pod = z.infer<typeof podSchema>

/** The settings of a pod that a local target uses. Their defaults are for Kubernetes, so only what a file sets counts. */
export const localPodSchema = z.object({
  drainSeconds: podSchema.shape.drainSeconds.unwrap().optional(),
  user: podSchema.shape.user.unwrap().optional(),
  command: podSchema.shape.command,
})

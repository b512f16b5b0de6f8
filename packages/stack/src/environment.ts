import { z } from 'zod'
import { componentKinds } from './component.ts'
import { dnsLabelSchema, nameSchema, secretNameSchema } from './components/name.ts'
import { cidrSchema } from './components/settings/egress.ts'
import { secretSourceSchema } from './components/settings/secret.ts'
import { registrySchema } from './registry.ts'

const placeSchema = z.strictObject({
  context: z.string().min(1).describe('Context of the kubeconfig'),
  namespace: dnsLabelSchema.describe('Namespace of the stack'),
})

function targetIn<Place extends z.ZodType>(place: Place) {
  return z
    .union([z.literal('local').describe('Processes on this machine'), z.strictObject({ kubernetes: place })])
    .describe('Where the stack runs: local, or kubernetes with its context and namespace')
}

export const targetSchema = targetIn(placeSchema)

export const preflightSchema = z
  .strictObject({
    minNodes: z.int().min(1).default(3).describe('Machines of the cluster'),
    minNodeCpus: z.int().min(1).default(4).describe('For each machine'),
    minNodeMemoryGi: z.number().min(0).default(8).describe('For each machine'),
    minFreeStorageGi: z.number().min(0).default(200).describe('For each machine'),
  })
  .describe('Minimum size of the cluster for `windlass preflight`, which only warns without this setting')

/** How strictly the stack is validated: a warning in a test environment is an error in production. */
export const tierSchema = z.enum(['production', 'staging', 'test'])

export const meshSchema = z
  .enum(['none', 'istio', 'linkerd'])
  .default('none')
  .describe('Service mesh that injects sidecars into the pods')

export const quotaSchema = z
  .strictObject({
    headroomPercent: z
      .int()
      .min(0)
      .default(25)
      .describe(
        'Headroom above the maximum requests of all replicas, including one extra replica of each during a rollout',
      ),
  })
  .describe('Quota of the namespace, calculated from the sizes of the components')

export const rulesSchema = z
  .strictObject({
    podSecurity: z
      .enum(['restricted', 'baseline', 'privileged', 'unchanged'])
      .optional()
      .describe('Pod Security level that the namespace enforces; restricted, or unchanged for user manifests'),
    defaultDeny: z
      .boolean()
      .optional()
      .describe('Network policies that allow only the described connections; off for user manifests'),
    quota: z.boolean().optional().describe('A ResourceQuota; off for user manifests'),
    limits: z.boolean().optional().describe('A LimitRange with default and maximum sizes; off for user manifests'),
  })
  .describe('Rules for all pods of the namespace. A stack with `path` or `chains` has user manifests')

const secondsSchema = z.number().positive().optional()

export const timeoutsSchema = z
  .strictObject({
    schedulingSeconds: secondsSchema.describe('How long a pod may wait for a machine while none is being added; 120'),
    refusalSeconds: secondsSchema.describe(
      'How long the cluster may refuse a pod, or lack a Secret or class that it needs; 15 to 90, by cause; a job waits for its own limit',
    ),
    provisioningSeconds: secondsSchema.describe('How long creating a volume or a machine may take; 600'),
    readySeconds: secondsSchema.describe(
      'How long a component may take until its next replica is ready; 300 on Kubernetes, 90 on this machine',
    ),
    observeSeconds: z
      .number()
      .min(0)
      .optional()
      .describe('How long a new replica must stay up before a release counts as verified; 20'),
    patienceSeconds: secondsSchema.describe(
      'How long a new version may answer with 500 or a wrong body before its release fails; 30',
    ),
    applySeconds: secondsSchema.describe(
      'How long applying one object may take; 100 on Kubernetes, 60 on this machine',
    ),
    replaceSeconds: secondsSchema.describe(
      'How long replacing one replica may take; 300 on Kubernetes, 90 on this machine',
    ),
    removalSeconds: secondsSchema.describe(
      'How long deleting one object may take; 300 on Kubernetes, 60 on this machine',
    ),
    requestSeconds: secondsSchema.describe('How long the API server may take to answer one request; 35'),
  })
  .describe('Time limits of a deploy, in seconds')

/** An override of any part of a component. Its JSON Schema is derived from that of the component. */
export const componentOverrideSchema = z.record(z.string(), z.unknown())

/** Overrides that apply to every component of a kind. */
export const kindOverridesSchema = z.partialRecord(z.enum(componentKinds), componentOverrideSchema)

const overridesSchema = z
  .strictObject({
    kinds: kindOverridesSchema
      .default({})
      .describe('Overrides for all components of a kind, applied before those of single components'),
    components: z.record(nameSchema, componentOverrideSchema).default({}),
  })
  .prefault({})

const clusterSchema = z.strictObject({
  context: z.string().min(1).optional().describe('Context of the kubeconfig; defaults to the name of the cluster'),
  namespace: dnsLabelSchema.optional().describe('Namespace there, if it has another name'),
  domain: z
    .string()
    .regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, 'expected a domain or an IPv4 address: eu.example.org')
    .optional()
    .describe(
      'Where the other clusters reach the nodes of a chain: as `node.eu.example.org`, a record of external-dns',
    ),
  registry: registrySchema.optional().describe('Registry of this cluster, if it has another one'),
  overrides: overridesSchema.describe('Changes in this cluster, merged after those of the environment'),
})

const replicationSchema = z.strictObject({
  addresses: z
    .array(cidrSchema)
    .min(1)
    .describe('Its addresses in the other clusters, which network policies let through'),
  lag: z.array(z.string().min(1)).min(1).describe('Command that prints in a standby how many seconds old its data is'),
  maxLagSeconds: z.number().positive().default(120).describe('A standby with older data is not ready'),
})

export const failoverSchema = z
  .strictObject({
    everywhere: z.array(nameSchema).default([]).describe('Components that run in every cluster, as chains do'),
    replicated: z
      .record(nameSchema, replicationSchema)
      .optional()
      .describe('Databases that run in every cluster, and follow the active one by their own replication'),
    guard: z
      .boolean()
      .default(true)
      .describe('Replicas with copies start only if the copies do not name another cluster as the active one'),
  })
  .describe('Makes the first cluster the active one, and the others standbys that `windlass failover` starts')

export const environmentSchema = z.strictObject({
  target: targetIn(placeSchema.partial({ context: true })),
  clusters: z
    .record(nameSchema, clusterSchema)
    .refine((clusters) => Object.keys(clusters).length > 1, 'expected at least two clusters')
    .optional()
    .describe(
      'Clusters that the environment spans. A release goes to one after the other, each verified before the next',
    ),
  failover: failoverSchema.optional(),
  tier: tierSchema
    .optional()
    .describe(
      "How strictly the stack is validated; defaults to the environment's name if it is a tier, otherwise to production",
    ),
  registry: registrySchema.optional(),
  images: z
    .record(z.string().min(1), z.string().min(1))
    .default({})
    .describe('Replacements for images, by exact reference or by a prefix and *: a reference, or @sha256:… to add'),
  secrets: z
    .record(secretNameSchema, secretSourceSchema)
    .default({})
    .describe('Sources of secrets in this environment, by name, for every component that has a secret of that name'),
  mesh: meshSchema,
  rules: rulesSchema.optional(),
  quota: quotaSchema.prefault({}),
  preflight: preflightSchema.prefault({}),
  timeouts: timeoutsSchema.optional(),
  overrides: overridesSchema.describe(
    'Changes in this environment, merged into the rest of the file: maps by key, other values replaced, null removes a key',
  ),
})

export type StackTarget = z.infer<typeof targetSchema>
export type Environment = z.infer<typeof environmentSchema>
export type Tier = z.infer<typeof tierSchema>

/** The tier of an environment: as written, else given by its name, else the strictest. */
export function tierOf(environment: string, written: Tier | undefined): Tier {
  const named = tierSchema.safeParse(environment)
  return written ?? (named.success ? named.data : 'production')
}

import { z } from 'zod'
import { componentSchema } from './component.ts'
import { externalChainSchema } from './components/external-chain.ts'
import { nameSchema } from './components/name.ts'
import { localPodSchema } from './components/settings/pod.ts'
import {
  failoverSchema,
  meshSchema,
  preflightSchema,
  quotaSchema,
  rulesSchema,
  targetSchema,
  tierSchema,
  timeoutsSchema,
} from './environment.ts'
import { buildsSchema } from './registry.ts'
import type { CheckedWorkload } from './resolved-checks.ts'

/** The nodes of each chain in the other clusters of an environment, and how to reach those of a cluster. */
const elsewhereSchema = z.record(
  nameSchema,
  z.array(z.strictObject({ cluster: nameSchema, nodes: z.int(), peer: z.string().optional() })),
)

export const updateOrderSchema = z
  .enum(['needs', 'phases'])
  .describe(
    'With `phases`, the running stateless services of a phase are updated together, whatever they need; `needs`',
  )

/**
 * A description resolved for one of its environments: overrides merged, defaults applied, disabled components omitted,
 * file paths absolute. Plain JSON, so that it can be stored with a release and `set` can start from it.
 */
export const stackSchema = z.strictObject({
  name: nameSchema,
  environment: nameSchema,
  /** The cluster of an environment that spans several. */
  cluster: nameSchema.optional(),
  /** Where other clusters reach this one. */
  domain: z.string().optional(),
  elsewhere: elsewhereSchema.optional(),
  /** `active` is the cluster that runs all components; the others are standbys. */
  failover: failoverSchema.extend({ active: nameSchema }).optional(),
  target: targetSchema,
  tier: tierSchema.default('production'),
  mesh: meshSchema,
  rules: rulesSchema.optional(),
  /** Rules that the file does not set, and that the former release had with another default. */
  keptRules: rulesSchema.optional(),
  quota: quotaSchema.prefault({}),
  preflight: preflightSchema,
  timeouts: timeoutsSchema.optional(),
  updateOrder: updateOrderSchema.optional(),
  /** By how much `up --free-ports` has moved the ports of the components. */
  portOffset: z.int().optional(),
  /** By component: the settings of `pod` that the file sets. In a cluster, only custom chains have them. */
  localPods: z.record(nameSchema, localPodSchema).optional(),
  /** Settings that the file leaves to their defaults, which running clients keep. It is never stored. */
  unwritten: z.array(z.array(z.string())).optional(),
  /** The images that are still to be built or found. It is never stored. */
  builds: buildsSchema.optional(),
  /** By job: the outputs that the components of this release have. */
  outputs: z.record(nameSchema, z.record(z.string(), z.string())).optional(),
  /** The chains with `client: external`, which are not among the components. */
  externalChains: z.record(nameSchema, externalChainSchema).optional(),
  components: z.record(nameSchema, componentSchema),
  /** Only the summary for a watcher has these, in place of the components. */
  checkedWorkloads: z.custom<readonly CheckedWorkload[]>().optional(),
})

export type Stack = z.infer<typeof stackSchema>
export type LocalPods = NonNullable<Stack['localPods']>
export type Elsewhere = z.infer<typeof elsewhereSchema>

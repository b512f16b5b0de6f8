import type { FollowerSpec } from '@windlass/interfaces/follower-spec'
import type { CustomChain, ExternalNode, GateSpec, ReferenceAddress } from '@windlass/interfaces/gate-spec'
import { backupPlaces } from '@windlass/target/drill'
import { type Canary, phases, type Rendered } from '@windlass/target/resource'
import { z } from 'zod'

const chainGateSchema = z.strictObject({
  kind: z.literal('chain'),
  source: z.literal('ethereum').exactOptional(),
  custom: z.custom<CustomChain>().exactOptional(),
  reference: z.custom<ReferenceAddress | readonly ReferenceAddress[]>().optional(),
  external: z.custom<readonly ExternalNode[]>().exactOptional(),
  publicKeys: z.array(z.string()).optional(),
  rpcPort: z.string(),
  beaconPort: z.string().exactOptional(),
  metricsPort: z.string(),
  outsidePeers: z.array(z.string()).optional(),
  minPeers: z.int().min(0),
  maxLagBlocks: z.int().min(0),
  quorum: z.int().min(0),
  blockTimeSeconds: z.number().positive(),
  observeBlocks: z.int().min(0),
  upgradeHeights: z.array(z.int()),
})

export const gateSpecSchema: z.ZodType<GateSpec> = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('replicas-ready') }),
  z.strictObject({ kind: z.literal('endpoint-answers'), port: z.string(), path: z.string() }),
  chainGateSchema,
  z.strictObject({
    kind: z.literal('validator-duties'),
    chain: z.string(),
    nodes: z.int(),
    beaconNodes: z.array(z.custom<ReferenceAddress>()).optional(),
    publicKeys: z.array(z.string()),
    waitMs: z.number(),
  }),
  z.strictObject({ kind: z.literal('job-outputs'), names: z.array(z.string()) }),
  z.strictObject({ kind: z.literal('detector-scores'), port: z.string(), minTransactions: z.int().min(0) }),
])

const resourceSchema = z.strictObject({
  id: z.string(),
  component: z.string(),
  phase: z.enum(phases),
  needs: z.array(z.string()),
  digest: z.string(),
  body: z.unknown(),
  stays: z.literal(true).exactOptional(),
  isSlow: z.literal(true).exactOptional(),
  isGuest: z.literal(true).exactOptional(),
  passesSignal: z.literal(true).exactOptional(),
  backupMethod: z.enum(backupPlaces).exactOptional(),
})

const workloadSchema = z.strictObject({
  component: z.string(),
  resource: z.string(),
  replicas: z.int().min(0),
  maxReplicas: z.int().min(0).optional(),
  rolling: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('together') }),
    z.strictObject({ kind: z.literal('in-turn') }),
    z.strictObject({ kind: z.literal('one-at-a-time'), quorum: z.int().min(0) }),
    z.strictObject({ kind: z.literal('once'), withinMs: z.number().positive() }),
  ]),
  turnoverMs: z.number().positive().exactOptional(),
  gates: z.array(gateSpecSchema),
  trial: z.custom<Canary>().exactOptional(),
  follows: z.custom<FollowerSpec>().optional(),
})

/** A {@link Rendered} as stored in the history. */
export const renderedSchema: z.ZodType<Rendered> = z.strictObject({
  resources: z.array(resourceSchema),
  workloads: z.array(workloadSchema),
})

import { z } from 'zod'
import { type Operation, operationFields, operationSchema, type Plan } from './plan.ts'

/** Operations that only actions have. They never enter the record of a release, which older commands must read. */
const actionOperationSchema = z.discriminatedUnion('kind', [
  /** Stops one replica and starts it again as it is. */
  z.strictObject({
    kind: z.literal('restart-replica'),
    ...operationFields,
    ordinal: z.int(),
    name: z.string(),
    /** Number of other replicas that must be ready meanwhile. */
    quorum: z.int(),
    /** Work that an Ethereum node does on its data before it starts: `resync` or `prune`, with arguments. */
    task: z.strictObject({ id: z.string(), words: z.array(z.string()) }).optional(),
  }),
])

export const anyOperationSchema = z.union([operationSchema, actionOperationSchema])

type ActionOperation = z.infer<typeof actionOperationSchema>
export type AnyOperation = Operation | ActionOperation
export type AnyOperationOf<Kind extends AnyOperation['kind']> = Extract<AnyOperation, { kind: Kind }>

/** What `runPlan` runs: the plan of a release, or of an action. */
export interface RunnablePlan extends Pick<Plan, 'rendered' | 'warnings'> {
  readonly operations: readonly AnyOperation[]
}

import { z } from 'zod'
import { annotationsSchema, labelsSchema, nameSchema } from '../name.ts'

const kindSchema = z.string().regex(/^[A-Z][A-Za-z0-9]*$/, 'expected a kind of Kubernetes object: Service')

const metadataSchema = z
  .strictObject({ labels: labelsSchema.default({}), annotations: annotationsSchema.default({}) })
  .meta({ id: 'metadata', description: 'Labels and annotations that are added to an object' })

const patchSchema = z
  .strictObject({
    kind: kindSchema.describe('Kind of the object to change'),
    name: z.string().optional().describe('Name of the object; defaults to every object of the kind in this component'),
    merge: z
      .record(z.string(), z.unknown())
      .describe('Fields to set; null removes one. Containers, volumes, variables and ports are merged by their key'),
  })
  .meta({ id: 'patch', description: 'A change to a rendered Kubernetes object' })

/** Changes to the Kubernetes objects that a component is rendered to. */
const objectSettingsFields = {
  metadata: z
    .record(z.union([z.literal('all'), kindSchema]), metadataSchema)
    .default({})
    .describe('Labels and annotations for its Kubernetes objects, by kind, or for `all` of them'),
  patches: z.array(patchSchema).default([]).describe('Changes to any other field of its Kubernetes objects'),
}

export type Patch = z.infer<typeof patchSchema>
export type ObjectSettings = {
  readonly [K in keyof typeof objectSettingsFields]: z.infer<(typeof objectSettingsFields)[K]>
}

/** Stages of a release, in execution order. */
export const phases = ['infrastructure', 'core', 'application', 'support', 'edge'] as const

const phaseSchema = z
  .enum(phases)
  .meta({ id: 'phase', description: 'Stage of a release; each is ready before the next starts' })

type Phase = z.infer<typeof phaseSchema>

/** Fields of every component: its place in a release, and changes to its rendered Kubernetes objects. */
export function placementFields(defaultPhase: Phase) {
  return {
    enabled: z.boolean().default(true).describe('false omits the component from this environment'),
    formerName: nameSchema
      .optional()
      .describe('After a rename: its first name, under which it keeps its data, outputs and backups'),
    phase: phaseSchema.default(defaultPhase),
    needs: z.array(z.string()).default([]).describe('Components that must be ready before this one starts'),
    ...objectSettingsFields,
  }
}

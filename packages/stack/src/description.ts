import { z } from 'zod'
import { ciSchema } from './ci.ts'
import { componentSchema } from './component.ts'
import { externalChainSchema } from './components/external-chain.ts'
import { nameSchema } from './components/name.ts'
import { environmentSchema } from './environment.ts'
import { updateOrderSchema } from './stack.ts'

/** The environment of a file that lists none, and the default if none is requested. */
export const defaultEnvironment = 'local'

/** The schema of a stack file. */
export const descriptionSchema = z
  .strictObject({
    name: nameSchema.describe('Name of the stack'),
    components: z.record(nameSchema, z.union([componentSchema, externalChainSchema])).describe('Components by name'),
    updateOrder: updateOrderSchema.optional(),
    environments: z
      .record(nameSchema, environmentSchema)
      .default({ [defaultEnvironment]: environmentSchema.parse({ target: 'local' }) })
      .describe('Environments by name, selected with --env; defaults to a single local one'),
    ci: ciSchema.optional(),
  })
  .describe('A blockchain system and the services around it')

/** Type of the `stack` that a TypeScript file exports: `export const stack = { … } satisfies StackDescription`. */
export type StackDescription = z.input<typeof descriptionSchema>

import { z } from 'zod'
import { objectNameSchema, secretKeySchema } from '../name.ts'

const literalRefused = 'expected the source of the secret, not its value'

/** The source of a secret's value. The target resolves it at run time; it is never stored with a release. */
export const secretSourceSchema = z
  .discriminatedUnion(
    'from',
    [
      z.strictObject({
        from: z.literal('env'),
        variable: z.string().describe('Variable of the deploying shell that contains the value'),
      }),
      z.strictObject({
        from: z.literal('file'),
        path: z.string().describe('File that contains the value, relative to the stack file'),
      }),
      z.strictObject({
        from: z.literal('existing'),
        name: objectNameSchema.describe('Existing Secret in the namespace'),
        key: secretKeySchema,
      }),
      z.strictObject({
        from: z.literal('external'),
        store: objectNameSchema.describe('ClusterSecretStore of the External Secrets Operator'),
        key: z.string().describe('Name of the entry in the store'),
        property: z
          .string()
          .min(1)
          .optional()
          .describe('Field of the entry; if omitted, Vault and others return the whole entry as JSON'),
        version: z.string().min(1).optional().describe('Version of the entry; defaults to the latest'),
      }),
      z.strictObject({
        from: z.literal('literal'),
        value: z.string().describe('A test value that protects nothing'),
        test: z.literal(true, { error: `${literalRefused}, unless it is marked \`test: true\`` }),
      }),
    ],
    { error: (issue) => (typeof issue.input === 'object' ? undefined : literalRefused) },
  )
  .meta({ id: 'secret', description: 'Source of the value: from env, file, existing or external' })

export type SecretSource = z.infer<typeof secretSourceSchema>

/** One of several secrets that a source stands for: a file of its directory, or a key of its Secret. */
export function keyedSource(source: SecretSource, key: string): SecretSource {
  if (source.from === 'existing') return { ...source, key }
  if (source.from === 'file') return { ...source, path: `${source.path}/${key}` }
  return source.from === 'external' ? { ...source, key: `${source.key}/${key}` } : source
}

import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { passesSignal } from '@windlass/target/client-scripts'
import type { BackupPlace } from '@windlass/target/drill'
import { hasKindName } from '@windlass/target/resource-id'
import { z } from 'zod'

const resourceSchema = z.looseObject({ id: z.string(), body: z.unknown(), isGuest: z.boolean().optional() })
const renderedSchema = z.looseObject({ resources: z.array(resourceSchema) })
const preparedUpgradeSchema = z.looseObject({ version: z.literal(1) })

const variablesSchema = z.object({ environment: z.record(z.string(), z.unknown()).optional() })
const processSchema = variablesSchema.extend({ program: z.string(), replicas: z.array(variablesSchema) })

const wordsSchema = z.array(z.string()).optional()
const podSchema = z.object({
  containers: z.array(z.object({ command: wordsSchema, args: wordsSchema })),
  volumes: z.array(z.object({ name: z.string() })).optional(),
})
const cronJobSchema = z.object({
  spec: z.object({ jobTemplate: z.object({ spec: z.object({ template: z.object({ spec: podSchema }) }) }) }),
})

/** Converts the record of a prepared upgrade up to format 11. Any other content stays as it is. */
export async function currentPreparedUpgrade(content: unknown): Promise<unknown> {
  const prepared = preparedUpgradeSchema.safeParse(content).data
  return prepared ? { ...prepared, version: 2, rendered: withResourceFacts(prepared['rendered']) } : content
}

/** Adds the facts that, up to format 11, only the bodies of resources showed. */
export function withResourceFacts(content: unknown): unknown {
  const rendered = renderedSchema.safeParse(content).data
  if (rendered === undefined) return content
  const resources = rendered.resources.map((resource) => {
    const facts = { backupMethod: backupMethodOf(resource), passesSignal: runsClientScript(resource.body) || undefined }
    return { ...resource, ...omitEmpty(facts) }
  })
  return { ...rendered, resources }
}

function runsClientScript(body: unknown): boolean {
  const set = processSchema.safeParse(body).data
  return set !== undefined && passesSignal(set.program, { ...set.environment, ...set.replicas[0]?.environment })
}

function backupMethodOf({ id, body, isGuest }: z.infer<typeof resourceSchema>): BackupPlace | undefined {
  const spec =
    !isGuest && hasKindName(id, 'CronJob') && id.endsWith('-backup')
      ? cronJobSchema.safeParse(body).data?.spec.jobTemplate.spec.template.spec
      : undefined
  if (spec === undefined) return undefined
  const { command = [], args = [] } = spec.containers[0] ?? {}
  if (spec.volumes?.some(({ name }) => name === 'archive'))
    return args[0] === 'node' && args[1] === 'backup' ? 'archive' : undefined
  return command.at(-1)?.endsWith('take-snapshots') ? 'snapshot' : 'copy'
}

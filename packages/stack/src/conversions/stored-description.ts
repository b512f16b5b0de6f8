import { z } from 'zod'
import { checkSummary } from '../check-summary.ts'
import type { CheckedWorkload } from '../resolved-checks.ts'

const storedSchema = z.looseObject({
  name: z.string(),
  components: z.record(z.string(), z.unknown()),
  localPods: z.record(z.string(), z.looseObject({})).optional(),
})

/** Up to format 11, the summary for a watcher had no other field. */
const summarySchema = z.strictObject({ checkedWorkloads: z.custom<readonly CheckedWorkload[]>(Array.isArray) })

/** It stands in until the replacement of the watcher has written the summary again. */
const unknownStack = {
  name: 'unknown',
  environment: 'unknown',
  target: { kubernetes: { context: 'unknown', namespace: 'unknown' } },
}

const strimziSchema = z.looseObject({
  kind: z.literal('broker'),
  form: z.literal('strimzi'),
  formerName: z.string().optional(),
  ports: z.looseObject({ kafka: z.int() }),
})

const onlineForestSchema = z.looseObject({
  kind: z.literal('detector'),
  config: z.looseObject({ onlineForest: z.string() }),
})

/** A database or a custom chain with another `drainSeconds` than the default that was stored where the file had none. */
const drainSchema = z.object({ pod: z.object({ drainSeconds: z.number().refine((seconds) => seconds !== 30) }) })
const savingSchema = z.union([
  drainSchema.extend({ kind: z.literal('database') }),
  drainSchema.extend({ kind: z.literal('chain'), facts: z.looseObject({}) }),
])

/** Converts a description that any version has stored into the present format. */
export function currentDescription(description: unknown): unknown {
  const summary = summarySchema.safeParse(description).data
  if (summary) return checkSummary(unknownStack, summary.checkedWorkloads)
  const stored = storedSchema.safeParse(description).data
  if (stored === undefined) return description ?? undefined
  const components = Object.entries(stored.components).map(([name, component]) => [
    name,
    withoutRemovedSettings(withStrimziAsExternal(component, name, stored.name)),
  ])
  return withWrittenDrainSeconds({ ...stored, components: Object.fromEntries(components) })
}

/** Formats up to 11 did not always list under `localPods` that the file sets `drainSeconds`. */
function withWrittenDrainSeconds(stored: z.infer<typeof storedSchema>): unknown {
  const pods = Object.entries(stored.components).flatMap(([name, component]) => {
    const { pod } = savingSchema.safeParse(component).data ?? {}
    return pod ? [[name, { ...pod, ...stored.localPods?.[name] }]] : []
  })
  return pods.length > 0 ? { ...stored, localPods: { ...stored.localPods, ...Object.fromEntries(pods) } } : stored
}

/** Formats up to 11 stored the `onlineForest` of a detector, which had no effect. */
function withoutRemovedSettings(component: unknown): unknown {
  const detector = onlineForestSchema.safeParse(component).data
  if (detector === undefined) return component
  const { onlineForest: _, ...config } = detector.config
  return { ...detector, config }
}

/** Formats up to 11 stored brokers with `form: strimzi`. They are external, at the address that their clients had. */
function withStrimziAsExternal(component: unknown, name: string, stack: string): unknown {
  const broker = strimziSchema.safeParse(component).data
  if (broker === undefined) return component
  const address = `${stack}-${broker.formerName ?? name}-kafka-bootstrap:${broker.ports.kafka}`
  return { ...broker, form: 'external', bootstrap: [address] }
}

import { z } from 'zod'

const storedSchema = z.looseObject({ name: z.string(), components: z.record(z.string(), z.unknown()) })

const strimziSchema = z.looseObject({
  kind: z.literal('broker'),
  form: z.literal('strimzi'),
  formerName: z.string().optional(),
  ports: z.looseObject({ kafka: z.int() }),
})

/** Migrates the brokers that formats up to 11 stored with `form: strimzi`: they are external, at the address that their clients had. */
export function withStrimziAsExternal(description: unknown): unknown {
  const stored = storedSchema.safeParse(description).data
  if (stored === undefined) return description
  const components = Object.entries(stored.components).map(([name, component]) => {
    const broker = strimziSchema.safeParse(component).data
    if (broker === undefined) return [name, component]
    const address = `${stored.name}-${broker.formerName ?? name}-kafka-bootstrap:${broker.ports.kafka}`
    return [name, { ...broker, form: 'external', bootstrap: [address] }]
  })
  return { ...stored, components: Object.fromEntries(components) }
}

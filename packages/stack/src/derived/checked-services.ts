import { z } from 'zod'
import type { ComponentOf } from '../component.ts'
import type { AdoptedService } from '../resolved-checks.ts'

export type Adopted = ComponentOf<'chart'> | ComponentOf<'manifests'>

const labelsSchema = z.record(z.string(), z.unknown())
const serviceSchema = z.object({
  kind: z.literal('Service'),
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    selector: labelsSchema.nullish(),
    clusterIP: z.string().nullish(),
    ports: z.array(z.object({ name: z.string().optional(), port: z.int() })).min(1),
  }),
})
const workloadSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ template: z.object({ metadata: z.object({ labels: labelsSchema }) }) }),
})

/** Lists the Services that a key of `checks` stands for: the one of that name, or else those of the workload, headless ones last. */
export function servicesNamed({ objects = [] }: Adopted, key: string): readonly AdoptedService[] {
  const services = objects.flatMap((object) => serviceSchema.safeParse(object).data ?? [])
  const workload = objects.flatMap((one) => (one.metadata.name === key && workloadSchema.safeParse(one).data) || [])[0]
  const labels = workload?.spec.template.metadata.labels ?? {}
  const selecting = services
    .filter(({ spec }) => {
      const selector = Object.entries(spec.selector ?? {})
      return selector.length > 0 && selector.every(([label, value]) => labels[label] === value)
    })
    .toSorted((a, b) => Number(a.spec.clusterIP === 'None') - Number(b.spec.clusterIP === 'None'))
  const named = services.filter(({ metadata }) => metadata.name === key)
  return (named.length > 0 ? named : selecting).map(({ metadata, spec }) => ({
    name: metadata.name,
    ports: spec.ports,
  }))
}

/** Keeps the Services that have a port, each with only that one. Without a port, it keeps all. */
export function withPort(
  services: readonly AdoptedService[],
  port: string | number | undefined,
): readonly AdoptedService[] {
  if (port === undefined) return services
  return services
    .map(({ name, ports }) => ({ name, ports: ports.filter((one) => one.name === port || one.port === port) }))
    .filter(({ ports }) => ports.length > 0)
}

/** Says why a check of a chart or of manifests has no Service to go to, if one has none. */
export function whyUncheckable(component: Adopted): string | undefined {
  for (const [key, checks] of Object.entries(component.checks || {})) {
    const services = servicesNamed(component, key)
    if (services.length === 0) {
      const names = (component.objects ?? []).flatMap(({ kind, metadata }) => (kind === 'Service' ? metadata.name : []))
      return `\`checks\` names \`${key}\`, which is neither a Service nor a workload behind one; its Services are: ${names.join(', ') || 'none'}`
    }
    const lost = (checks || []).find(({ port }) => withPort(services, port).length === 0)
    const offered = services.flatMap(({ ports }) => ports.map(({ name, port }) => (name ? `${name} (${port})` : port)))
    if (lost) return `a check of \`${key}\` names the port ${lost.port}, but its Service has ${offered.join(', ')}`
  }
  return undefined
}

import { refusesDuplicateRoute } from '@windlass/target/ingress-route'
import type { Resource } from '@windlass/target/resource'
import { z } from 'zod'
import type { Collision, PlanContext } from '../plan-context.ts'

const pathsSchema = z.object({ paths: z.array(z.object({ path: z.string().default('/') })) })
const ingressSchema = z.object({
  kind: z.literal('Ingress'),
  spec: z.object({ rules: z.array(z.object({ host: z.string().default(''), http: pathsSchema.optional() })) }),
})

/** Finds the dropped Ingresses that have to go before `resource` is applied, because its controller has refused their common paths. */
export function duplicateRoutes(context: PlanContext, resource: Resource): readonly Collision[] {
  if (!refusesDuplicateRoute(context.differences.get(resource.id)?.refused ?? '')) return []
  const dropped = context.observation.resources.filter(
    ({ id }) => !context.rendered.resources.some((one) => one.id === id),
  )
  return dropped.flatMap(({ id, digest }) => {
    const applied = context.versions.get(id)?.find((one) => one.digest === digest)
    const shared = routesOf(applied).filter((route) => routesOf(resource).includes(route))
    const because = `the controller accepts only one Ingress for ${shared.join(', ')}`
    return shared.length > 0 ? { wanted: resource.id, present: id, because, mustEnd: false } : []
  })
}

function routesOf(resource: Resource | undefined): readonly string[] {
  const rules = ingressSchema.safeParse(resource?.body).data?.spec.rules ?? []
  return rules.flatMap(({ host, http }) => http?.paths.map(({ path }) => host + path) ?? [])
}

import { z } from 'zod'

const backendSchema = z.object({ service: z.object({ name: z.string() }).nullish() })
const ingressSchema = z.object({
  kind: z.literal('Ingress'),
  spec: z.object({
    defaultBackend: backendSchema.nullish(),
    rules: z
      .array(z.object({ http: z.object({ paths: z.array(z.object({ backend: backendSchema })) }).nullish() }))
      .nullish(),
  }),
})
const httpRouteSchema = z.object({
  kind: z.literal('HTTPRoute'),
  spec: z.object({ rules: z.array(z.object({ backendRefs: z.array(z.object({ name: z.string() })).nullish() })) }),
})

/** Names the Services among these objects that one of their Ingresses or HTTPRoutes leads to. */
export function routedServicesIn(objects: readonly { kind: string; metadata: { name: string } }[]): readonly string[] {
  const routed = objects.flatMap(backendsOf)
  return objects.flatMap(({ kind, metadata: { name } }) => (kind === 'Service' && routed.includes(name) ? name : []))
}

function backendsOf(object: unknown): readonly (string | undefined)[] {
  const { rules, defaultBackend } = ingressSchema.safeParse(object).data?.spec ?? {}
  const paths = (rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  const references = httpRouteSchema.safeParse(object).data?.spec.rules.flatMap(({ backendRefs }) => backendRefs ?? [])
  return [
    defaultBackend?.service?.name,
    ...paths.map(({ backend }) => backend.service?.name),
    ...(references ?? []).map(({ name }) => name),
  ]
}

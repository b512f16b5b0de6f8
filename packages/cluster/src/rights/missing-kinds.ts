import { providerOf } from '@windlass/target/kind-providers'
import type { MissingKind } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import type { ICustomResourceDefinition } from 'kubernetes-models/apiextensions.k8s.io/v1'
import { z } from 'zod'
import { parseResourceId } from '../api/live/live-object.ts'
import { groupOf, type ServedKinds } from '../api/live/served-kinds.ts'
import { ownGroups } from '../api/live/silent-kinds.ts'

/** The kinds of these resources that neither the cluster nor a CustomResourceDefinition among them defines. */
export async function missingKinds(
  resources: readonly Pick<Resource, 'id' | 'component' | 'body'>[],
  kinds: Pick<ServedKinds, 'find'>,
  signal: AbortSignal,
): Promise<readonly MissingKind[]> {
  const defined = new Set(resources.flatMap(({ id, body }) => definedKinds(parseResourceId(id).kind, body)))
  const missing = new Map<string, MissingKind>()
  for (const { id, component } of resources) {
    const { apiVersion, kind } = parseResourceId(id)
    const key = `${apiVersion}/${kind}`
    if (defined.has(key) || missing.has(key)) continue
    if ((await kinds.find({ apiVersion, kind, signal })) === undefined)
      missing.set(key, { apiVersion, kind, component, provider: providerOf(apiVersion) })
  }
  const unserved = [...missing.keys(), ...defined]
  const hasOperator = resources.some(
    (one) => !unserved.some((key) => one.id.startsWith(`${key}/`)) && mayInstallOperator(one),
  )
  return [...missing.values()].map((one) => (hasOperator && !one.provider ? { ...one, mayArrive: true } : one))
}

const apiClientSchema = z.object({
  spec: z.object({
    template: z.object({
      spec: z.object({ serviceAccountName: z.string(), automountServiceAccountToken: z.literal(true).optional() }),
    }),
  }),
})

/** Whether a resource runs pods with their own access to the API, grants such access, or may order an operator from another one. */
function mayInstallOperator({ id, body }: Pick<Resource, 'id' | 'body'>): boolean {
  const { apiVersion, kind } = parseResourceId(id)
  const isCustom = !ownGroups.has(groupOf(apiVersion)) && providerOf(apiVersion) === undefined
  return isCustom || kind === 'ClusterRoleBinding' || apiClientSchema.safeParse(body).success
}

function definedKinds(kind: string, body: unknown): readonly string[] {
  if (kind !== 'CustomResourceDefinition') return []
  const { group, names, versions = [] } = (body as Partial<ICustomResourceDefinition>).spec ?? {}
  return versions.map(({ name }) => `${group}/${name}/${names?.kind}`)
}

import { isDeepStrictEqual } from 'node:util'
import { isSetValuesId, type Resource, storedValuesAnnotation } from '../resource.ts'
import { objectBody } from '../resource-body.ts'
import { objectName } from '../resource-id.ts'

/* Warnings that a change of Kubernetes objects may lose secrets or volumes, which the steps of a plan do not show. */

/** The part of a stack that says where the objects of each component come from. */
interface ComponentKinds {
  readonly components: Readonly<Record<string, { readonly kind: string }>>
}

const isSecret = ({ id }: Resource) => id.startsWith('v1/Secret/')
const annotationsOf = ({ body }: Resource) => objectBody(body).metadata?.annotations ?? {}

/**
 * Warns when a release overwrites the Secrets of a chart or manifests. The plan would not show this, as it hides their
 * values. `unedited` names the charts whose values are known to be the same as before.
 */
export function replacedSecrets(
  { components }: ComponentKinds,
  applied: readonly Resource[],
  running: readonly Resource[],
  unedited: readonly string[],
): readonly string[] {
  return applied.flatMap((secret) => {
    const before = running.find(({ id }) => id === secret.id)
    if (before === undefined || !isSecret(secret) || isSetValuesId(secret.id)) return []
    const kind = components[secret.component]?.kind
    if (kind !== 'chart' && kind !== 'manifests') return []
    const regenerated = unedited.includes(secret.component) ? regeneratedValues(before, secret) : undefined
    return overwrittenKeys(secret) ?? regenerated ?? []
  })
}

/** Warns about the keys of `stringData`, for which the API server reports no conflict. */
function overwrittenKeys({ id, body }: Resource): string | undefined {
  const written = Object.keys(objectBody(body).stringData ?? {})
  if (written.length === 0) return undefined
  return `${objectName(id)} gets ${written.join(', ')} from its \`stringData\`, which overwrites a value that was set by hand.`
}

function regeneratedValues(before: Resource, secret: Resource): string | undefined {
  const valuesOf = (one: Resource) => [objectBody(one.body).data, annotationsOf(one)[storedValuesAnnotation]]
  if (isDeepStrictEqual(valuesOf(before), valuesOf(secret))) return undefined
  return `The values of ${objectName(secret.id)} change, although those of its chart do not. If the chart makes one from the time, set it in the values.`
}

/** Whether an object is a custom resource with storage. Its operator owns the volumes, and may delete them with it. */
export function ownsVolumes(resource: Pick<Resource, 'id' | 'body'>): boolean {
  return isCustomResource(resource) && mayOwnVolumes(resource)
}

function isCustomResource({ id }: Pick<Resource, 'id'>): boolean {
  const [group = ''] = id.split('/')
  return group.includes('.') && !group.endsWith('.k8s.io')
}

/** Guesses from the names of its fields whether an object has volumes that end with it. */
function mayOwnVolumes({ body }: Pick<Resource, 'body'>): boolean {
  const spec = JSON.stringify(objectBody(body).spec ?? {})
  return /"(\w*storage\w*|\w*volumeClaim\w*|persistence|volume)":/i.test(spec) && !spec.includes('"deleteClaim":false')
}

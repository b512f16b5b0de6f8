import { CodedError } from '@windlass/errors/coded-error'
import type { Resource } from '@windlass/target/resource'
import type { IJob } from 'kubernetes-models/batch/v1'
import { z } from 'zod'
import type { LiveObject } from '../../api/live/live-object.ts'
import {
  claimOwnerLabel,
  componentAnnotation,
  digestAnnotation,
  type NamespaceScope,
  namespaceAnnotation,
  stackLabel,
} from '../../api/ownership.ts'

const metadataSchema = z.looseObject({
  name: z.string(),
  labels: z.record(z.string(), z.string()).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
})

const objectSchema = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: metadataSchema,
})

/** An object as it is sent to the API server. */
export type WantedObject = z.infer<typeof objectSchema>

const claimsSchema = z.looseObject({
  volumeClaimTemplates: z.array(z.looseObject({ metadata: metadataSchema })).optional(),
})

/** The object of a resource, with its namespace and our labels and annotations. Throws `CLUSTER_RESOURCE_INVALID`. */
export function wantedObject(
  scope: Pick<NamespaceScope, 'namespace' | 'stack'>,
  resource: Resource,
  namespaced: boolean,
): WantedObject {
  const parsed = objectSchema.safeParse(resource.body)
  if (!parsed.success) {
    throw new CodedError('CLUSTER_RESOURCE_INVALID', `${resource.id} is not a Kubernetes object.`, {
      hint: 'Use the environment that the release was rendered for.',
      cause: parsed.error,
    })
  }
  const { metadata, ...object } = parsed.data
  const labels = { ...metadata.labels, [stackLabel]: scope.stack }
  const marks = { [componentAnnotation]: resource.component, [digestAnnotation]: resource.digest }
  const annotations = { ...metadata.annotations, ...marks }
  const placed = namespaced
    ? { ...metadata, namespace: scope.namespace, labels, annotations }
    : { ...metadata, labels, annotations: { ...annotations, [namespaceAnnotation]: scope.namespace } }
  const content = object.kind === 'StatefulSet' && !resource.isGuest ? withClaimOwner(object, metadata.name) : object
  return { ...withoutExpiry(content), metadata: placed } as WantedObject
}

/** The largest value that the API server accepts: 68 years. */
export const longestSeconds = 2 ** 31 - 1

/**
 * A Job that its controller deletes would be found missing, and run again. The field is set instead of left out, since an
 * adopted Job would keep the value that it has.
 */
function withoutExpiry<Wanted extends { readonly [field: string]: unknown }>(object: Wanted): Wanted {
  const spec = object['spec'] as IJob['spec']
  if (object['apiVersion'] !== 'batch/v1' || spec?.ttlSecondsAfterFinished === undefined) return object
  return { ...object, spec: { ...spec, ttlSecondsAfterFinished: longestSeconds } }
}

/** A wanted StatefulSet whose claim templates have our label only if those of the live one do: they cannot change. */
export function withClaimsLike(live: LiveObject | undefined, object: WantedObject): WantedObject {
  if (object.kind !== 'StatefulSet' || live === undefined) return object
  const { volumeClaimTemplates = [] } = claimsSchema.parse((live as { readonly spec?: unknown }).spec ?? {})
  if (volumeClaimTemplates.length === 0) return object
  return withClaimOwner(object, volumeClaimTemplates[0]?.metadata.labels?.[claimOwnerLabel])
}

/** Labels the claims with the name of their StatefulSet: they outlive it and must still be found. */
function withClaimOwner<Wanted extends { readonly [field: string]: unknown }>(
  object: Wanted,
  name: string | undefined,
): Wanted {
  const { volumeClaimTemplates, ...spec } = claimsSchema.parse(object['spec'])
  if (volumeClaimTemplates === undefined) return object
  const owned = volumeClaimTemplates.map(({ metadata: { labels = {}, ...metadata }, ...claim }) => {
    const { [claimOwnerLabel]: _, ...others } = labels
    const wanted = name === undefined ? others : { ...others, [claimOwnerLabel]: name }
    return { ...claim, metadata: Object.keys(wanted).length === 0 ? metadata : { ...metadata, labels: wanted } }
  })
  return { ...object, spec: { ...spec, volumeClaimTemplates: owned } }
}

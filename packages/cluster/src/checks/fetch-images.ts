import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IPod, IPodSpec } from 'kubernetes-models/v1'
import { readObject } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { isPulled, pullError, pullImage } from '../pods/pull-image.ts'

const pullMs = 600_000
const temporaryResources = { limits: { cpu: '100m', memory: '128Mi' } }

/**
 * Lets the machine of each replica of these StatefulSets pull their new image, with a temporary pod that has no volume.
 * Returns a sentence for each replica where that could not be tried. Throws `CLUSTER_IMAGE_NOT_PULLED`.
 */
export async function fetchImages(
  scope: NamespaceScope,
  { resources, workloads }: Rendered,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const untried: string[] = []
  for (const { resource, replicas } of workloads) {
    const set = resources.find(({ id }) => id === resource)?.body as IStatefulSet | undefined
    const spec = set?.spec?.template.spec
    for (let ordinal = 0; spec && ordinal < replicas; ordinal++) {
      const replica = `${set?.metadata?.name}-${ordinal}`
      const why = await fetchImage(scope, { replica, spec }, signal).catch((error: Error) => {
        if (signal.aborted || isCodedError(error, 'CLUSTER_IMAGE_NOT_PULLED')) throw error
        return error.message
      })
      if (why !== undefined) untried.push(`The new image of ${replica} is not checked: ${why}`)
    }
  }
  return untried
}

async function fetchImage(
  scope: NamespaceScope,
  { replica, spec }: { readonly replica: string; readonly spec: IPodSpec },
  signal: AbortSignal,
): Promise<string | undefined> {
  const { connection } = scope
  const path = podsPath(scope)
  const running = await readObject<Live<IPod>>({ connection, path: `${path}/${replica}`, signal })
  const image = spec.containers[0]?.image
  const seen = await pullImage(
    scope,
    { owner: replica, spec, resources: temporaryResources, nodeName: running?.spec?.nodeName, timeoutMs: pullMs },
    signal,
  )
  const error = seen && pullError(seen)
  if (error !== undefined)
    throw new CodedError('CLUSTER_IMAGE_NOT_PULLED', `The machine of ${replica} cannot pull ${image}: ${error}`, {
      hint: 'Correct `upgrade.image` or the pull secret, and deploy again.',
    })
  return seen && isPulled(seen) ? undefined : (seen?.status?.message ?? 'its temporary pod did not start.')
}

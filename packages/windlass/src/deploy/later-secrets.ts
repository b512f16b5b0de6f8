import type { DescribedRelease } from '@windlass/rollout/described-release'
import type { Release } from '@windlass/rollout/release'
import { changesSecretKeys } from '@windlass/rollout/reverted-secrets'
import { digestOf } from '@windlass/target/canonical-json'
import { secretVersionOf } from '@windlass/target/holders-of'
import { secretEntriesOf } from '@windlass/target/object-claims'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind } from '@windlass/target/resource-id'
import { nameOf } from './kept-secrets.ts'

/* A rollback that is repeated with `--keep-secrets` ends as if it had had that flag from the start. */

const keptAnnotation = 'windlass.dev/kept-secrets'

/** What the rollbacks at the end of the history have done to the Secrets of charts and manifests. */
export interface RevertedSecrets {
  /** The Secrets as they were before. */
  readonly later: readonly Resource[]
  /** The ids of the workloads whose pods have started with the reverted values. */
  readonly restarted: readonly string[]
}

/** Finds the Secrets that were reverted by rollbacks to this destination, if nothing else has been released since. Pure. */
export function revertedSecrets(
  releases: readonly Release[],
  destination: number,
  only: readonly string[] | undefined,
): RevertedSecrets {
  const lasting = releases.filter(({ status }) => status !== 'rolled-back')
  const index = lasting.findLastIndex(({ intent }) => intent.kind !== 'rollback' || intent.to !== destination)
  const operations = lasting
    .slice(index + 1)
    .flatMap((one) => one.operations)
    .filter(({ component }) => only?.includes(component) ?? true)
  const reverted = operations.filter(changesSecretKeys).map(({ resource }) => resource)
  return {
    later: lasting[index]?.rendered.resources.filter(({ id }) => reverted.includes(id)) ?? [],
    restarted: operations
      .filter(({ difference }) => difference.some(({ path }) => path.startsWith('spec.template')))
      .map(({ resource }) => resource),
  }
}

/** Replaces the pods that have read the reverted values. Their template is that of the destination already, so it gets a mark. */
export function withReadersRestarted(
  release: DescribedRelease,
  { later, restarted }: RevertedSecrets,
): DescribedRelease {
  const resources = release.rendered.resources.map((resource) => {
    if (!restarted.includes(resource.id) || !isKind(resource.id, 'Deployment', 'StatefulSet', 'DaemonSet'))
      return resource
    const names = secretEntriesOf(resource).map((entry) => entry.split('/')[0])
    const read = later.filter((secret) => names.includes(nameOf(secret)))
    return read.length > 0 ? withMark(resource, digestOf(read.map(secretVersionOf))) : resource
  })
  return { ...release, rendered: { ...release.rendered, resources } }
}

function withMark(resource: Resource, mark: string): Resource {
  const object = objectBody(resource.body)
  const template = object.spec?.template
  const annotations = { ...template?.metadata?.annotations, [keptAnnotation]: mark }
  const spec = { ...object.spec, template: { ...template, metadata: { ...template?.metadata, annotations } } }
  const body = { ...object, spec }
  return { ...resource, body, digest: digestOf(body) }
}

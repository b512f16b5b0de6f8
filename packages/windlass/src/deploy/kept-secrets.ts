import { isDeepStrictEqual } from 'node:util'
import type { DescribedRelease } from '@windlass/rollout/described-release'
import type { Plan } from '@windlass/rollout/plan'
import type { WantedRelease } from '@windlass/rollout/release-context'
import { changesSecretKeys } from '@windlass/rollout/reverted-secrets'
import { digestOf } from '@windlass/target/canonical-json'
import { isOfCompose, isSecretObject, secretNamesOf } from '@windlass/target/object-traits'
import { isSetValuesId, type Resource, storedValuesAnnotation } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { usageError } from '../command.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/* A release holds no values of Secrets, only the unique names under which the cluster stores them. Keeping values replaces those names. */

export interface PresentSecrets {
  /** The resources that are applied now. */
  readonly applied: readonly Resource[]
  readonly storedValues: NonNullable<OpenedTarget['storedValues']>
  readonly signal: AbortSignal
}

export interface RenamedStore {
  readonly from: string
  readonly to: string
}

/** Offers `--keep-secrets` if the plan of a rollback reverts the Secrets of a chart or of manifests. */
export function keepSecretsAdvice({ operations }: Plan): readonly string[] {
  return operations.some(changesSecretKeys)
    ? ['This rollback reverts secrets. With --keep-secrets, keys that still exist keep their present values.']
    : []
}

/**
 * Returns an earlier release in which the Secrets of charts and manifests have the values that run now. Throws `WINDLASS_USAGE`
 * if one cannot be kept.
 */
export async function withAdoptedSecretsKept(
  release: WantedRelease,
  present: PresentSecrets | undefined,
): Promise<DescribedRelease> {
  const { rendered, description, only } = release
  if (rendered.resources.some(({ body, component }) => isOfCompose(body) && (only?.includes(component) ?? true)))
    throw usageError(
      '--keep-secrets cannot tell the secrets of a compose project from its other variables.',
      'Nothing was changed. Deploy the earlier files with the present secrets instead.',
    )
  return present ? withPresentSecrets(release, present) : { rendered, description }
}

/** Returns an earlier release with the present values of its adopted Secrets. Throws `WINDLASS_USAGE` if one cannot be kept. */
export async function withPresentSecrets(
  release: DescribedRelease,
  present: PresentSecrets,
): Promise<DescribedRelease> {
  const renamed: RenamedStore[] = []
  for (const old of adoptedSecrets(release)) {
    const now = present.applied.findLast((one) => one.id === old.id)
    const names = now && now.digest !== old.digest ? await adoptedNames(old, now, present) : undefined
    if (names) renamed.push(names)
  }
  return withStores(release, renamed, present.applied)
}

export function adoptedSecrets({ rendered }: DescribedRelease): readonly Resource[] {
  return rendered.resources.filter(({ id, body }) => isSecretObject(body) && !secretNamesOf(body) && !isSetValuesId(id))
}

export function withStores(
  release: DescribedRelease,
  renamed: readonly RenamedStore[],
  applied: readonly Resource[],
): DescribedRelease {
  const stored = { rendered: release.rendered, description: release.description }
  if (renamed.length === 0) return stored
  const text = renamed.reduce((all, { from, to }) => all.replaceAll(from, to), JSON.stringify(stored))
  const { rendered, description }: DescribedRelease = JSON.parse(text)
  const resources = rendered.resources.map((resource, index) => {
    const digest = digestOf(resource.body)
    if (digest === digestOf(release.rendered.resources[index]?.body)) return resource
    // A workload that differed only in its secrets must not restart.
    const same = applied.find(({ id, body }) => id === resource.id && digestOf(body) === digest)
    return { ...resource, digest: same?.digest ?? digest }
  })
  return { rendered: { ...rendered, resources }, description }
}

/** Keys that were removed from an adopted Secret return, because the earlier pods may need them. */
async function adoptedNames(old: Resource, now: Resource, { storedValues, signal }: PresentSecrets) {
  const earlier = await storedValues.filled(objectBody(old.body), signal)
  const current = await storedValues.filled(objectBody(now.body), signal)
  const from = earlier.metadata?.annotations?.[storedValuesAnnotation]
  const hasSameText = isDeepStrictEqual(earlier.stringData, current.stringData)
  if (hasSameText && isDeepStrictEqual(earlier.data, current.data)) return undefined
  if (!hasSameText || from === undefined || current.data === undefined)
    throw cannotKeep(now, 'its values are not stored apart from the releases')
  return { from, to: await storedValues.nameOf(nameOf(old), { ...earlier.data, ...current.data }, signal) }
}

export function nameOf({ body }: Resource): string {
  return objectBody(body).metadata?.name ?? ''
}

function cannotKeep(secret: Resource, reason: string) {
  return usageError(
    `The Secret ${nameOf(secret)} cannot be kept: ${reason}.`,
    'Nothing was changed. Deploy the earlier files with the present secrets instead.',
  )
}

import { firstListed } from '@windlass/interfaces/wording'
import type { Holder, ResourceDifference } from '@windlass/target/difference'
import { isSettingField, isWindlassMark, objectFields, withLabelMap } from '@windlass/target/object-fields'
import type { Resource, Workload } from '@windlass/target/resource'
import { isKind } from '@windlass/target/resource-id'
import { fieldDifference } from '../field-difference.ts'
import type { FieldChange, Obstacle } from '../plan.ts'
import { changesSinceApplied, type PlanContext, subjectOf } from '../plan-context.ts'

type Refusal = Pick<Obstacle, 'why' | 'hint' | 'consent'>

export interface Adoption {
  readonly context: PlanContext
  readonly resource: Resource
  readonly workload: Workload | undefined
  /** Name of the resource in messages. */
  readonly subject: string
  readonly holder: Exclude<Holder, { readonly kind: 'none' | 'this-release' }>
  readonly difference: ResourceDifference
}

/**
 * Why an existing object that has the name of a resource cannot be adopted; undefined if it can.
 *
 * It must not require recreating the object. An object from the user's own files is adopted if it runs as they describe it.
 * Any other adoption must be requested, since the release changes the object now and removes it one day. Until a release
 * that contains the object has succeeded, it is restored instead of removed.
 */
export function adoptionRefusal(adoption: Adoption): Refusal | undefined {
  const { context, resource, subject, holder, difference } = adoption
  const { way, refused } = difference
  if (holder.kind === 'another-release')
    return {
      why: `${subject} already exists in the release ${holder.name}`,
      hint: isKind(resource.id, 'Namespace')
        ? 'A namespace holds one stack. Add these components to that stack, and deploy each with --component, or use another namespace.'
        : 'Choose another name, or remove it from that release first.',
    }
  if (holder.reconciler !== undefined)
    return {
      why: `${subject} is reconciled by ${holder.reconciler}, which would undo every release`,
      hint: `Remove the objects from ${holder.reconciler} without pruning them, then annotate each with windlass.dev/adopt=true.`,
    }
  const exists = `${subject} already exists, created by ${holder.who}`
  if (way.kind !== 'in-place' || refused !== undefined) {
    const fixed = resource.isGuest && 'fields' in way ? way.fields.join(', ') : undefined
    const reason = way.kind === 'none' ? way.why : (refused ?? fixed)
    return {
      why: `${exists}, and cannot be changed in place as described${reason === undefined ? '' : `: ${reason}`}`,
      hint: resource.isGuest ? userManifestHint(refused) : 'Remove it, or choose another name.',
    }
  }
  if (resource.isGuest) return userManifestRefusal({ ...adoption, holder })
  if (context.owned === 'refuse')
    return {
      why: exists,
      hint: 'Remove it, choose another name, or adopt it with `--force-conflicts`; it is then deleted with the release.',
      consent: 'conflicts',
    }
  context.warnings.push(
    `${exists}, and is adopted by this release; its other fields are kept. If the release fails, it is restored.`,
  )
  return undefined
}

function userManifestHint(refused: string | undefined): string {
  if (!refused?.includes('duplicate entries')) return 'Make the files describe it as it runs.'
  return 'Kubernetes cannot merge a list that has an entry twice. Remove one from the files and from the cluster first.'
}

const shownFields = 3

/** Names the first few paths, and counts the others. */
export function firstOf(paths: readonly string[]): string {
  return firstListed(paths, shownFields)
}

function userManifestRefusal(
  adoption: Adoption & { readonly holder: { readonly kind: 'others' } },
): Refusal | undefined {
  const { context, workload, subject, holder, difference } = adoption
  // Windlass itself keeps finished Jobs.
  const changes = adoptionChanges(difference).filter(({ path }) => path !== objectFields.jobLifetime)
  const differs = `${subject} runs otherwise than its files say (${firstOf(changes.map(({ path }) => path))})`
  const restarts = difference.replicas === 'restart'
  // No release exists yet to which nodes could return one by one.
  if (workload !== undefined && restarts)
    return {
      why: `${differs}, so its nodes would restart without gates`,
      hint: 'Adopt the nodes as they run, and deploy the change afterwards.',
    }
  if (workload !== undefined && holder.isUpdating)
    return {
      why: `${subject} has pods of an older revision`,
      hint: 'Finish that update first: `kubectl get pods -L controller-revision-hash` shows them.',
    }
  if (context.owned !== 'refuse') return undefined
  if (changes.some(({ path }) => path === objectFields.chartLabel))
    return {
      why: `the pods of ${subject} would restart, to get the label that network policies need`,
      hint: 'Adopt them with `rules: { defaultDeny: false }` in the environment, or accept that with `--force-conflicts`.',
      consent: 'conflicts',
    }
  if (difference.undescribed?.length)
    return {
      why: `${subject} runs with settings that its files lack (${firstOf(difference.undescribed)}): its next change would drop them, and no rollback would bring them back`,
      hint: 'Add them to the files, and remove them after the adoption. Or accept that with `--force-conflicts`.',
      consent: 'conflicts',
    }
  if (!restarts && changes.every(({ from }) => from === undefined)) return undefined
  return {
    why: restarts ? `${differs}, so its pods would restart` : differs,
    hint: 'Make the files describe what runs, or apply them as they are with `--force-conflicts`.',
    consent: 'conflicts',
  }
}

/** The fields that an adoption changes, apart from the marks of Windlass. */
export function adoptionChanges({ from, to }: ResourceDifference): FieldChange[] {
  const changes = fieldDifference({ from: withLabelMap(from), to: withLabelMap(to) })
  return changes.filter(({ path }) => !isWindlassMark(path))
}

/** Warns of fields that an adopted object loses with this change although no release has described them. */
export function reviewInheritedFields(context: PlanContext, resource: Resource, difference: ResourceDifference): void {
  if (!resource.isGuest || difference.holder.kind !== 'this-release' || difference.changedBy.length > 0) return
  const described = changesSinceApplied(context, resource).map(({ path }) => path)
  const known = [...described, ...(difference.leftovers ?? [])]
  const isKnown = (path: string) => known.some((other) => path.startsWith(other) || other.startsWith(path))
  const lost = fieldDifference(difference)
    .filter(({ path, from }) => from !== undefined && isSettingField(path) && !isKnown(path))
    .map(({ path }) => path)
  if (described.length === 0 || lost.length === 0) return
  context.warnings.push(
    `${subjectOf(context, resource)} loses settings that its files never had (${firstOf(lost)}), and no rollback brings them back. To keep them, add them to the files.`,
  )
}

/** Number of pods that a plan with these differences restarts. */
export function restartedPods({ differences, observed }: PlanContext): number {
  return [...differences.values()]
    .filter(({ replicas }) => replicas === 'restart')
    .map(({ id, holder }) => (holder.kind === 'others' ? holder.pods : observed.get(id)?.replicas.length) ?? 0)
    .reduce((sum, pods) => sum + pods, 0)
}

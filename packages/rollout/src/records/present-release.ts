import { CodedError } from '@windlass/errors/coded-error'
import type { Component } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { givenNameOf } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { isSetValuesId, type Rendered, type Resource, versionsOf } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind, objectId } from '@windlass/target/resource-id'
import { withPossibleNeeds } from '../plan/release/resource-order.ts'
import { workloadsOf } from '../plan/workloads.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { componentNames, partsOf, resourcesOf } from './component-state.ts'
import {
  appliedRelease,
  currentRelease,
  isUnfinished,
  readLastBegun,
  readRecentReleases,
  unfinishedReleases,
} from './history.ts'
import type { Release } from './release.ts'

/** Reads {@link presentRelease}. Throws `ROLLOUT_RECORD_INVALID` if a recent record is damaged. */
export async function readPresentRelease(
  { target, signal }: TargetAccess,
  named: readonly string[],
): Promise<Release | undefined> {
  const releases = await readRecentReleases({ records: target.records, signal })
  const isSettled = unfinishedReleases(releases).length === 0
  const observation = isSettled ? { resources: [] } : await target.observe({ isQuick: true, signal })
  const present = presentRelease(releases, observation)
  if (present) refuseOpenCanary(releases, observation, partsOf(present, named))
  return present
}

/**
 * Reads the description whose values of `--set` a deploy may reuse. An unfinished deploy counts once it has begun, because its
 * migrations may have run. An unfinished rollback counts only for the charts that it has returned.
 */
export async function readReusedDescription(
  { target, signal }: TargetAccess,
  releases: readonly Release[],
): Promise<Stack | undefined> {
  const begun = await readLastBegun({ records: target.records, signal }, releases)
  if (begun?.intent.kind !== 'rollback' || !isUnfinished(begun)) return begun?.description
  return presentRelease(releases, await target.observe({ isQuick: true, signal }))?.description
}

/**
 * Returns the release that runs, with all that unfinished ones have applied since. A change of single components starts from
 * it. Returns `undefined` unless a release has completed and was not removed. Pure.
 */
export function presentRelease(
  releases: readonly Release[],
  { resources: observed }: Pick<Observation, 'resources'>,
): Release | undefined {
  const base = appliedRelease(releases) ?? currentRelease(releases)
  const later = unfinishedReleases(releases).filter(({ number }) => number > (base?.number ?? 0))
  if (base === undefined || base.description === undefined || later.length === 0) return base
  const isApplied = ({ id, digest }: Resource) => observed.some((one) => one.id === id && one.digest === digest)
  const step = (present: Release, next: Release) => ({ ...present, ...withApplied(present, next, isApplied) })
  return later.toReversed().reduce(step, base)
}

/** Adds to a state what an unfinished release has applied. A component has that release's settings once its pods have them. */
function withApplied(
  present: DescribedRelease,
  next: Release,
  isApplied: (resource: Resource) => boolean,
): DescribedRelease {
  const isKnown = ({ id, digest }: Resource) =>
    present.rendered.resources.some((one) => one.id === id && one.digest === digest)
  const applied = next.rendered.resources.filter((resource) => isApplied(resource) && !isKnown(resource))
  const components: Stack['components'] = { ...present.description?.components }
  const moved: string[] = []
  for (const [name, component] of Object.entries(componentsIn(next.description))) {
    const own = resourcesOf(next, name)
    const workloads = own.filter(({ id }) => next.rendered.workloads.some(({ resource }) => resource === id))
    const deciding = component.objects || workloads.length === 0 ? own : workloads
    if (!deciding.some((resource) => applied.includes(resource))) continue
    const pending = own.filter((resource) => !isApplied(resource))
    const earlier = componentsIn(present.description)[name]
    const keepsSettings = keepsEarlierSettings(next, { applied, pending: pending.filter((one) => !isKnown(one)) }, own)
    components[name] = withAppliedObjects(component, earlier, { pending, keepsSettings })
    if (component.objects === undefined) moved.push(name)
  }
  const isReplaced = (id: string) => applied.some((one) => one.id === id)
  const rendered: Rendered = {
    // The newer of two Jobs or Secrets of a component comes first.
    resources: withPossibleNeeds([...applied, ...present.rendered.resources.filter(({ id }) => !isReplaced(id))]),
    workloads: [
      ...present.rendered.workloads.filter(
        ({ resource, component }) => !isReplaced(resource) && !moved.includes(component),
      ),
      ...next.rendered.workloads.filter(({ resource }) => isReplaced(resource)),
    ],
  }
  return { description: present.description && { ...present.description, components }, rendered }
}

/**
 * Whether a chart or manifests still have their earlier settings. With pods of two versions, the newer one counts, so that reusing
 * its values downgrades nothing: a deploy counts from its first job or workload, and a rollback from its last workload.
 */
function keepsEarlierSettings(
  { intent, rendered }: Release,
  { applied, pending }: Readonly<Record<'applied' | 'pending', readonly Resource[]>>,
  own: readonly Resource[],
): boolean {
  const workloads = workloadsOf(rendered).filter(({ resource }) => own.some(({ id }) => id === resource))
  const among = (resources: readonly Resource[]) =>
    workloads.filter(({ resource }) => resources.some(({ id }) => id === resource))
  // A rollback skips most jobs.
  if (intent.kind === 'rollback') return among(pending).some(({ isJob }) => !isJob)
  const hasRunJob = own.some((one) => isKind(one.id, 'Job') && applied.includes(one))
  return among(pending).length > 0 && among(applied).length === 0 && !hasRunJob
}

/** Describes a chart or manifests of which the `pending` resources were not applied. The values of `--set` are among its settings. */
function withAppliedObjects(
  next: Component,
  earlier: Component | undefined,
  { pending, keepsSettings }: { readonly pending: readonly Resource[]; readonly keepsSettings: boolean },
): Component {
  if ((next.kind !== 'chart' && next.kind !== 'manifests') || next.objects === undefined) return next
  const same = earlier?.kind === next.kind ? earlier : undefined
  const [old = [], wanted] = [same?.objects, next.objects]
  const isPending = (object: unknown) =>
    pending.some((resource) => isMadeFrom(resource, object)) || (keepsSettings && holdsSetValues(object))
  const objects = wanted.flatMap((object) => (isPending(object) ? old.filter(isSameObject(object)) : object))
  if (!keepsSettings || same === undefined) return { ...next, objects }
  return { ...same, objects: [...objects, ...old.filter((object) => !wanted.some(isSameObject(object)))] }
}

function holdsSetValues(object: unknown): boolean {
  const { kind = '', metadata } = objectBody(object)
  return kind === 'Secret' && isSetValuesId(objectId(kind, metadata?.name ?? ''))
}

function isMadeFrom(resource: Resource, object: unknown): boolean {
  const { kind, metadata } = objectBody(object)
  return objectBody(resource.body).kind === kind && givenNameOf(resource) === metadata?.name
}

function isSameObject(object: unknown): (other: unknown) => boolean {
  const { kind, metadata } = objectBody(object)
  return (other) => objectBody(other).kind === kind && objectBody(other).metadata?.name === metadata?.name
}

/** No release can describe a component between two steps of its canary. */
function refuseOpenCanary(
  releases: readonly Release[],
  { resources }: Pick<Observation, 'resources'>,
  named: readonly string[],
): void {
  const open = unfinishedReleases(releases)
    .flatMap(({ rendered }) => rendered.workloads)
    .find(({ component, trial }) => !named.includes(component) && resources.some(({ id }) => id === trial?.resource))
  if (open === undefined) return
  const { component } = open
  throw new CodedError('ROLLOUT_OPEN_CANARY', `An unfinished release has left two versions of ${component} running.`, {
    hint: `First run \`windlass rollback --component ${component}\`, or deploy that component again.`,
    details: { component },
  })
}

/** Returns `base`, with the components in `names` as they are in `other`. */
export function withComponentsOf(other: Rendered, base: Rendered, names: readonly string[]): Rendered {
  const mixed = <T extends { readonly component: string }>(own: readonly T[], others: readonly T[]): T[] => [
    ...own.filter(({ component }) => !names.includes(component)),
    ...others.filter(({ component }) => names.includes(component)),
  ]
  return {
    resources: mixed(base.resources, other.resources),
    workloads: mixed(base.workloads, other.workloads),
  }
}

/** Returns a description with these components as they are in `other`. One that `other` lacks is left out. */
export function withSettingsOf(other: Stack | undefined, description: Stack, names: readonly string[]): Stack {
  const mixed = <Value>(own: Record<string, Value> = {}, others: Record<string, Value> = {}) =>
    Object.fromEntries([
      ...Object.entries(own).filter(([name]) => !names.includes(name)),
      ...Object.entries(others).filter(([name]) => names.includes(name)),
    ])
  const unlessEmpty = <Entries extends object>(entries: Entries) =>
    Object.keys(entries).length > 0 ? entries : undefined
  return {
    ...description,
    components: mixed(description.components, other?.components),
    localPods: unlessEmpty(mixed(description.localPods, other?.localPods)),
    outputs: unlessEmpty(mixed(description.outputs, other?.outputs)),
  }
}

/**
 * Returns the recent history as a change of single components sees it: in the last good release, the other components are as
 * they run now. So the change neither answers for what an unfinished release has done to them, nor undoes that if it fails.
 * Returns `undefined` if there is no such difference. Pure.
 */
export function withPresentOthers(
  releases: readonly Release[],
  observation: Pick<Observation, 'resources'>,
  named: readonly string[],
): Release[] | undefined {
  const present = presentRelease(releases, observation)
  const base = releases.find(({ number }) => number === present?.number)
  if (present === undefined || base === undefined || present === base) return undefined
  const own = componentNames(base, present).filter((name) => named.includes(name))
  const { resources, workloads } = withComponentsOf(base.rendered, present.rendered, named)
  const rendered = { resources: withPossibleNeeds(resources), workloads }
  if (versionsOf(rendered) === versionsOf(base.rendered)) return undefined
  const description = present.description && withSettingsOf(base.description, present.description, own)
  return releases.map((release) => (release === base ? { ...base, description, rendered } : release))
}

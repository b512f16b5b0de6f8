import { jsonIn } from '@windlass/interfaces/json-text'
import { firstListed } from '@windlass/interfaces/wording'
import { componentsIn, type StoredComponent } from '@windlass/stack/stored-stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import type { ProcessSet } from '@windlass/target/process-set'
import { objectBody } from '@windlass/target/resource-body'
import { isProcessSet, objectName, withoutContentHash } from '@windlass/target/resource-id'
import { changedRevisionParts, fieldDifference } from '../plan/field-difference.ts'
import { changesComponent, hasEffect } from '../plan/operation-effect.ts'
import type { FieldChange, Operation } from '../plan/plan.ts'
import { isOwnPolicy } from '../plan/transition/former-policies.ts'
import type { Release } from './release.ts'

const shownChanges = 3
const cutOffStatuses: readonly Release['status'][] = ['running', 'interrupted', 'failed']

/**
 * Says what a release changed, or tried to: `greeter: greeter.js`, `node: image 1.4 → 1.5`, `api, web: added`. Components with
 * the same changes share an entry. Only images and numbers of replicas are shown with their values.
 *
 * `releases` is the history, oldest first. Settings have the names of the stack file as long as it has the release before.
 */
export function releaseChanges(release: Release, releases: readonly Release[]): readonly string[] {
  if (release.intent.kind === 'remove') return []
  const [before, now] = [componentsBefore(release, releases), componentsOf(release)]
  const operations = Map.groupBy(
    release.operations.filter((operation) => !isSideEffect(operation, release)),
    ({ component }) => component,
  )
  // After `down` there is nothing to remove, and the release of a job lacks the components that wait for it.
  const removable = followsRemoval(release, releases) ? [] : [...(before?.keys() ?? [])]
  // The settings of a release that was cut off may never have run.
  const wasCutOff = releases.some(
    ({ number, status }) => number === release.number - 1 && cutOffStatuses.includes(status),
  )
  const described = before && now && !wasCutOff ? [...now.keys(), ...removable] : []
  const names = new Set([...operations.keys(), ...described])
  const changes = [...names].map((name) => {
    const settings = before && now ? { from: before.get(name), to: now.get(name) } : undefined
    const distinct = new Set(componentChanges(settings, operations.get(name) ?? []))
    return { name, text: firstListed([...distinct], shownChanges) }
  })
  return [...Map.groupBy(changes, ({ text }) => text)]
    .filter(([text]) => text !== '')
    .map(([text, alike]) => `${alike.map(({ name }) => name).join(', ')}: ${text}`)
}

/** Whether an operation only follows from a change that is named elsewhere: a policy, a transition, or the end of an old object. */
function isSideEffect(operation: Operation, { rendered }: Release): boolean {
  const { kind, component, resource } = operation
  if (!changesComponent(operation) || 'version' in operation) return true
  if (rendered.workloads.some(({ trial }) => trial?.component === component)) return true
  if (kind === 'remove') return rendered.resources.some((one) => one.component === component)
  return rendered.resources.some((one) => one.id === resource && isOwnPolicy(one))
}

function followsRemoval({ number }: Release, releases: readonly Release[]): boolean {
  return releases.find((one) => one.number === number - 1)?.intent.kind === 'remove'
}

/** Returns the components as they were last deployed before a release. */
function componentsBefore(release: Release, releases: readonly Release[]): ReadonlyMap<string, unknown> | undefined {
  const before = releases.filter(({ number, intent }) => number < release.number && intent.kind !== 'remove')
  // A rollback also undoes the releases that were cut off before the failed one.
  const undoneUpTo = before.findLast(({ status }) => status === 'rolled-back')?.number ?? 0
  const earlier = before.findLast(
    ({ number, status }) => status !== 'rolled-back' && !(cutOffStatuses.includes(status) && number < undoneUpTo),
  )
  const components = componentsOf(earlier)
  const isSecondPart = release.intent.kind === 'deploy' && release.intent.completes !== undefined
  if (!earlier || !components || !isSecondPart || !followsRemoval(earlier, releases)) return components
  return new Map([...(componentsBefore(earlier, releases) ?? []), ...components])
}

/** A release that was recovered from the running state has no description. */
function componentsOf(release: Release | undefined): ReadonlyMap<string, unknown> | undefined {
  const components = componentsIn(comparableDescription(release?.description))
  if (release === undefined || Object.keys(components).length === 0) return undefined
  const described = new Map<string, object>()
  const containers: { readonly name: string }[] = []
  for (const [name, component] of Object.entries(components)) {
    const { containers: ofCompose = [], ...settings } = component
    described.set(name, settings)
    containers.push(...ofCompose)
  }
  // A compose project holds the settings of its services, but users know each service as a component.
  for (const { component, body } of containers.length > 0 ? release.rendered.resources : []) {
    const { replicas } = body as ProcessSet
    const service = containers.find(({ name }) => name === replicas[0]?.compose?.name)
    if (service) described.set(component, { ...described.get(component), ...service, replicas: replicas.length })
  }
  return described
}

function componentChanges(
  settings: { readonly from: unknown; readonly to: unknown } | undefined,
  operations: readonly Operation[],
): readonly string[] {
  if (operations.some((operation) => operation.kind === 'apply' && operation.joins)) return ['adopted']
  if (settings?.to && !settings.from) return ['added']
  if (settings?.from && !settings.to) return ['removed']
  const fields = operations.flatMap(({ difference }) => difference)
  const described = settings ? fieldDifference(settings).filter(({ path }) => !/^objects\b/.test(path)) : []
  const renamed = [...described, ...fields].flatMap((field) => imageChange(field) ?? [])
  const named = [
    ...(renamed.length > 0 ? renamed : fields.flatMap((field) => movedTag(field) ?? [])),
    ...described.filter((field) => imageChange(field) === undefined).map(settingChange),
    ...(settings ? changedObjects(settings) : []),
    ...fields.flatMap((field) => changedFile(field) ?? []),
    ...operations.flatMap((one) => (one.kind === 'apply' && one.hasRun ? [] : one.difference)).flatMap(revisionChanges),
  ]
  return named.length > 0 ? named : operationsInWords(operations)
}

/** Names the changed objects and images of a chart or of manifests. Positions in their list mean nothing to a user. */
function changedObjects({ from, to }: { readonly from: unknown; readonly to: unknown }): readonly string[] {
  const objectsIn = (settings: unknown) => {
    const objects = (settings as Partial<StoredComponent> | undefined)?.objects?.map(objectBody) ?? []
    return new Map(objects.map((object) => [`${object.kind} ${object.metadata?.name}`, object]))
  }
  const [before, now] = [objectsIn(from), objectsIn(to)]
  return [...new Set([...now.keys(), ...before.keys()])].flatMap((name) =>
    fieldDifference({ from: before.get(name), to: now.get(name) }).map((field) => imageChange(field) ?? name),
  )
}

function settingChange({ path, from, to }: FieldChange): string {
  // The position in a list and the line of a text say little without their values.
  return path === 'replicas' && from && to ? `replicas ${from} → ${to}` : path.replace(/(\[\d+\]|: .*)$/, '')
}

function imageChange({ path, from = '', to = '' }: FieldChange): string | undefined {
  if (!/(^|\.)image$/.test(path)) return undefined
  const [old, next] = [jsonIn(from), jsonIn(to)]
  if (typeof old !== 'string' || typeof next !== 'string') return undefined
  // The tag of a built image is a hash of its sources, which says less than the commit.
  if ([old, next].every((image) => image.includes(':src-'))) return 'code'
  const repositoryOf = (image: string) => image.replace(/[:@][^/]*$/, '')
  const isSameRepository = repositoryOf(old) === repositoryOf(next)
  const shown = (image: string) => {
    const version = isSameRepository ? image.slice(repositoryOf(image).length + 1) || 'latest' : image
    return version.replace(/(sha256:[0-9a-f]{12})[0-9a-f]+/, '$1')
  }
  return `image ${shown(old)} → ${shown(next)}`
}

/** The tag of an image that was pulled for a component has its ID, and that of the image which the plain name stands for. */
const pulledTag = /:([0-9a-f]{12})-for-([0-9a-f]{12})-/

/** Names both digests of an image that has changed under the same name. */
function movedTag({ path, from = '', to = '' }: FieldChange): string | undefined {
  const idOf = (value: string, other: string) => {
    if (path.endsWith('.imageId')) return /[0-9a-f]{12}/.exec(value)?.[0]
    return path === 'program' ? (pulledTag.exec(value)?.[1] ?? pulledTag.exec(other)?.[2]) : undefined
  }
  const [old, next] = [idOf(from, to), idOf(to, from)]
  return old && next && `image sha256:${old} → sha256:${next}`
}

/** A file of a program is marked in its path. A mounted file is known by its value, which is a hash and no JSON. */
function changedFile({ path, from, to }: FieldChange): string | undefined {
  if (path.startsWith('file ')) return path.slice('file '.length)
  return /^[0-9a-f]{12}\b/.test(to ?? from ?? '') ? path : undefined
}

function revisionChanges(change: FieldChange): readonly string[] {
  return changedRevisionParts(change).map((name) => {
    if (name.startsWith('program:')) return `another ${name.slice('program:'.length).replaceAll('%2F', '/')}`
    if (name.startsWith('for:')) return 'run again'
    return name.includes('/') ? `secret ${name.slice(0, name.indexOf('/'))}` : name
  })
}

/** Describes a change that neither the settings of the component nor its files explain. */
function operationsInWords(operations: readonly Operation[]): readonly string[] {
  const done = operations.filter((operation) => !(operation.kind === 'apply' && operation.hasRun))
  if (done.length === 0) return []
  if (done.every(({ kind }) => kind === 'remove')) return ['removed']
  if (done.every(({ kind }) => kind === 'replace-replica')) return ['restarted']
  if (done.every((one) => hasEffect(one, 'create'))) return ['created']
  return done.map(({ resource }) => (isProcessSet(resource) ? 'updated' : objectName(withoutContentHash(resource))))
}

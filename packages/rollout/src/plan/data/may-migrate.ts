import { keepsData } from '@windlass/interfaces/keeps-data'
import { componentsIn, type StoredComponent } from '@windlass/stack/stored-stack'
import type { Holder } from '@windlass/target/claim'
import { holdersOf } from '@windlass/target/holders-of'
import { choosesProgram } from '@windlass/target/object-fields'
import { givenNameOf, isJobObject } from '@windlass/target/object-traits'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import type { DescribedRelease } from '../../store/described-release.ts'
import { chainGateOf } from '../chain-gate.ts'
import { fieldDifference } from '../field-difference.ts'
import { isPostHook, looksLikeMigration } from './post-hooks.ts'

/** A migrator is a workload that may convert data when it starts with another program. */
export interface Migrator {
  readonly resource: Resource
  /** `declared` means `migrates: true`. A `store` is a database, or an adopted workload that writes to a volume. */
  readonly kind: 'job' | 'declared' | 'chain' | 'store'
  readonly hasOwnData: boolean
  /** The workload may also migrate the data of these other components. */
  readonly others: readonly string[]
  /** Whether a job counts as a migration only because it has `before`. It might just be a build. */
  readonly isAssumed?: boolean
  /** Whether a post-upgrade hook counts as a migration only because of its name or command. */
  readonly isGuessed?: boolean
}

/** Every released format of a component has these fields in this form, or lacks them. */
type Owner = { readonly [Field in keyof StoredComponent]?: StoredComponent[Field] }

interface Described {
  readonly rendered: Rendered
  readonly components: Readonly<Record<string, Owner>>
  readonly holders: readonly Holder[]
}

/**
 * Says which workloads of a release may migrate data, and whose. The keys are resource ids. This is the only definition, which
 * gates, rollbacks, backups and the safety rules share. Pure.
 */
export function migratorsOf(release: DescribedRelease): ReadonlyMap<string, Migrator> {
  const described = describedBy(release)
  const migrators = release.rendered.resources.flatMap((resource) => asMigrator(resource, described) ?? [])
  return new Map(migrators.map((migrator) => [migrator.resource.id, migrator]))
}

/** Returns the migrators that run another program in `release` than in `good`. A first release migrates nothing. */
export function changedMigrators(release: DescribedRelease, good: DescribedRelease | undefined): readonly Migrator[] {
  if (good === undefined) return []
  return [...migratorsOf(release).values()].filter(({ resource, kind, others }) => {
    const before = good.rendered.resources.find(({ id }) => id === resource.id)
    if (kind === 'job') return before?.digest !== resource.digest
    if (before === undefined) return others.length > 0
    const changes = fieldDifference({ from: before.body, to: resource.body })
    return changes.some(({ path }) => choosesProgram(path, { countsVariables: kind !== 'store' }))
  })
}

/** Whether a release has `migrates: false` for the resource with this id. */
export function deniesMigration(release: DescribedRelease, id: string): boolean {
  const resource = release.rendered.resources.find((one) => one.id === id)
  return resource !== undefined && declarationOf(resource, describedBy(release)) === false
}

/**
 * Lists the post-upgrade hooks that migrate. The new pods may fail until such a hook has run, and no old pod is left to be tested after it.
 */
export function lateMigrationsOf(release: DescribedRelease): readonly Resource[] {
  const described = describedBy(release)
  return release.rendered.resources.filter((resource) => isLateMigration(resource, described))
}

function isLateMigration(resource: Resource, described: Described): boolean {
  return isPostHook(resource) && (declarationOf(resource, described) ?? looksLikeMigration(resource))
}

/**
 * Returns the setting `migrates` for a job of a stored release. The `current` setting applies to a job with the same name and
 * command, unless the stored one is `true`.
 */
export function effectiveDeclaration(
  job: Resource,
  stored: DescribedRelease,
  current: DescribedRelease,
): boolean | undefined {
  const described = describedBy(stored)
  const declared = declarationOf(job, described)
  const owner = ownerOf(job, described)
  const name = Object.keys(described.components).find((one) => described.components[one] === owner) ?? ''
  const now: Owner | undefined = componentsIn(current.description)[name]
  if (declared || now?.migrates === undefined || now.kind !== owner.kind) return declared
  const isSameCommand = owner.kind === 'job' ? commandOf(owner) === commandOf(now) : keepsCommand(job, current.rendered)
  if (!isSameCommand) return declared
  const components = { ...described.components, [name]: { ...owner, migrates: now.migrates } }
  return declarationOf(job, { ...described, components }) ?? declared
}

/** Whether the component of a stored job has the same command in the `current` description. */
export function hasSameCommand(job: Resource, stored: DescribedRelease, current: DescribedRelease): boolean {
  const now: Owner = componentsIn(current.description)[job.component] ?? {}
  return commandOf(ownerOf(job, describedBy(stored))) === commandOf(now)
}

/** Returns an identifier for a job's command. Without an explicit command, it uses the image name without tag or digest. */
function commandOf({ run, pod, image, args = [] }: Owner): string {
  return JSON.stringify([run ?? pod?.command ?? image?.replace(/(:[^/:@]+)?(@\w+:\w+)?$/, ''), args])
}

/** Whether an adopted job, whose command is not in the stack file, has the same one in another release. */
function keepsCommand(job: Resource, { resources }: Rendered): boolean {
  const other = resources.find(({ id }) => id === job.id)
  if (other === undefined) return false
  const changes = fieldDifference({ from: job.body, to: other.body })
  return !changes.some(({ path }) => /\b(command|entrypoint|args|arguments)\b/.test(path))
}

/** Whether a workload declares data of its own, or uses a database, a chain or another component with data. */
export function usesData(release: DescribedRelease, resource: Resource): boolean {
  const described = describedBy(release)
  const { needs = [], talksTo = [], after = [] } = ownerOf(resource, described)
  const named = [...needs, ...talksTo, ...after].flatMap((name) => described.components[name] ?? [])
  return (
    hasData(resource, described) ||
    usedStores(resource, described).length > 0 ||
    named.some((one) => keepsData(one) || Object.keys(one.chains ?? {}).length > 0)
  )
}

function describedBy(release: DescribedRelease): Described {
  const { rendered, description } = release
  return { rendered, components: componentsIn(description), holders: holdersOf(release) }
}

function asMigrator(resource: Resource, described: Described): Migrator | undefined {
  const { rendered, holders } = described
  const workload = rendered.workloads.find((one) => one.resource === resource.id)
  const isJob = isJobWorkload(rendered, resource.id) || isJobObject(resource)
  if (!workload && !isJob && !holders.some((holder) => holder.resource === resource.id)) return undefined
  const declared = declarationOf(resource, described)
  if (declared === false || ownerOf(resource, described).schedule !== undefined) return undefined
  if (chainGateOf(workload)) return { resource, kind: 'chain', hasOwnData: true, others: [] }

  const hasOwnData = isStore(resource, described)
  if (!isJob && !declared) return hasOwnData ? { resource, kind: 'store', hasOwnData, others: [] } : undefined
  const others = usedStores(resource, described)
  if (!isJob) return { resource, kind: 'declared', hasOwnData: hasData(resource, described), others }
  const changesOthers = others.length > 0 && !isSmokeTest(resource, described)
  if (declared || hasOwnData || changesOthers) return { resource, kind: 'job', hasOwnData, others }
  if (isLateMigration(resource, described)) return { resource, kind: 'job', hasOwnData, others, isGuessed: true }
  if (!runsBeforeService(resource, described)) return undefined
  return { resource, kind: 'job', hasOwnData, others, isAssumed: ownerOf(resource, described).kind === 'job' }
}

/** Returns the setting `migrates` of a workload. Adopted files have it for each service or object, by name. */
function declarationOf(resource: Resource, described: Described): boolean | undefined {
  const { migrates } = ownerOf(resource, described)
  if (typeof migrates !== 'object') return migrates
  const settings = [givenNameOf(resource), ...servicesOf(resource, described)].map((part) => migrates[part])
  return settings.includes(false) ? false : settings.find((setting) => setting === true)
}

function servicesOf({ id }: Resource, { holders }: Described): readonly string[] {
  return holders.filter((holder) => holder.resource === id && holder.id.startsWith('compose/')).map(({ name }) => name)
}

/** Finds the component that defines a resource. Compose services and adopted chains have names that the description lacks. */
function ownerOf(resource: Resource, described: Described): Owner {
  const all = Object.values(described.components)
  const services = servicesOf(resource, described)
  return (
    all.find(({ containers }) => containers?.some(({ service }) => services.includes(service))) ??
    described.components[resource.component] ??
    all.find(({ chains = {} }) => Object.hasOwn(chains, resource.component)) ??
    {}
  )
}

function isStore(resource: Resource, described: Described): boolean {
  const { kind } = ownerOf(resource, described)
  const data = described.holders.filter((holder) => holder.resource === resource.id).flatMap((holder) => holder.data)
  if (servicesOf(resource, described).length > 0) return data.some((claim) => claim.kind !== 'directory')
  if (kind === 'manifests' || kind === 'chart') return data.some((claim) => claim.kind === 'volume-claim')
  return kind === 'database' && data.length > 0
}

function hasData(resource: Resource, described: Described): boolean {
  const owner = ownerOf(resource, described)
  // On one machine, a program has a data directory without `storage`.
  return isStore(resource, described) || keepsData(owner) || owner.backup !== undefined
}

/** Returns the other components with data that a workload uses. No client migrates the data of a chain. */
function usedStores(user: Resource, described: Described): readonly string[] {
  const { resources, workloads } = described.rendered
  const { needs = [], talksTo = [], after = [] } = ownerOf(user, described)
  const named = [...needs, ...talksTo, ...after]
  const excluded = workloads
    .filter((workload) => chainGateOf(workload) !== undefined || workload.rolling.kind === 'once')
    .map(({ component }) => component)
  const stores = resources
    .filter(({ id, component }) => user.needs.includes(id) || named.includes(component))
    .filter(({ component }) => component !== user.component && !excluded.includes(component))
    .filter((resource) => hasData(resource, described))
  return [...new Set(stores.map(({ component }) => component))]
}

function isSmokeTest(job: Resource, described: Described): boolean {
  const { after = [] } = ownerOf(job, described)
  return after.some((tested) => described.components[tested]?.kind !== 'database')
}

/** Whether a service waits for this job: through `before` in a stack file, `depends_on` in compose, or a chart's hook. */
function runsBeforeService(job: Resource, described: Described): boolean {
  const { kind, before = [] } = ownerOf(job, described)
  if (kind === 'job') return before.length > 0
  const waiting = described.rendered.resources.filter(({ needs }) => needs.includes(job.id)).map(({ id }) => id)
  const isAdopted = kind === 'compose' || kind === 'chart' || kind === 'manifests'
  return isAdopted && described.holders.some(({ resource, isJob }) => !isJob && waiting.includes(resource))
}

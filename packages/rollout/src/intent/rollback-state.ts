import { nameIn, namesIn } from '@windlass/stack/former-name'
import { withSizesOf } from '@windlass/stack/sizes'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn, knownStack } from '@windlass/stack/stored-stack'
import type { Rendered, Resource } from '@windlass/target/resource'
import { identityOf } from '@windlass/target/resource-id'
import {
  type ComponentChange,
  componentChange,
  componentNames,
  partsOf,
  resourcesOf,
} from '../records/component-state.ts'
import { isBroken } from '../records/failed-checks.ts'
import { withComponentsOf, withSettingsOf } from '../records/present-release.ts'
import type { Release } from '../records/release.ts'
import { hasFailed, type RollbackChoice } from '../records/rollback-destination.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import { type Render, redescribed, relinked } from './redescribe.ts'
import type { WantedRelease } from './release/release-context.ts'
import { returnTo } from './release-intent.ts'
import { ReplicasByHand } from './replicas-by-hand.ts'

/** What a rollback needs from the renderer and from its target. */
export interface RollbackTools {
  readonly render: Render
  /** Whether a description is valid. Earlier settings may not allow the present sizes. */
  isValid(description: Stack): boolean
  /** Gives a resource the secret values that it has in another release. */
  withSecretsOf(other: Resource, resource: Resource): Promise<Resource>
}

/** What a rollback wants to run. */
export interface RollbackState {
  readonly wanted: WantedRelease
  /** Says for each returning component in which sizes and secrets it stays different from the destination. */
  readonly staying: readonly ComponentChange[]
}

/**
 * Returns the programs and settings of `destination`, with the sizes and the secrets that are in force. What a failed or
 * unfinished release has changed is not in force. With `choice.only`, all other components stay as they are.
 */
export async function rollbackState(
  choice: RollbackChoice,
  destination: Release,
  tools: RollbackTools,
): Promise<RollbackState> {
  const exact = returnTo(destination)
  if (destination.description === undefined) return { wanted: exact, staying: [] }
  const only = choice.only && choice.present && { names: choice.only, present: choice.present }
  const names = only ? withBuilds(only.names, only.present, destination) : componentNames(destination)
  const base = only
    ? withSettingsOf(destination.description, knownStack(only.present.description), names)
    : destination.description
  const byHand = new ReplicasByHand(choice)
  const description = names.reduce((stack, name) => {
    const source = inForce({ choice, destination, name }, ({ sizes }) => sizes.length > 0)
    const sized = withKeptSizes(stack, name, source, byHand.ofService(source.name))
    return sized === stack || tools.isValid(sized) ? sized : stack
  }, base)

  const returned = await redescribed(destination, description, tools.render)
  const parts = [...new Set([destination, only?.present ?? []].flat().flatMap((release) => partsOf(release, names)))]
  const mixed = only ? withComponentsOf(returned, await othersOf(only.present, description, tools), parts) : returned
  const withSecrets = await withKeptSecrets({ description, rendered: mixed }, { choice, destination, names }, tools)
  const resources = withSecrets.map((one) => (names.includes(one.component) ? byHand.inManifest(one) : one))
  const known = [only?.present ?? [], choice.releases.toReversed()].flat().flatMap(({ rendered }) => rendered.resources)
  const isExact = mixed === destination.rendered && resources.every((one, index) => one === mixed.resources[index])
  const state = { description, rendered: isExact ? mixed : relinked({ ...mixed, resources }, known) }

  const staying = names.map((name) => componentChange(destination, state, name))
  const wanted = { ...exact, ...state, keptInUndo: byHand.keptInUndo() }
  if (only === undefined) return { wanted, staying }
  const kept = componentNames(destination, state).filter(
    (name) => !names.includes(name) && componentChange(destination, state, name).hasOtherVersion,
  )
  const intent = kept.length > 0 ? { ...exact.intent, kept } : exact.intent
  return { wanted: { ...wanted, intent, only: parts }, staying }
}

/** Adds the jobs that build these components. A service would go on serving the result of the newer build. */
function withBuilds(names: readonly string[], present: DescribedRelease, destination: Release): readonly string[] {
  const builds = Object.entries(componentsIn(present.description)).filter(
    ([job, { before = [], migrates }]) =>
      migrates === false && before.some((name) => names.includes(name)) && componentNames(destination).includes(job),
  )
  return [...new Set([...names, ...builds.map(([job]) => job)])]
}

/** Returns what runs, with all that follows from the new description. A job is not among that, because it must not run again. */
async function othersOf(
  present: DescribedRelease,
  description: Stack | undefined,
  { render }: RollbackTools,
): Promise<Rendered> {
  const jobs = Object.entries(componentsIn(description)).flatMap(([name, { kind, schedule }]) =>
    kind === 'job' && schedule === undefined ? name : [],
  )
  return withComponentsOf(present.rendered, await redescribed(present, description, render), jobs)
}

interface Returning {
  readonly choice: RollbackChoice
  readonly destination: Release
}

/**
 * Finds the release whose sizes or secrets of a component are in force. That is the newest completed one, unless it has failed.
 * One that has only inherited a failure counts if it has changed them itself.
 */
function inForce(
  { choice, destination, name }: Returning & { readonly name: string },
  hasChanged: (change: ComponentChange) => boolean,
): { readonly release: Release; readonly name: string } {
  const completed = choice.releases.filter(
    ({ number, status }) => number >= destination.number && (status === 'deployed' || status === 'applied'),
  )
  const nameAt = ({ description }: Release) => nameIn(namesIn(description), namesIn(destination.description), name)
  const found = completed.findLast((release, index) => {
    const own = nameAt(release)
    if (own === undefined || hasFailed(release)) return false
    return !isBroken(release) || hasChanged(componentChange(completed[index - 1] ?? release, release, own))
  })
  const release = found ?? destination
  return { release, name: nameAt(release) ?? name }
}

function withKeptSizes(
  description: Stack,
  name: string,
  source: ReturnType<typeof inForce>,
  replicas: number | undefined,
): Stack {
  const { components } = description
  const kept = componentsIn(source.release.description)[source.name]
  const sized = withSizesOf(replicas === undefined ? kept : { ...kept, replicas }, components[name])
  return sized === undefined || sized === components[name]
    ? description
    : { ...description, components: { ...components, [name]: sized } }
}

async function withKeptSecrets(
  state: DescribedRelease,
  { choice, destination, names }: Returning & { readonly names: readonly string[] },
  tools: RollbackTools,
): Promise<readonly Resource[]> {
  const { resources } = state.rendered
  if (choice.keepsSecrets === false) return resources
  const kept = new Map<Resource, Resource>()
  for (const name of names) {
    const source =
      choice.keepsSecrets && choice.present
        ? { release: choice.present, name }
        : inForce({ choice, destination, name }, ({ hasOtherSecrets }) => hasOtherSecrets)
    if (source.release === destination) continue
    const others = resourcesOf(source.release, source.name)
    for (const resource of resourcesOf(state, name)) {
      const other = others.find(({ id }) => identityOf(id) === identityOf(resource.id))
      if (other) kept.set(resource, await tools.withSecretsOf(other, resource))
    }
  }
  return resources.map((resource) => kept.get(resource) ?? resource)
}

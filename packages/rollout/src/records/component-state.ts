import { revisionVariable } from '@windlass/interfaces/process-environment'
import { nameIn, namesIn } from '@windlass/stack/former-name'
import { usedOutputs } from '@windlass/stack/job-outputs'
import { nameFrom } from '@windlass/stack/name'
import { type SizeChange, sizeChanges, withSizesOf } from '@windlass/stack/sizes'
import { componentsIn } from '@windlass/stack/stored-stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import { canonicalJson } from '@windlass/target/canonical-json'
import { secretNamesOf } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody, processBody } from '@windlass/target/resource-body'
import { isProcessSet } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../store/described-release.ts'
import type { Release } from './release.ts'

/* A component has a version, which is its program and its settings. Beside that it has sizes, and the values of its secrets. */

/** Lists the names under which a release has the resources of these components: their own, and those of their services, nodes and canaries. */
export function partsOf({ description, rendered }: DescribedRelease, names: readonly string[]): readonly string[] {
  const components = componentsIn(description)
  const inner = names.flatMap((name) => {
    const { containers = [], objects = [], chains = {} } = components[name] ?? {}
    const sets = objects
      .map(objectBody)
      .flatMap(({ kind, metadata }) => (kind === 'StatefulSet' && metadata?.name) || [])
    return [
      ...containers.map(({ service }) => nameFrom(service)),
      ...Object.keys(chains),
      ...sets.flatMap((set) => [set, `${set}-backup`]),
      ...rendered.workloads.flatMap(({ component, trial }) => (component === name && trial?.component) || []),
    ]
  })
  return [...new Set([...names, ...inner.filter((part) => !Object.hasOwn(components, part))])]
}

export function resourcesOf(release: DescribedRelease, name: string): readonly Resource[] {
  const parts = partsOf(release, [name])
  return release.rendered.resources.filter(({ component }) => parts.includes(component))
}

/** Lists the components of these releases, each once. */
export function componentNames(...releases: readonly DescribedRelease[]): readonly string[] {
  return [...new Set(releases.flatMap(({ description }) => Object.keys(componentsIn(description))))]
}

/** Says how a component differs between two releases. */
export interface ComponentChange {
  readonly component: string
  /** Whether its program or its settings differ, or only one of the releases has it. */
  readonly hasOtherVersion: boolean
  readonly sizes: readonly SizeChange[]
  readonly hasOtherSecrets: boolean
}

/** Compares a component, which has this name in `after`. */
export function componentChange(before: DescribedRelease, after: DescribedRelease, name: string): ComponentChange {
  const formerName = nameIn(namesIn(before.description), namesIn(after.description), name) ?? name
  const [old, next] = [stateOf(before, formerName), stateOf(after, name)]
  const sized = { ...old.version, settings: withSizesOf(next.version.settings, old.version.settings) }
  return {
    component: name,
    hasOtherVersion: canonicalJson(sized) !== canonicalJson(next.version),
    sizes: sizeChanges(old.version.settings, next.version.settings),
    hasOtherSecrets: canonicalJson(old.secrets) !== canonicalJson(next.secrets),
  }
}

export function changesAnything({ hasOtherVersion, sizes, hasOtherSecrets }: ComponentChange): boolean {
  return hasOtherVersion || hasOtherSecrets || sizes.length > 0
}

/** Lists the components that the plan of a release was to change, and that it describes otherwise than an earlier one. */
export function changedComponents(earlier: DescribedRelease, release: Release): readonly string[] {
  const planned = release.operations.flatMap(({ kind, component }) => (kind === 'gate' ? [] : component))
  return componentNames(earlier, release).filter(
    (name) =>
      partsOf(release, [name]).some((part) => planned.includes(part)) &&
      changesAnything(componentChange(earlier, release, name)),
  )
}

/** Whether two releases differ in the program or the settings of a component, or in a setting of the whole stack. */
export function differInVersions(before: DescribedRelease, after: DescribedRelease): boolean {
  const settingsOf = ({ description }: DescribedRelease) => canonicalJson({ ...description, components: undefined })
  // The source of a recovered release is unknown.
  if (before.description === undefined || after.description === undefined || settingsOf(before) !== settingsOf(after))
    return true
  return componentNames(before, after).some((name) => componentChange(before, after, name).hasOtherVersion)
}

function stateOf(release: DescribedRelease, name: string) {
  const { target, outputs, localPods } = release.description ?? {}
  const component = componentsIn(release.description)[name]
  const resources = resourcesOf(release, name)
  const sets = resources.filter(({ id }) => isProcessSet(id))
  const parts = sets.flatMap(({ body }) => processBody(body).environment?.[revisionVariable]?.split(' ') ?? [])
  // On one machine, the revision names each secret with its source. In a cluster, a Secret is named after its values.
  const isOfSecret = (part: string) => part.includes('/')
  const version = {
    settings: comparableDescription({ target, component }).component,
    pod: localPods?.[name],
    outputs: component && usedOutputs(component).map((used) => outputs?.[used.job]?.[used.name]),
    code: sets.map(codeOf),
    installed: parts.filter((part) => !isOfSecret(part) && !part.startsWith('for:')),
  }
  const secretIds = resources.filter(({ body }) => secretNamesOf(body)).map(({ id }) => id)
  return { version, secrets: [...parts.filter(isOfSecret), ...secretIds] }
}

/** On one machine, a description names only the place of the code. */
function codeOf({ body }: Resource): unknown {
  const { program, content, container, replicas = [] } = processBody(body)
  const ofCompose = replicas.flatMap(({ compose }) => (compose ? [compose.imageId, compose.content] : []))
  return [container && program, content, ofCompose]
}

/** Lists these components together with all that they need, directly or not. */
export function withNeeded(
  { rendered }: Pick<DescribedRelease, 'rendered'>,
  names: readonly string[],
): ReadonlySet<string> {
  const componentOf = new Map(rendered.resources.map(({ id, component }) => [id, component]))
  const found = new Set(names)
  for (const name of found)
    for (const { needs } of rendered.resources.filter(({ component }) => component === name))
      for (const id of needs) found.add(componentOf.get(id) ?? name)
  return found
}

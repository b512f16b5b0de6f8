import { versionsOf } from '@windlass/target/resource'
import { changedComponents, changesAnything, componentChange, componentNames } from '../records/component-state.ts'
import { isUnfinished } from '../records/history.ts'
import type { Release } from '../records/release.ts'

/** The components that a rollback of the last release returns, and those that it must leave alone. */
export interface RollbackScope {
  readonly only: readonly string[]
  /** An earlier, unfinished release was to change these. */
  readonly spared: readonly { readonly component: string; readonly release: number }[]
}

/**
 * Limits a rollback that names neither a release nor a component. Its destination may lie before an unfinished release of other
 * components, which the undone one has not continued. Returns `undefined` if there is none, so that the whole stack goes back. Pure.
 */
export function rollbackScope(releases: readonly Release[], destination: Release): RollbackScope | undefined {
  const later = releases.filter(({ number, status }) => number > destination.number && status !== 'rolled-back')
  const newest = later.at(-1)
  if (newest === undefined || !later.slice(0, -1).some(isUnfinished)) return undefined
  if ([destination, ...later].some(({ description }) => description === undefined)) return undefined

  const undone = new Set<string>()
  const spared: { component: string; release: number }[] = []
  for (const release of later.toReversed()) {
    const changed = changedComponents(destination, release)
    const isApart = release !== newest && isUnfinished(release) && !changed.some((name) => undone.has(name))
    if (isApart) spared.push(...changed.map((component) => ({ component, release: release.number })))
    else for (const name of changed) undone.add(name)
  }
  const others = spared.filter(({ component }) => !undone.has(component))
  const isSpared = (name: string) => others.some(({ component }) => component === name)
  const only = componentNames(destination, newest).filter(
    (name) => undone.has(name) || (!isSpared(name) && componentChange(destination, newest, name).hasOtherVersion),
  )
  const undoesVersion = only.some((name) => componentChange(destination, newest, name).hasOtherVersion)
  return others.length > 0 && undoesVersion ? { only, spared: others } : undefined
}

/**
 * Lists the components that advice may return to `destination` after a release has failed, or `undefined` for the whole stack. After
 * a rollback, these are only components that it has changed itself, so there may be none. Pure.
 */
export function advisedScope(
  releases: readonly Release[],
  destination: Release,
  failed: Release,
): readonly string[] | undefined {
  if (failed.intent.kind !== 'rollback') return rollbackScope(releases, destination)?.only
  const own = changedComponents(destination, failed)
  const differing = componentNames(destination, failed).filter((name) =>
    changesAnything(componentChange(destination, failed, name)),
  )
  if (differing.length > own.length) return own
  return versionsOf(destination.rendered) === versionsOf(failed.rendered) ? [] : undefined
}

import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Resource } from '@windlass/target/resource'
import { blindText, isBlind, readsNewReleases } from '../findings/subjects/watcher-findings.ts'
import type { ReleasePurpose } from '../plan/plan.ts'
import { expectedRelease } from '../records/history.ts'
import { type Release, watcherIn } from '../records/release.ts'
import { isWatcher } from '../records/with-lock.ts'
import type { ChangeContext } from './change-context.ts'

/* A watcher of an earlier version cannot read the releases that this one writes. */

const startLooks = 120
const lookMs = 250

/**
 * On one machine, restarts an outdated watcher with the program of this version. If that fails, a deploy throws
 * `ROLLOUT_WATCHER_OUTDATED`, and any other change goes on. A cluster needs an image; see `replaceWatcherImage`. The caller holds the lock.
 */
export async function restartOutdatedWatcher(
  held: ChangeContext,
  releases: readonly Release[] = [],
  intent?: ReleasePurpose,
): Promise<void> {
  const running = expectedRelease(releases)
  const name = watcherIn(running?.description)
  const resource = running?.rendered.resources.find(({ component }) => component === name)
  if (!held.target.machine || isWatcher(held) || resource === undefined) return
  if ((await readsNewReleases(held, resource.component)) !== false) return
  const reason = `${resource.component} restarts first, because it runs an earlier version of Windlass`
  held.emit({ type: 'plan-delayed', reason, atMs: held.clock.nowMs() })
  const isDeploy = intent?.kind === 'deploy' || intent?.kind === 'set'
  if (!(await restart(held, resource).catch(mayFail({ signal: held.signal }))) && isDeploy)
    throw outdatedWatcher(resource.component, `See \`windlass logs ${resource.component}\`.`)
}

/** Returns whether the watcher has come back in this version. */
async function restart(held: ChangeContext, resource: Resource): Promise<boolean> {
  const { target, clock, signal } = held
  // Windlass may have been installed in another directory, and an apply records the present one.
  await target.apply({ resource, replicas: 'all', signal })
  await target.restartReplica({ id: resource.id, ordinal: 0, name: `${resource.component}-0`, signal })
  for (let look = 0; look < startLooks; look++) {
    const isCurrent = await readsNewReleases(held, resource.component)
    if (isCurrent !== undefined) return isCurrent
    await clock.sleep({ ms: lookMs, signal })
  }
  return false
}

/** Says after a change that the watcher is blind, if it is. */
export async function warnOfBlindWatcher(held: ChangeContext, releases: readonly Release[] = []): Promise<void> {
  const name = watcherIn(expectedRelease(releases)?.description)
  if (name === undefined || isWatcher(held) || !(await isBlind(held, name).catch(mayFail()))) return
  const reason = `${blindText(name)}. \`windlass deploy\` replaces it.`
  held.emit({ type: 'watcher-blind', reason, atMs: held.clock.nowMs() })
}

/** Writes the running release without running a plan, and does for its watcher what a change does. The caller holds the lock. */
export async function inSightOfWatcher(
  held: ChangeContext,
  release: Release,
  write: () => Promise<void>,
): Promise<void> {
  await restartOutdatedWatcher(held, [release])
  await write()
  await warnOfBlindWatcher(held, [release])
}

export function outdatedWatcher(name: string, hint: string): CodedError {
  const message = `${name} runs an earlier version of Windlass, which could not read a new release, and it cannot be replaced.`
  return new CodedError('ROLLOUT_WATCHER_OUTDATED', message, { hint: `No release was made. ${hint}` })
}

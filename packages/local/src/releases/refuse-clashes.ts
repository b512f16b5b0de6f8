import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { firstListed } from '@windlass/interfaces/wording'
import { hashFile, isInside } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { type BuiltRelease, readBuiltRelease, releasePath } from '../state/release-directories.ts'
import { readSetStatus } from '../state/set-status.ts'
import { holdingReleases } from './file-holders.ts'
import { readBuiltFiles } from './inventory.ts'
import { hasSameContent } from './place-files.ts'
import type { PlannedBuild } from './plan-build.ts'
import { isSqlite, readWrittenEntries } from './written-entries.ts'

/**
 * Throws `LOCAL_DATA_LEFT_BEHIND` if a build cannot be given what its component has written. Before it is built, only its sources are
 * known, so call this again afterwards.
 */
export async function refuseClashes(home: Home, build: PlannedBuild): Promise<void> {
  const { id, content, sources } = build
  const path = releasePath(home, id, content)
  const holders = holdingReleases(home, build)
  // A rollback may have applied this build, and nothing must keep it from starting.
  if (!build.keepsFiles || [build.previous, ...holders].some((release) => release?.path === path)) return
  for (const holder of holders) {
    const entries = [...readWrittenEntries(holder, sources.rule)]
    const written = entries.flatMap(([name, { kind }]) => (kind === 'file' || kind === 'database' ? name : []))
    const databases = entries.flatMap(([name, { kind }]) => (kind === 'database' ? name : []))
    const unshared = written.filter((name) => !isShared(name, build))
    await refuseBuiltNames(build, { holder, next: readBuiltRelease(path), names: unshared })
    refuseTakenNames(build, holder, written)
    if (mayOverlap(home, build)) refuseOpenDatabases(build, holder, databases)
  }
}

function isShared(name: string, { sources: { rule } }: PlannedBuild): boolean {
  return rule.shared.some((path) => isInside(resolve(rule.directory, name), resolve(rule.directory, path)))
}

/** A written file may replace one of the new build only if the earlier build had the same. */
async function refuseBuiltNames(
  { component, sources }: PlannedBuild,
  { holder, next, names }: { holder: BuiltRelease; next: BuiltRelease | undefined; names: readonly string[] },
): Promise<void> {
  const [before, after] = [readBuiltFiles(holder), next && readBuiltFiles(next)]
  const clashes: string[] = []
  for (const name of names) {
    if (after?.hasDirectory(name)) clashes.push(name)
    if (!(after?.has(name) ?? Object.hasOwn(sources.files, name))) continue
    const hash = after ? after.hashOf(name) : sources.files[name]?.hash
    const isSameSource = sources.files[name] && sources.files[name].hash === holder.sources.files[name]?.hash
    if (isSameSource || (hash !== undefined && hash === before?.hashOf(name))) continue
    if (hash !== (await hashFile(join(holder.directory, name)).catch(mayFail({ fallback: hash })))) clashes.push(name)
  }
  const [first] = clashes
  if (first === undefined) return
  const dismissal = Object.hasOwn(sources.files, first) ? '' : `, or add '!${first}' to \`files\` for good`
  throw refusal(
    { component, paths: clashes },
    `${component} has written ${firstListed(clashes)}, which its new build has too, with other content`,
    `To keep what it has written, take that out of the sources or the build, or list it under \`shared\`. To use the build's, delete it in ${holder.directory}${dismissal}.`,
  )
}

/** A path that becomes shared must not meet another file in the user's directory. */
function refuseTakenNames(build: PlannedBuild, holder: BuiltRelease, written: readonly string[]): void {
  const { component, sources } = build
  const taken = written.filter((name) => {
    const other = join(sources.rule.directory, name)
    const isNewlyShared = isShared(name, build) && !holder.sources.rule.shared.includes(name)
    return isNewlyShared && existsSync(other) && !hasSameContent(join(holder.directory, name), other)
  })
  if (taken.length === 0) return
  throw refusal(
    { component, paths: taken },
    `${component} has written ${firstListed(taken)}, which it now shares, but your directory has that too, with other content`,
    `Remove the version that you do not need, from ${sources.rule.directory} or from ${holder.directory}.`,
  )
}

/** Whether the new version may start while a process of the present one runs. */
function mayOverlap(home: Home, { id, set }: PlannedBuild): boolean {
  const running = readSetStatus(home, id)?.replicas.filter(({ process }) => process !== null).length ?? 0
  return running > 0 && (running > 1 || set.replicas.length > 1 || set.sideBySide?.spare !== undefined)
}

/** Only SQLite is known to be safe behind a link, and no database may move while it is open. */
function refuseOpenDatabases(build: PlannedBuild, holder: BuiltRelease, databases: readonly string[]): void {
  const { component } = build
  const open = databases.filter((name) => isShared(name, build) || !isSqlite(join(holder.directory, name)))
  if (open.length === 0) return
  throw refusal(
    { component, paths: open },
    `the database ${firstListed(open)} of ${component} cannot move to the next release while the present one runs`,
    `Run \`windlass stop ${component}\`, deploy, and run \`windlass start ${component}\`. To avoid this in future, list the database under \`shared\` in that deploy.`,
  )
}

function refusal(details: { component: string; paths: readonly string[] }, reason: string, hint: string): CodedError {
  return new CodedError('LOCAL_DATA_LEFT_BEHIND', `Nothing was changed: ${reason}.`, { hint, details })
}

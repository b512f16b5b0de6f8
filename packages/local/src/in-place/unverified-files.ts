import { readFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { firstListed } from '@windlass/interfaces/wording'
import type { Target } from '@windlass/target/target'
import { changesToUndo } from '../code/changes-to-undo.ts'
import { describesProject, isScript } from '../code/file-kinds.ts'
import { type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { readCode } from '../code/read-code.ts'
import { readRunState } from '../code/run-directory.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { mountedScripts, overlaysOf, unheldSettings } from '../compose/mounted-files.ts'
import { mountedVersion } from '../compose/prepare-project.ts'
import { entriesOf, fileAt, hashFile, ifReadable } from '../files/file-facts.ts'
import { type Home, homeAt } from '../files/home.ts'
import { borrowedDependencies, reachedWorkspace } from '../releases/checkout-reach.ts'
import { holdingReleases } from '../releases/file-holders.ts'
import { replacedLinks, sharedOnlyLater } from '../releases/stranded-data.ts'
import { appliedRelease, type DesiredReplica, type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { finishedAtMs } from '../state/finished-jobs.ts'
import type { BuiltRelease } from '../state/release-directories.ts'
import { readSetStatus } from '../state/set-status.ts'
import { readStartRules } from '../state/start-rules.ts'

type Found = Awaited<ReturnType<NonNullable<Target['machine']>['unverifiedFiles']>>

/** Finds the replicas of a home that may see other files than their release has. No gate can notice that. */
export async function unverifiedFiles(
  root: string,
  { rollbackSinceMs }: { readonly rollbackSinceMs?: number | undefined },
): Promise<Found> {
  const home = homeAt(root)
  const found: Found[] = []
  for (const { id, component, replicas } of readDesiredSets(home))
    for (const replica of replicas) {
      const { name, digest, launch } = replica
      const compose = launch.container?.compose
      if (compose?.kind === 'job') found.push(unheldScripts(home, { name, compose }, rollbackSinceMs))
      const status = readSetStatus(home, id)?.replicas.find((one) => one.name === name)
      if (!status?.process || status.startedAtMs === null) continue
      if (compose)
        found.push(
          changedSinceStart(name, compose, status.startedAtMs),
          await unlikeRelease(home, replica, { compose, startedAtMs: status.startedAtMs }),
        )
      const manifest = readManifestAt(manifestPath(home, { component, content: launch.content, digest }))
      if (manifest === undefined || replica.ordinal > 0) continue
      found.push(staleBytecode(component, manifest), leavesRunDirectory(home, replica, manifest))
      if (rollbackSinceMs !== undefined) found.push(await notRolledBack(home, component, manifest))
    }
  for (const set of readDesiredSets(home)) {
    const release = appliedRelease(home, set)
    if (release === undefined) continue
    found.push(borrowedPackages(set.component, release), strandedData(home, set, release))
    const isService = set.applied[0]?.care.restart.policy === 'always'
    if (rollbackSinceMs !== undefined && isService) found.push(insideWorkspace(set.component, release))
    const unshared = rollbackSinceMs === undefined ? [] : sharedOnlyLater(home, release)
    const what = `${set.component} does not see ${firstListed(unshared)}, which only later releases share`
    if (unshared.length > 0)
      found.push([{ what, command: 'windlass deploy', kind: 'kept-files', subject: set.component }])
  }
  return found.flat()
}

function insideWorkspace(component: string, release: BuiltRelease): Found {
  const root = reachedWorkspace(release)
  const isJavaScript = Object.keys(release.sources.files).some((name) => name === 'package.json' || isScript(name))
  if (root === undefined || !isJavaScript) return []
  const what = `${component} may run your present files, because its release directory is inside the workspace ${root}. Check out the earlier code, and deploy that`
  return [{ what, command: 'windlass deploy', kind: 'kept-files', subject: component }]
}

function strandedData(home: Home, set: DesiredSet, release: BuiltRelease): Found {
  const { id, component } = set
  const carried = readStartRules(home)[id]?.leavesFiles ? [] : holdingReleases(home, set)
  return replacedLinks(home, release.path, carried).map(({ path, target }) => ({
    what: `${component} has replaced its link to ${target}, so other releases lack its data until you move ${path} there`,
    command: 'windlass verify',
    kind: 'changed-files',
    subject: component,
  }))
}

/** Node.js also looks for packages above a release directory, where it may find those of the user's project. */
function borrowedPackages(component: string, release: BuiltRelease): Found {
  const borrowed = borrowedDependencies(release)
  if (borrowed.length === 0) return []
  const what = `${component} loads ${firstListed(borrowed)} from outside its release until \`prepare\` installs its packages`
  return [{ what, command: 'windlass deploy', kind: 'changed-files', subject: component }]
}

function changedSinceStart(name: string, compose: ComposeContainer, startedAtMs: number): Found {
  const changed = unheldSettings(compose).filter((path) => (fileAt(path)?.mtimeMs ?? 0) > startedAtMs)
  if (changed.length === 0) return []
  const what = `${firstListed(changed.map((path) => relative(compose.directory, path)))} changed after the start of ${name}`
  return [{ what, command: `windlass restart ${name}`, kind: 'changed-files' }]
}

/** A job does not run for a script that its release does not hold, and a rollback does not hide such a script from it. */
function unheldScripts(
  home: Home,
  { name, compose }: { readonly name: string; readonly compose: ComposeContainer },
  rollbackSinceMs: number | undefined,
): Found {
  const ranAtMs = finishedAtMs(home, name)
  if (ranAtMs === undefined) return []
  const { files = {} } = readManifestAt(manifestPath(home, mountedVersion(name, compose.content))) ?? {}
  const unheld = mountedScripts(compose)
    .map((path) => relative(compose.directory, path))
    .filter((file) => files[file] === undefined)
  if (rollbackSinceMs !== undefined) {
    if (unheld.length === 0 || ranAtMs < rollbackSinceMs) return []
    const what = `${name} has run with ${firstListed(unheld)}, which a rollback does not take back`
    return [{ what, command: `windlass logs ${name}`, kind: 'kept-scripts' }]
  }
  const changed = unheld.filter((file) => (fileAt(join(compose.directory, file))?.mtimeMs ?? 0) > ranAtMs)
  if (changed.length === 0) return []
  return [
    {
      what: `${firstListed(changed)} changed after the last run of ${name}`,
      command: `windlass restart ${name}`,
      kind: 'changed-files',
    },
  ]
}

/**
 * Compares the mounted files with those of the release. One may be missing, because a stored file can be mounted only over one
 * that exists. One may differ, because a restore or an edit came before the container's last start.
 */
async function unlikeRelease(
  home: Home,
  { name, launch }: DesiredReplica,
  {
    compose: { content, directory },
    startedAtMs,
  }: { readonly compose: ComposeContainer; readonly startedAtMs: number },
): Promise<Found> {
  const { files = {} } = readManifestAt(manifestPath(home, mountedVersion(name, content))) ?? {}
  const overlaid = overlaysOf(launch.dataDirectory, content).map(({ original }) => original)
  const missing: string[] = []
  const other: string[] = []
  for (const [file, { hash }] of Object.entries(files)) {
    const path = join(directory, file)
    if (overlaid.includes(path)) continue
    const stats = fileAt(path)
    if (stats === undefined) missing.push(file)
    else if (stats.ctimeMs < startedAtMs && (await hashFile(path).catch(mayFail({ fallback: hash }))) !== hash)
      other.push(file)
  }
  const found: Found[number][] = []
  if (missing.length > 0)
    found.push({
      what: `${name} lacks ${firstListed(missing)} of its release until you put that back`,
      command: `windlass restart ${name}`,
      kind: 'changed-files',
    })
  if (other.length > 0)
    found.push({
      what: `${name} has started with another ${firstListed(other)} than its release has. After a restore, copy yours back from the replaced data and restart it`,
      command: 'windlass plan',
      kind: 'changed-files',
    })
  return found
}

/** Python takes a module from its cache while the source has the size and the second in the header of the cached file (PEP 552). */
function staleBytecode(component: string, { rule, files }: Manifest): Found {
  const stale = Object.keys(files).filter((name) => {
    const path = resolve(rule.directory, name)
    const source = name.endsWith('.py') ? fileAt(path) : undefined
    if (source === undefined) return false
    return entriesOf(join(dirname(path), '__pycache__')).some((entry) => {
      const cached = join(entry.parentPath, entry.name)
      if (!entry.name.startsWith(`${basename(name, '.py')}.`) || (fileAt(cached)?.ctimeMs ?? 0) >= source.ctimeMs)
        return false
      return ifReadable(() => {
        const header = readFileSync(cached)
        return header.readUInt32LE(8) === Math.floor(source.mtimeMs / 1000) && header.readUInt32LE(12) === source.size
      })
    })
  })
  if (stale.length === 0) return []
  const what = `${component} may run an earlier ${firstListed(stale)} until you delete __pycache__`
  return [{ what, command: `windlass restart ${component}`, kind: 'changed-files', subject: component }]
}

/** An argument that is a path is redirected to the stored code, but a path inside a shell command is not. */
function leavesRunDirectory(home: Home, { name, launch }: DesiredReplica, { rule }: Manifest): Found {
  const { directories = {} } = ifReadable(() => readRunState(home, name)) ?? {}
  if (Object.keys(directories).length === 0 || !launch.arguments.some((word) => word.indexOf(rule.directory) > 0))
    return []
  const what = `${name} may run your present files instead of its release, because its command names ${rule.directory}`
  return [{ what, command: `windlass logs ${name}`, kind: 'changed-files' }]
}

async function notRolledBack(home: Home, component: string, manifest: Manifest): Promise<Found> {
  const present = await readCode({ home, rule: manifest.rule, known: manifest, written: new WrittenFiles(home) })
  const undone = await changesToUndo(home, manifest, present)
  const kept = present.changes.filter((change) => !undone.includes(change)).map(({ path }) => path)
  if (manifest.packages !== present.manifest.packages) kept.unshift('the installed packages')
  if (kept.length === 0) return []
  const what = `the rollback of ${component} leaves these as they are now: ${firstListed(kept)}`
  return [
    {
      what,
      command: 'windlass verify',
      kind: kept.every(describesProject) ? 'kept-documents' : 'kept-files',
      subject: component,
    },
  ]
}

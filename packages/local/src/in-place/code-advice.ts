import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { firstListed } from '@windlass/interfaces/wording'
import type { FileChange } from '@windlass/target/observation'
import { appliedVersion } from '../code/applied-version.ts'
import { changesToUndo } from '../code/changes-to-undo.ts'
import { latestVersions, wasReleased } from '../code/code-store.ts'
import { isDatabase, isDocument, isDotenv, isSource } from '../code/file-kinds.ts'
import { keptPlaces } from '../code/kept-files.ts'
import { chosenBy, codeLimits, declaredFiles } from '../code/list-code.ts'
import {
  type CodeChange,
  type CodeVersion,
  codeChanges,
  type Manifest,
  manifestPath,
  readManifestAt,
} from '../code/manifest.ts'
import { readCode, stampOf } from '../code/read-code.ts'
import { readRunState, replicasInRunDirectories } from '../code/run-directory.ts'
import { walkDirectory } from '../code/walk-directory.ts'
import type { WrittenFiles } from '../code/written-files.ts'
import { earlierCode, writtenCopies } from '../conversions/code-copies.ts'
import { fileAt, ifReadable, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { DesiredSet } from '../state/desired-set.ts'
import type { PreparedCode } from './prepare-code.ts'
import { presentWrites } from './present-writes.ts'

/* What a user should know about the code and data of programs, in sentences. */

/** The changed files of a component, and warnings for its plan. */
export interface CodeAdvice {
  readonly changes: readonly FileChange[]
  readonly warnings: readonly string[]
}

/**
 * Returns advice on the code that a deploy has read from disk. `running` is the applied process set, if there is one.
 */
export async function deployAdvice(options: {
  readonly home: Home
  readonly component: string
  readonly prepared: PreparedCode
  readonly running: DesiredSet | undefined
}): Promise<CodeAdvice> {
  const { home, component, prepared, running } = options
  const { present, known, written, content } = prepared
  const { rule, packages } = present.manifest
  const before = running && appliedVersion(running)
  const isChanged = before !== undefined && before.content !== content
  const launch = running?.applied[0]?.launch
  // A built-in program or a container comes back without stored code.
  const hadCode = launch?.content !== undefined || launch?.directory !== undefined
  const isStored =
    known ?? (isChanged && launch && (await earlierCode({ home, content: launch.content, rule, program: launch })))
  const turnedData = known ? filesTurnedData(known, present.manifest, written) : []
  const entries = Array.isArray(rule.follows) ? rule.follows.filter((entry) => !entry.startsWith('!')) : []
  const unmatched = entries.filter((entry) => chosenBy([entry], rule.directory).length === 0)
  const wasReplaced =
    isChanged &&
    known !== undefined &&
    latestVersions(home).some((one) => one.component === component && one.content !== content) &&
    content !== undefined &&
    existsSync(manifestPath(home, { component, content, digest: '' })) &&
    wasReleased(home, content)
  const warnings = [
    wasReplaced && `${component} gets code again that was rolled back or replaced before, because your files have it.`,
    present.isTooLarge &&
      `The directory of ${component} has more than ${codeLimits.files.toLocaleString('en')} files or ${codeLimits.bytes / 2 ** 20} MiB, so only the files that its command names are deployed and rolled back. List its code under \`files\`, or the rest in .gitignore.`,
    unmatched.length > 0 && `No file of ${component} matches ${firstListed(unmatched)} under \`files\`.`,
    isChanged && turnedDataWarning(component, turnedData),
    isChanged && needlessRestartWarning(component, present),
    !isChanged && otherDirectoryWarning(running, rule.directory),
    isChanged &&
      hadCode &&
      !isStored &&
      `The running code of ${component} is not stored, so a rollback cannot bring it back.`,
    isChanged && known && known.packages !== packages && packagesWarning(component, 'a rollback runs the old code'),
  ]
  return {
    changes: isChanged ? fileChanges(present.changes) : [],
    warnings: warnings.filter((one) => typeof one === 'string'),
  }
}

/** Lists the files that were code in a stored version, have changed since, and now count as data. */
function filesTurnedData(stored: Manifest, present: Manifest, written: WrittenFiles): readonly string[] {
  return Object.entries(stored.files).flatMap(([name, { stamp }]) => {
    const path = resolve(present.rule.directory, name)
    const stats = name in present.files ? undefined : fileAt(path)
    return stats !== undefined && stampOf(stats) !== stamp && written.isData(path) ? name : []
  })
}

function turnedDataWarning(component: string, names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined
  return `${component} has data that changed while programs wrote files, and is neither deployed nor rolled back: ${firstListed(names)}. If it is code, name it under \`files\`.`
}

/** Explains the restart of an unchanged program whose working directory changes, as in a deploy from another checkout. */
function otherDirectoryWarning(running: DesiredSet | undefined, directory: string): string | undefined {
  const replica = running?.applied[0]
  if (!running || replica?.care.restart.policy !== 'always' || replica.launch.container) return undefined
  const former = replica.launch.directory
  if (former === undefined || !existsSync(former) || realDirectory(former) === directory) return undefined
  return `${running.component} restarts because its working directory changes from ${former} to ${directory}. To keep it where it is, set \`directory\` to the first path.`
}

/** Folders that hold a part of a program, not a whole one. */
const sourceFolders = /(^|\/)(src|dist|build|bin|lib|out|scripts|target)(\/.*)?$/

/**
 * Suggests the setting `directory` if a program has its own folder and restarts only because files outside the folder
 * changed.
 */
function needlessRestartWarning(component: string, { manifest, changes }: PreparedCode['present']): string | undefined {
  const { directory, command, follows } = manifest.rule
  const script = command
    .map((word) => relative(directory, resolve(directory, word)))
    .find((path) => Object.hasOwn(manifest.files, path))
  const folder = dirname(script ?? '').replace(sourceFolders, '')
  if (follows !== 'directory' || folder === '' || folder.startsWith('.')) return undefined
  const paths = changes.map(({ path }) => path)
  if (paths.length === 0 || paths.some((path) => path.startsWith(`${folder}/`) || isDotenv(path))) return undefined
  return `${component} restarts because ${firstListed(paths)} changed. If all its code and data are in ${folder}, set \`directory: ${folder}\`, and make the paths in \`run\` relative to that.`
}

/** Returns advice on a stored version of the code that replaces the running version, as in a rollback. */
export async function returnAdvice(
  home: Home,
  version: CodeVersion,
  running: DesiredSet | undefined,
): Promise<CodeAdvice> {
  const { component } = version
  const before = running && appliedVersion(running)
  const manifest = readManifestAt(manifestPath(home, version))
  if (manifest === undefined) {
    const isLost = version.content === undefined && before?.content !== undefined
    return {
      changes: [],
      warnings: isLost ? [`The earlier code of ${component} is not stored: it runs its present files.`] : [],
    }
  }
  if (before?.content === version.content) return { changes: [], warnings: [] }
  const from = before && readManifestAt(manifestPath(home, before))
  const written = await presentWrites(home, [from ?? manifest])
  const present = await readCode({ home, rule: manifest.rule, known: manifest, written })
  const doubtful = (await changesToUndo(home, manifest, present))
    .filter(({ path, from, to }) => from && to && !isSource(path))
    .map(({ path }) => path)
  const warnings = [
    doubtful.length > 0 && `${component} gets the earlier ${firstListed(doubtful)} too.`,
    turnedDataWarning(component, filesTurnedData(manifest, present.manifest, written).filter(isDocument)),
    manifest.packages !== present.manifest.packages && packagesWarning(component, 'the earlier code runs'),
  ]
  return {
    changes: from ? fileChanges(codeChanges(from, manifest, (path) => written.isData(path))) : [],
    warnings: warnings.filter((one) => typeof one === 'string'),
  }
}

function packagesWarning(component: string, what: string): string {
  return `The installed packages of ${component} have changed and are not stored: ${what} with the present ones. With \`prepare\`, each release keeps its own.`
}

/** Converts changes of code into the lines of a plan. */
export function fileChanges(changes: readonly CodeChange[]): readonly FileChange[] {
  return changes.map(({ path, from, to }) => {
    // A weak password could be guessed from the hash of its file.
    const shown = (hash: string | undefined) => (hash && isDotenv(path) ? '(hidden)' : hash)
    return { path: `file ${path}`, from: shown(from), to: shown(to) }
  })
}

/** Names the empty files for which a program does not restart, because a user may have meant one as a setting. */
export function markerRemarks(component: string, { changes, markers }: PreparedCode['present']): readonly string[] {
  if (changes.length > 0 || markers.length === 0) return []
  return [
    `Creating or deleting an empty file does not restart ${component}: ${firstListed(markers)}. If it reads one at its start, run \`windlass restart ${component}\`.`,
  ]
}

/** Says which files are not deployed, and names the setting that changes it. */
export function unfollowedRemarks(manifests: ReadonlyMap<string, Manifest>, written: WrittenFiles): readonly string[] {
  const rules = [...manifests.values()].map(({ rule }) => rule).filter(({ follows }) => follows !== 'command')
  const declared = new Set(rules.flatMap((rule) => [...declaredFiles(rule)]))
  const data = written.list().flatMap((path) => {
    const directory = rules.find((rule) => isInside(path, rule.directory))?.directory
    return directory === undefined || declared.has(path) || !existsSync(path) ? [] : [relative(directory, path)]
  })
  if (data.length === 0) return []
  return [`Written by programs, and so not deployed: ${firstListed(data)}. To deploy one, name it under \`files\`.`]
}

/** Says how often notes mention edited sources that do not run. Notes that may concern data are always given. */
export type EditNotes = 'per-replica' | 'once' | 'never'

/** Reports unexpected locations of programs and data. Paths are relative to the directory `from`. */
export function codeNotes(home: Home, from: string, edits: EditNotes = 'per-replica'): readonly string[] {
  const editedSources = new Set<string>()
  const shown = (path: string) => (relative(from, path).startsWith('..') ? path : relative(from, path))
  const running = replicasInRunDirectories(home).flatMap((replica) => {
    const state = ifReadable(() => readRunState(home, replica))
    if (state === undefined) return []
    const place = Object.keys(state.directories).length === 0 ? '' : `, in ${shown(state.root)}`
    // The user may have checked out the code of the release since.
    const differs = (path: string) =>
      [path, join(state.root, path)].some(existsSync) &&
      !ifReadable(() => readFileSync(path).equals(readFileSync(join(state.root, path))))
    const replaced = state.replaced.filter((name) => differs(resolve(state.directory, name)))
    // A mount ends when the file below it is replaced.
    const isUncovered = (path: string) =>
      (fileAt(path)?.birthtimeMs ?? 0) > (fileAt(join(state.root, path))?.birthtimeMs ?? 0)
    const uncovered = Object.keys(state.mounted).filter(isUncovered).filter(differs).map(shown)
    if (uncovered.length > 0)
      return `${replica} runs stored code, but can read ${firstListed(uncovered)} as you have replaced it since. Deploy, or \`windlass restart ${replica}\`.`
    const hasNewDatabase =
      place !== '' &&
      [...walkDirectory(join(state.root, state.directory), 'writes')].some(
        ({ path }) => isDatabase(path) && !existsSync(path.slice(state.root.length)),
      )
    const late = hasNewDatabase ? ` Its new database appears in your folder only after ${replica} stops.` : ''
    if (replaced.every((name) => edits !== 'per-replica' && isSource(name))) {
      for (const name of replaced) editedSources.add(shown(resolve(state.directory, name)))
      return place === '' ? [] : `${replica} runs a copy of your code${place}.${late}`
    }
    return `${replica} runs with the stored code of its release instead of your ${firstListed(replaced)}${place}. What it writes to these files is kept apart; its other data goes to your directory.${late}`
  })
  return [
    ...running,
    ...(edits === 'once' && editedSources.size > 0
      ? [`Your edit to ${firstListed([...editedSources])} is still on disk, but is not deployed.`]
      : []),
    ...keptPlaces(home).map(
      (place) =>
        `${shown(place)} keeps versions of files that would have been lost. Compare them with yours, then delete it.`,
    ),
    ...writtenCopies(home).map(
      (copy) =>
        `A program has written to ${shown(copy)} under an earlier version of Windlass. That data may exist nowhere else: move what you need to its directory.`,
    ),
  ]
}

import { resolve } from 'node:path'
import { digestOf } from '@windlass/target/canonical-json'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { lastVersionOf } from '../code/applied-version.ts'
import { dotenvFiles, isDotenv } from '../code/file-kinds.ts'
import {
  type CodeRule,
  codeDirectory,
  contentOf,
  type Manifest,
  manifestPath,
  readManifestAt,
} from '../code/manifest.ts'
import { isInstalledProgram } from '../code/named-files.ts'
import { type PresentCode, readCode } from '../code/read-code.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { lacksOnlyUnstoredFiles } from '../conversions/code-digests.ts'
import type { Home } from '../files/home.ts'
import { type DesiredSet, readDesiredSet } from '../state/desired-set.ts'
import { runsFromRelease } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { RevisionRecord } from '../state/revision-record.ts'
import type { StartRules } from '../state/start-rules.ts'
import { presentWrites } from './present-writes.ts'

/** The settings from the stack file and the command line that select the code to deploy. */
export interface CodeOptions {
  /** The components that are services. By default, every file in the directory of a service counts as code. */
  readonly services: readonly string[]
  /** The components that may sign. */
  readonly signers?: readonly string[] | undefined
  readonly startRules?: StartRules | undefined
  /** The executables of the Ethereum clients, by component. */
  readonly clients?: Readonly<Record<string, readonly string[]>> | undefined
  /** The components that are custom chains. */
  readonly customChains?: readonly string[] | undefined
  /** Absolute paths that are never code: the stack file and secret files. */
  readonly excluded: readonly string[]
  /** Absolute paths of backup secrets and local backup repositories. They are excluded from release directories too. */
  readonly backupPaths?: readonly string[] | undefined
  /** The `rerunOn` of jobs, by component. */
  readonly rerunOn?: Readonly<Record<string, string[] | undefined>> | undefined
  /** The directory of the stack file, against which a relative `build` path is resolved. */
  readonly directory?: string | undefined
  /** The components whose changed code is deployed; all if omitted. The others keep the code that runs. */
  readonly changing?: readonly string[] | undefined
  /** The compose projects whose files were read, with the hashes of their services. The others keep their images and mounted files. */
  readonly projects?: ReadonlyMap<string, Readonly<Record<string, string>>> | undefined
  /** The paths of the compose files from which `projects` were read. */
  readonly projectFiles?: readonly string[] | undefined
  /** Whether compose containers may lose what they have written to stored copies of mounted files. */
  readonly dropsWrites?: boolean | undefined
  /** Whether this is a dry run. */
  readonly isPlanned?: boolean | undefined
}

/** The code to deploy for one resource. */
export interface PreparedCode {
  readonly content: string | undefined
  /** The files of `content`; omitted if the running code is kept, and the store lacks it. */
  readonly manifest: Manifest | undefined
  /** The files as they are on disk, compared with those that were deployed last. */
  readonly present: PresentCode
  /** The version that was deployed last, if it is stored. */
  readonly known: Manifest | undefined
  readonly written: WrittenFiles
}

/** Returns the applied process set, unless it runs from a release directory. */
export function runningInPlace(home: Home, id: string): DesiredSet | undefined {
  const set = readDesiredSet(home, id)
  return set?.applied.some(({ launch }) => runsFromRelease(launch)) ? undefined : set
}

/** Reads a program's code, without side effects. If the code is unchanged, it keeps its `content` digest and nothing restarts. */
export async function prepareCode(
  home: Home,
  resource: Resource,
  options: CodeOptions & { readonly revisions: RevisionRecord },
): Promise<PreparedCode> {
  const { id, component } = resource
  const set = processSetOf(resource)
  const rule = ruleOf(set, component, options)
  const desired = runningInPlace(home, id)
  const before = lastVersionOf(home, component, desired)
  const known = before && readManifestAt(manifestPath(home, before))
  let written = new WrittenFiles(home)
  let present = await readCode({ home, rule, known, written })
  // The supervisor may not have recorded the last writes yet.
  if (known === undefined || present.changes.length > 0) {
    written = await presentWrites(home, [known ?? present.manifest])
    present = await readCode({ home, rule, known, written, hashed: present.manifest })
  }
  const facts = { present, known, written }
  const isKept = options.changing?.includes(component) === false && desired !== undefined && hasCommand(desired, set)
  if (before && isKept) return { ...facts, content: before.content, manifest: known }
  const isUnchanged =
    known !== undefined && present.changes.length === 0 && known.packages === present.manifest.packages
  const keepsDigest = before && (isUnchanged || (await lacksOnlyUnstoredFiles(home, desired, facts)))
  const content = keepsDigest ? before.content : shownContent(present.manifest, options.revisions)
  return { ...facts, content, manifest: present.manifest }
}

/**
 * Returns the digest of the code that plans and the history show. If the code includes a `.env` file, the digest is
 * keyed, so that it cannot be used to guess the values in the file.
 */
function shownContent(manifest: Manifest, revisions: RevisionRecord): string | undefined {
  const content = contentOf(manifest)
  return content && Object.keys(manifest.files).some(isDotenv) ? digestOf(revisions.fingerprint(content)) : content
}

function ruleOf(set: ProcessSet, component: string, { services, signers, excluded, rerunOn }: CodeOptions): CodeRule {
  const command = [set.program, ...set.arguments]
  const directory = codeDirectory(set.program, set.directory)
  const paths = ['PYTHONPATH', 'NODE_PATH'].flatMap((name) => set.environment[name]?.split(':') ?? [])
  const modules = paths
    .filter((path) => !/site-packages|node_modules/.test(path))
    .map((path) => resolve(directory, path))
  const followsDirectory = services.includes(component) && !isInstalledProgram(command, directory)
  const storesDotenv = followsDirectory && !signers?.includes(component)
  return {
    directory,
    command: storesDotenv ? [...command, ...dotenvFiles] : command,
    follows: set.files ?? (followsDirectory ? 'directory' : 'command'),
    listed: rerunOn?.[component],
    modules: modules.length > 0 ? modules : undefined,
    excluded: [...excluded],
  }
}

function hasCommand({ applied: [first] }: DesiredSet, set: ProcessSet): boolean {
  const { entry, directory, arguments: words = [] } = first?.launch ?? {}
  const isSame = (word: string, index: number) => word === words[index] || word.includes('$(')
  return entry === set.program && directory === set.directory && set.arguments.every(isSame)
}

import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { restrictToOwner } from '@windlass/data/own-files'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { withRoom } from './disk-reserve.ts'

const directories = [
  'desired',
  'status',
  'supervisor',
  'data',
  'volumes',
  'config',
  'programs',
  'secrets',
  'logs',
  'records',
  'lease',
] as const

/**
 * The state directory of one local release, as the path of its root and of each directory in it. All of them are
 * accessible only to their owner (0700).
 *
 * | path | written by | content |
 * |---|---|---|
 * | `desired/<id>.json` | commands | wanted state: one file per process set, named by the percent-encoded resource id |
 * | `desired/applied-<set>.json` | commands | the resource from which that state was made |
 * | `status/<id>.json` | supervisor | observed state of that process set |
 * | `status/<replica>.unready` | supervisor | Caddy must pass over the replica |
 * | `status/<replica>.<digest>.ready` | supervisor | Caddy may use the ports of that version |
 * | `status/port-<n>.starting`, `.moved` | supervisor | Caddy must wait, or use the spare slot |
 * | `supervisor/<n>` | supervisor | claim to be the only supervisor of this directory |
 * | `supervisor/.reserve/` | both | space for records on a full disk |
 * | `data/<component>-<ordinal>/` | processes | data of a replica; kept unless volumes are to be deleted |
 * | `volumes/<id>.json` | commands | all data directories that a process set has ever had |
 * | `config/<component>-<hash>.json` | commands | configuration file of a process |
 * | `volumes/<replica>.finished` | supervisor | the revision of a job that has completed |
 * | `volumes/<replica>.lost` | both | the data that a completed job had set up has vanished |
 * | `volumes/<replica>.paused` | commands | why a replica must not start now |
 * | `volumes/<replica>.stopped` | both | the mark of a stop |
 * | `volumes/<replica>.failed` | supervisor | why the last run of a scheduled job failed |
 * | `volumes/<replica>.held`, `.vote` | supervisor | where it had data, and its highest vote |
 * | `volumes/<replica>.settings` | supervisor | the digests of the settings with which a CometBFT node has started |
 * | `secrets/hidden-values.json` | commands | values that releases know only by a number |
 * | `secrets/boot-check.json` | commands | how the supervisor checks validator keys before each start |
 * | `secrets/spares/`, `secrets/damaged/` | both | second copies of records, and damaged ones that were replaced |
 * | `programs/files/<hash>` | commands | one version of one file of the user's programs |
 * | `programs/manifests/`, `programs/latest.json` | commands | the files of each version of a program, and the latest versions |
 * | `programs/written.json` | supervisor | the user's files that programs write |
 * | `programs/releases/<component>/<hash>/` | commands | the records of one build, whose files are outside the project |
 * | `programs/run/<replica>/` | supervisor | where a replica runs while its own directory holds other code |
 * | `programs/kept/`, `programs/<hash>/` | processes | data that may exist nowhere else; for the second, see `conversions/code-copies.ts` |
 * | `secrets/<name>-<hash>` | commands | value of a secret, 0600 |
 * | `logs/<replica>.log` | relays | output of the current run |
 * | `logs/<replica>.log.<run>.<part>` | supervisor | earlier runs, and earlier parts of a run with much output |
 * | `logs/<log>.times` | supervisor | when the lines of that log file were written |
 * | `logs/supervisor.log` | supervisor | its own log, JSON lines |
 * | `records/<name>.json` | commands | history and journal |
 * | `lease/<n>` | commands | lock of the release |
 */
export type Home = Readonly<Record<'root' | (typeof directories)[number], string>>

/** The paths of the home at `root`; does not access the file system. */
export function homeAt(root: string): Home {
  const absolute = resolve(root)
  const inside = directories.map((name) => [name, join(absolute, name)])
  return { root: absolute, ...Object.fromEntries(inside) }
}

/** Creates every missing directory. */
export function ensureHome(home: Home): void {
  for (const path of Object.values(home)) withRoom(path, () => mkdirSync(path, { recursive: true, mode: 0o700 }))
  // The directory may already have existed, with other permissions.
  restrictToOwner(home.secrets)
  const ignoreFile = ignoreFileOf(home)
  if (ignoreFile === undefined || existsSync(ignoreFile)) return
  try {
    writeFileSync(ignoreFile, '*\n')
  } catch {
    // A full disk must not keep a release from being stopped.
  }
}

/** Keeps secrets and data out of the user's repository. A home with another name may hold files of the user too. */
export function ignoreFileOf({ root }: Home): string | undefined {
  return basename(root) === '.windlass' ? join(root, '.gitignore') : undefined
}

/** Start of the ids of process sets, which distinguishes their documents from other files. */
export const setPrefix = 'processes/'

/** The name that the replicas, data and backups of a process set have. It stays when its component is renamed. */
export function setNameOf(id: string): string {
  return id.slice(setPrefix.length)
}

/** File name of the document about a resource or record; {@link nameOfFile} is the inverse. */
export function fileOfName(name: string): string {
  return `${encodeURIComponent(name)}.json`
}

/**
 * The name of the resource or record in a document's file name; `undefined` for other files, such as unfinished ones.
 */
export function nameOfFile(file: string): string | undefined {
  if (!file.endsWith('.json') || file.startsWith('.')) return undefined
  try {
    return decodeURIComponent(file.slice(0, -'.json'.length))
  } catch {
    return undefined
  }
}

export function supervisorLogOf(home: Home): string {
  return join(home.logs, 'supervisor.log')
}

/** The variable that names the directory a process keeps its data in. */
export const dataDirectoryVariable = variableOfKey('dataDir')

/** Data directory of a replica of a process set, kept across restarts and releases. */
export function dataDirectoryOf(home: Home, id: string, ordinal: number): string {
  return join(home.data, `${setNameOf(id)}-${ordinal}`)
}

/** Returns the path of a home for messages, with `~` for the user's directory. */
export function shortPath(home: Home): string {
  const user = homedir()
  return home.root.startsWith(`${user}/`) ? `~${home.root.slice(user.length)}` : home.root
}

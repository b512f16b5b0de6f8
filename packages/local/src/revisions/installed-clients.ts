import { readlinkSync, realpathSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { isInstalledProgram, isRunner, namedFiles, packageIn } from '../code/named-files.ts'
import { fileAt, hashFile, ifReadable, inRealDirectory, isInside } from '../files/file-facts.ts'
import { findOnPath } from '../files/find-on-path.ts'
import { dataDirectoryOf, type Home } from '../files/home.ts'
import { processesOf } from '../processes/stray-processes.ts'
import { processSetOf } from '../state/render-desired.ts'
import { currentPrograms } from './cosmovisor.ts'
import { likelyBinaryBehind } from './upgrade-program.ts'

interface InstalledClient {
  /** The content is undefined for a client that is not found. */
  readonly content: string | undefined
  /** Whether a replica still runs an earlier file of that path. */
  readonly isReplaced?: boolean
}

/** The clients of each component, by name. */
export type InstalledClients = Readonly<Record<string, Readonly<Record<string, InstalledClient>>>>

/** Reads the clients that a package manager may replace: those from the PATH or the system, of which no release has a copy. */
export async function readInstalledClients(
  programs: Readonly<Record<string, readonly string[]>> = {},
  path = '',
): Promise<InstalledClients> {
  const clients: Record<string, Record<string, InstalledClient>> = {}
  for (const [component, own] of Object.entries(programs))
    for (const program of own.filter(isInstalled)) {
      const file = program.includes('/') ? program : findOnPath(program, path)
      const content = file && fileAt(file) && (await contentOf(realpathSync(file)))
      clients[component] = { ...clients[component], [basename(program)]: { content } }
    }
  return clients
}

function isInstalled(program: string): boolean {
  return !program.includes('/') || (program.startsWith('/') && namedFiles([program], '/nowhere').length === 0)
}

/** Reads the programs of custom chains of which no release has a copy: the one behind a start script, and that of Cosmovisor. */
export async function readChainPrograms(home: Home, chains: readonly Resource[], path = ''): Promise<InstalledClients> {
  const clients: Record<string, Record<string, InstalledClient>> = {}
  for (const resource of chains) {
    const set = processSetOf(resource)
    if (set.container) continue
    const directories = set.replicas.map(({ ordinal }) => dataDirectoryOf(home, resource.id, ordinal))
    const running = directories.flatMap(processesOf).map((pid) => ifReadable(() => readlinkSync(`/proc/${pid}/exe`)))
    const programs = [...startedPrograms(set, set.environment['PATH'] ?? path), ...directories.flatMap(currentPrograms)]
    const own: Record<string, InstalledClient> = {}
    for (const [name, copies] of Map.groupBy(programs, (program) => program.name)) {
      const files = copies.flatMap(({ file }) => (file && fileAt(file) ? realpathSync(file) : []))
      const contents = new Set(await Promise.all(files.map(contentOf)))
      const isReplaced = files.some((file) => running.includes(`${file} (deleted)`))
      own[name] = { content: [...contents].join() || undefined, isReplaced }
    }
    clients[resource.component] = own
  }
  return clients
}

function startedPrograms(
  { program, directory, files = [] }: ProcessSet,
  path: string,
): readonly { readonly name: string; readonly file: string | undefined }[] {
  const name = directory && likelyBinaryBehind({ file: program, directory, path })
  if (!name || isRunner(name)) return []
  const file = name.includes('/') ? resolve(directory, name) : findOnPath(name, path)
  const isCode =
    name === program
      ? !isInstalledProgram([name], directory) || !isInstalled(name)
      : file !== undefined && namedFiles([program], directory).includes(inRealDirectory(file))
  const isListed = files.some((listed) => isInside(resolve(directory, name), resolve(directory, listed)))
  return isCode || (isListed && name.includes('/')) ? [] : [{ name, file }]
}

/** The program of an npm package is a stub that is the same in all versions. */
async function contentOf(file: string): Promise<string> {
  return [await hashFile(file), packageIn(dirname(dirname(file)))['version']].join()
}

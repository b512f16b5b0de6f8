import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { type ContractAbi, contractAbiOf } from './contract-abi.ts'

const outputNames = new Set(['out', 'artifacts'])
/** Enough for `packages/protocol/contracts/out`. */
const deepestProject = 3
/** The page may be started in a directory that holds far more than a project. */
const mostSearchedDirectories = 2_000
const mostFiles = 20_000
const readAtOnce = 20
/** Artifacts with their syntax tree have a few MiB. */
const largestFileMib = 32
/** Readers within this time share one answer. */
const freshMs = 1_000

export interface ProjectContracts {
  readonly contracts: readonly ContractAbi[]
  /** The folders `out` and `artifacts` that were found. */
  readonly folders: readonly string[]
  /** One sentence for each file that could not be read. */
  readonly problems: readonly string[]
}

/** A JSON file that is no artifact has neither a contract nor a problem. */
interface ReadFile {
  readonly version: string
  readonly contract?: ContractAbi
  readonly problem?: string
}

/** The compiled contracts of a project. Each reading sees the latest build, and parses only the files that changed. */
export class ProjectAbis {
  readonly directories: readonly string[]
  #files: ReadonlyMap<string, ReadFile> = new Map()
  #reading: Promise<ProjectContracts> | undefined
  #freshUntilMs = 0

  /** @param directories Where `out` and `artifacts` are looked for, also in their subfolders. */
  constructor(directories: readonly string[]) {
    this.directories = [...new Set(directories.map((directory) => resolve(directory)))]
  }

  read(signal: AbortSignal): Promise<ProjectContracts> {
    if (this.#reading === undefined || performance.now() > this.#freshUntilMs) {
      this.#freshUntilMs = Number.POSITIVE_INFINITY
      this.#reading = this.#readChanged(signal).finally(() => {
        this.#freshUntilMs = performance.now() + freshMs
      })
    }
    return this.#reading
  }

  async #readChanged(signal: AbortSignal): Promise<ProjectContracts> {
    const found = await Promise.all(this.directories.map((directory) => outputFolders(directory, signal)))
    const folders = [...new Set(found.flat())]
    const paths = (await Promise.all(folders.map(jsonFilesIn))).flat()
    const files = new Map<string, ReadFile>()
    for (let first = 0; first < Math.min(paths.length, mostFiles); first += readAtOnce) {
      signal.throwIfAborted()
      const read = paths
        .slice(first, first + readAtOnce)
        .map(async (path) => [path, await readArtifact(path, this.#files.get(path))] as const)
      for (const [path, file] of await Promise.all(read)) files.set(path, file)
    }
    this.#files = files
    const problems = [...files].flatMap(([path, { problem }]) => (problem ? [`${path} ${problem}.`] : []))
    if (paths.length > mostFiles) problems.unshift(`Only ${mostFiles} of ${paths.length} JSON files were read.`)
    return { contracts: [...files.values()].flatMap(({ contract }) => contract ?? []), folders, problems }
  }
}

/** Searches level by level, so that the limit leaves out the deepest directories. */
async function outputFolders(root: string, signal: AbortSignal): Promise<readonly string[]> {
  const folders: string[] = []
  const queue = [{ directory: root, depth: 0 }]
  for (const { directory, depth } of queue) {
    signal.throwIfAborted()
    const entries = await entriesOf(directory)
    // Foundry installs dependencies in `lib`.
    const installed = entries.some(({ name }) => name === 'foundry.toml') ? ['node_modules', 'lib'] : ['node_modules']
    for (const entry of entries) {
      const path = join(directory, entry.name)
      const isOwn = entry.isDirectory() && !entry.name.startsWith('.') && !installed.includes(entry.name)
      if (outputNames.has(entry.name) && !entry.isFile()) folders.push(path)
      else if (isOwn && depth < deepestProject && queue.length < mostSearchedDirectories)
        queue.push({ directory: path, depth: depth + 1 })
    }
  }
  return folders
}

/** `build-info` holds the compiler's whole input and output, often hundreds of MiB, and no ABI that the others lack. */
async function jsonFilesIn(directory: string): Promise<readonly string[]> {
  const found = (await entriesOf(directory)).map(async (entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return ['build-info', 'node_modules'].includes(entry.name) ? [] : jsonFilesIn(path)
    return entry.name.endsWith('.json') && !entry.name.endsWith('.dbg.json') ? [path] : []
  })
  return (await Promise.all(found)).flat()
}

/** A directory may be another user's, or be removed by a build at this moment. */
function entriesOf(directory: string) {
  return readdir(directory, { withFileTypes: true }).catch(mayFail({ fallback: [] }))
}

async function readArtifact(path: string, known: ReadFile | undefined): Promise<ReadFile> {
  try {
    const facts = await stat(path)
    const version = `${facts.ctimeMs} ${facts.size}`
    if (version === known?.version) return known
    if (!facts.isFile()) return { version }
    if (facts.size > largestFileMib * 2 ** 20) return { version, problem: `is larger than ${largestFileMib} MiB` }
    // Foundry names a contract that several compilers built `Token.0.8.28.json`.
    const [name = ''] = basename(path).split('.')
    return { version, ...parsedArtifact(name, await readFile(path, 'utf8')) }
  } catch (error) {
    return { version: '', problem: `cannot be read (${(error as NodeJS.ErrnoException).code})` }
  }
}

function parsedArtifact(name: string, text: string): Omit<ReadFile, 'version'> {
  let json: unknown
  try {
    json = JSON.parse(text.replace(/^\uFEFF/, ''))
  } catch {
    return { problem: 'is not valid JSON' }
  }
  try {
    return { contract: contractAbiOf(name, json) }
  } catch {
    return json instanceof Object && 'abi' in json ? { problem: 'has an `abi` that is not valid' } : {}
  }
}

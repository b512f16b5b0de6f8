import { createHash } from 'node:crypto'
import { mkdirSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { carry, setOwnership } from './carry.ts'
import { copyData, serveData } from './donor.ts'
import { deleteStaged, filesBelow, matcherOf, ownFileTest } from './node-files.ts'
import { measure, reset } from './reset.ts'
import {
  DataProblem,
  type DataResult,
  type DataTask,
  type Fingerprint,
  type NodeDataPlace,
  type NodeFiles,
  type Report,
  type Survey,
} from './task.ts'
import { unpack } from './unpack.ts'

const reportMs = 5_000

/** The program of the data tool: runs a task, prints its progress and its result, and ends the process. */
export async function runDataTool(task: DataTask): Promise<never> {
  let progress = task.kind === 'serve' ? 'serving the data of the donor' : 'starting'
  setInterval(() => writeSync(1, `${progress}\n`), reportMs)
  const result = await runDataTask(task, (line) => {
    progress = line
  })
  writeSync(1, `${JSON.stringify(result)}\n`)
  process.exit(0)
}

/** Runs a task. A failure is part of the result. */
export async function runDataTask(task: DataTask, report: Report): Promise<DataResult> {
  try {
    return await perform(task, report)
  } catch (error) {
    const hint = error instanceof DataProblem ? error.hint : 'Check the source, the free space and the permissions.'
    return { problem: { message: (error as Error).message, hint } }
  }
}

async function perform(task: DataTask, report: Report): Promise<DataResult> {
  switch (task.kind) {
    case 'carry':
      return carry(task)
    case 'serve':
      return serveData(task)
    case 'read-ownership':
      return {
        ownerships: task.directories.map((path) => statSync(path)).map(({ mode, uid, gid }) => ({ mode, uid, gid })),
      }
    case 'unpack':
      return { sha256: await unpack(task, report), survey: survey({ directory: task.to }, task.files) }
    case 'copy':
      await copyData(task, report)
      return { survey: survey({ directory: task.to }, task.files) }
    case 'survey':
      return { survey: survey(task, task.files) }
    case 'fingerprint':
      return { fingerprint: fingerprint(task.directories) }
    case 'measure':
      return measure(task)
    case 'write':
      mkdirSync(dirname(join(task.directory, task.name)), { recursive: true })
      writeFileSync(join(task.directory, task.name), task.text, { flush: true })
      return {}
    case 'reset':
      reset(task)
      return {}
    case 'set-ownership':
      setOwnership(task.directory, task.ownership)
      return {}
    case 'delete':
      deleteStaged(task.directory)
      return {}
  }
}

/** Databases write these logs and statistics even while their writes are blocked. Not all of `*.log` is such: LevelDB keeps data there. */
const isDiagnostic = matcherOf(['diagnostic.data', 'mongod.log', 'pg_stat_tmp', 'postgresql-*.log', 'LOG'])

/** Summarises the names, sizes and modification times of all files, without reading any. */
function fingerprint(directories: readonly string[]): Fingerprint {
  const hash = createHash('sha256')
  let newest = { path: '', mtimeMs: 0 }
  let oldestMs = Date.now()
  for (const directory of directories)
    for (const { path, stats } of filesBelow(directory)) {
      if (stats.isDirectory() || isDiagnostic(path)) continue
      hash.update(`${path}\0${stats.ino} ${stats.size} ${stats.mtimeMs}\0`)
      oldestMs = Math.min(oldestMs, stats.mtimeMs, stats.birthtimeMs || stats.mtimeMs)
      if (stats.mtimeMs > newest.mtimeMs) newest = { path, mtimeMs: stats.mtimeMs }
    }
  return { digest: hash.digest('hex'), newest, oldestMs }
}

/** This reaches `.gaia/data/wasm`. Deeper directories are the inner parts of a database. */
const mostDepth = 3
/** With more files at its top, the directory is itself a database, and their names are of no use. */
const mostLooseFiles = 30
/** Directories that are named after a height or a hash differ between any two nodes. */
const generatedName = /^(\d+|(0x)?[\da-f]{8,})$/i

/** Lists the directories in which a node has chain data. The node may run meanwhile. */
function survey({ directory, others = [] }: NodeDataPlace, files: NodeFiles): Survey {
  const [isOwn, isVote] = [ownFileTest(directory, files), matcherOf(files.votes)]
  const directories = new Set<string>()
  const loose: string[] = []
  let hasVote = files.votes.length > 0 && others.some((other) => filesBelow(other).some(({ path }) => isVote(path)))
  for (const file of filesBelow(directory)) {
    if (file.stats.isDirectory()) continue
    if (isVote(file.path)) hasVote = true
    if (isOwn(file)) continue
    for (const above of directoriesAbove(file.path)) directories.add(above)
    if (!file.path.includes('/') && !isVote(file.path)) loose.push(file.path)
  }
  const looseFiles = loose.length > 0 && loose.length <= mostLooseFiles ? loose : undefined
  return { directories: [...directories], looseFiles, hasVote }
}

function* directoriesAbove(path: string): Generator<string> {
  const names = path.split('/').slice(0, -1)
  for (const [depth, name] of names.slice(0, mostDepth).entries()) {
    if (depth > 0 && generatedName.test(name)) return
    yield names.slice(0, depth + 1).join('/')
  }
}

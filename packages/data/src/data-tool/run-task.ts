import { mkdirSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { carry, setOwnership } from './carry.ts'
import { copyData, serveData } from './donor.ts'
import { fingerprint } from './fingerprint.ts'
import { deleteStaged } from './node-files.ts'
import { measure, reset } from './reset.ts'
import { survey } from './survey.ts'
import { DataProblem, type DataResult, type DataTask, type Report } from './task.ts'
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

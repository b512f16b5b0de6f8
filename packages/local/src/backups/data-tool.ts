import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { DataResult, DataTask } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import { LineBuffer } from '@windlass/interfaces/line-buffer'

const entry = fileURLToPath(new URL(`./data-tool-main${extname(import.meta.filename)}`, import.meta.url))

interface ToolRun {
  /** The command under which the files can be read and written. */
  readonly prefix: readonly string[]
  readonly report?: (wait: string) => void
  readonly signal?: AbortSignal
}

/** Runs a task of the data tool. Throws `LOCAL_DATA_FAILED`. */
export async function dataTool(task: DataTask, run: ToolRun): Promise<DataResult> {
  const isInstant = task.kind.endsWith('-ownership') && run.prefix.length === 0
  const result = await (isInstant ? inThisProcess(task) : inOwnProcess(task, run))
  const { problem } = result
  if (problem) throw new CodedError('LOCAL_DATA_FAILED', problem.message, { hint: problem.hint })
  return result
}

async function inThisProcess(task: DataTask): Promise<DataResult> {
  const { runDataTask } = await import('@windlass/data/run-data-task')
  return runDataTask(task, () => undefined)
}

/**
 * Runs the data tool as a child process. The task is sent through stdin, because it may contain a secret URL. The tool
 * exits when its stdin closes, which also happens when this process ends.
 */
async function inOwnProcess(task: DataTask, { prefix, report, signal }: ToolRun): Promise<DataResult> {
  signal?.throwIfAborted()
  const [file = '', ...words] = [...prefix, process.execPath, entry]
  // The tool gets its own process group, so that Ctrl-C cannot stop it in the middle of an exchange.
  const child = spawn(file, words, { detached: true })
  const stop = () => child.stdin.end()
  signal?.addEventListener('abort', stop)
  const lines = new LineBuffer()
  let problems = ''
  let result: DataResult | undefined
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    for (const line of lines.push(text))
      if (line.startsWith('{')) result = JSON.parse(line)
      else report?.(line)
  })
  child.stderr.on('data', (text) => {
    problems = `${problems}${text}`.slice(-500)
  })
  child.stdin.on('error', () => undefined).write(`${JSON.stringify(task)}\n`)
  const [code, killedBy] = await once(child, 'close').finally(() => signal?.removeEventListener('abort', stop))
  signal?.throwIfAborted()
  const message = `The work on the data has ended with ${killedBy ?? `exit code ${code}`}. ${problems}`.trim()
  return result ?? { problem: { message, hint: 'Run the command again.' } }
}

import { appendFileSync, cpSync } from 'node:fs'
import { basename, join } from 'node:path'

interface EndedCommand {
  readonly directory: string
  readonly arguments: readonly string[]
  readonly exitCode: number | null
  readonly signal: string | null
  readonly stdout: string
  readonly stderr: string
}

/** `.ci/run` gives each step such a folder, and keeps it unless the step passes. */
const folder = process.env['CI_EVIDENCE']

/** Keeps a command with its output, which a failed assertion rarely shows in full. */
export function keepCommand({ directory, arguments: words, ...end }: EndedCommand): void {
  if (folder === undefined) return
  const heading = `${new Date().toISOString()} windlass ${words.join(' ')}: ended with ${end.signal ?? end.exitCode}`
  appendFileSync(join(folder, `${basename(directory)}.log`), `${heading}\n${end.stderr}${end.stdout}\n`)
}

/** Keeps the logs of the replicas of a home, before the test deletes its directory. */
export function keepLogs(directory: string, home: string): void {
  if (folder === undefined) return
  try {
    cpSync(join(home, 'logs'), join(folder, basename(directory)), { recursive: true })
  } catch {
    // Nothing has run in the home, or a log was rotated during the copy.
  }
}

import { appendFileSync, cpSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { CommandEnd, CommandOptions } from './running-command.ts'

/** `.ci/run` gives each step such a folder, and keeps it unless the step passes. */
const folder = process.env['CI_EVIDENCE']

/** Keeps a command with its output, which a failed assertion rarely shows in full. */
export function keepCommand({ directory, arguments: words }: CommandOptions, end: CommandEnd): void {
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

import { join } from 'node:path'
import { expect, type TestContext } from 'vitest'
import type { FoundBackup } from '../../../packages/target/src/volumes.ts'
import { needsProgram } from './needs-program.ts'
import type { Place } from './place.ts'

export function requirePrograms(context: TestContext, ...programs: readonly string[]): void {
  for (const program of ['restic', ...programs]) needsProgram(context, program)
}

/** Returns a backup into the directory `copies` of a place. Its schedule does not come up during a test. */
export function backupIn(place: Place, settings: object) {
  const password = { from: 'literal', value: 'for-tests', test: true }
  const copies = { to: join(place.directory, 'copies'), password }
  return { method: 'copy', schedule: '0 0 29 2 *', copies, ...settings }
}

export function writeWatchedStack(place: Place, components: object): void {
  const watcher = { kind: 'watcher', ports: { api: place.ports.metrics } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { watcher, ...components } }))
}

export async function listBackups(place: Place): Promise<readonly FoundBackup[]> {
  return JSON.parse((await place.done(['backup', 'list', '--json'])).stdout).backups
}

/** Runs a command, expects its exit code, and returns all that it printed. */
export async function outputOf(place: Place, words: readonly string[], expectedCode = 0): Promise<string> {
  const { exitCode, stdout, stderr } = await place.run(words)
  expect(exitCode, stdout + stderr).toBe(expectedCode)
  return stdout + stderr
}

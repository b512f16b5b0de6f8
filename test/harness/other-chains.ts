import { spawnSync } from 'node:child_process'
import type { TestContext } from 'vitest'
import type { Place } from './place.ts'

/** Skips a test whose node is not on the PATH. */
export function needsNode(context: TestContext, program: string): void {
  if (spawnSync('sh', ['-c', 'command -v "$0"', program]).status === 0) return
  context.skip(`needs ${program} on the PATH`)
}

/** What `health` prints, with its lines joined. */
export async function healthText(place: Place): Promise<string> {
  return (await place.run(['health'])).stdout.replaceAll(/\s+/g, ' ')
}

/** The exit code of a command, and all that it prints with its lines joined. */
export async function outcomeOf(place: Place, words: readonly string[]): Promise<[number | null, string]> {
  const { exitCode, stdout, stderr } = await place.run(words)
  return [exitCode ?? null, `${stderr}${stdout}`.replaceAll(/\s+/g, ' ')]
}

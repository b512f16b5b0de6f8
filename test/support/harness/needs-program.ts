import { spawnSync } from 'node:child_process'
import type { TestContext } from 'vitest'

/** Skips a test if a program is not on the PATH. */
export function needsProgram(context: Pick<TestContext, 'skip'>, program: string): void {
  if (spawnSync('sh', ['-c', 'command -v "$0"', program]).status === 0) return
  context.skip(`needs ${program} on the PATH`)
}

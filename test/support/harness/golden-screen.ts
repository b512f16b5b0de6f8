import { join } from 'node:path'
import { expect } from 'vitest'

/** With these variables, commands print what a user gets who has set nothing. Only the time of observation is shorter. */
export const asUser = { WINDLASS_VERBOSE: '0', WINDLASS_OBSERVE_SECONDS: '1' } as const

const mostResultLines = 12
const mostScreenLines = 18

interface Screen {
  readonly command: string
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number | null
}

/** Replaces what depends on the machine and its load: times, the widths of their columns, and signs of life. */
function stable(output: string): string {
  return output
    .replaceAll(/^ {2}(waiting for|still working) .*\n/gm, '')
    .replaceAll(/(\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d\.\d{3}Z?/g, 'TIME')
    .replaceAll(/\b[\d.]+ (ms|s|min)\b/g, 'N s')
    .replaceAll(/(N s|ago|FOR|WHEN) {2,}/g, '$1  ')
    .replaceAll(/commit [0-9a-f]{7}/g, 'commit 4f2a91c')
}

/**
 * Compares what a command has printed with a file in test/cli/golden-output, and bounds its lines, which `--update` cannot change.
 * `masked` replaces the names and addresses of the place.
 */
export async function expectGoldenScreen(
  name: string,
  { command, stdout, stderr, exitCode }: Screen,
  masked: (text: string) => string = String,
): Promise<void> {
  // The line with the target comes before the progress, and the result after it.
  const [, heading = '', result = ''] = /^(windlass [^\n]*→[^\n]*\n)?(.*)$/s.exec(stdout) ?? []
  const screen = stable(masked(heading + stderr + result))
  const linesOf = (text: string) => text.split('\n').length - 1
  expect.soft(linesOf(result), `the result of ${name}`).toBeLessThanOrEqual(mostResultLines)
  expect.soft(linesOf(screen), `the screen of ${name}`).toBeLessThanOrEqual(mostScreenLines)
  await expect
    .soft(`$ windlass ${command}\n${screen}[exit code ${exitCode}]\n`)
    .toMatchFileSnapshot(join(import.meta.dirname, `../../cli/golden-output/${name}.txt`))
}

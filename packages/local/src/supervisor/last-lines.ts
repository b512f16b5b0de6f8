import { crashLines, logText, quotedLine, readCrashLines } from '@windlass/interfaces/log-text'
import { maskSecrets } from '../code/mask-secrets.ts'
import { isDiskFull } from '../files/disk-reserve.ts'
import type { Home } from '../files/home.ts'
import { filesOfRun, lastLinesWithPanic } from '../logs/tail-log.ts'

/** Adds the last lines of a run to what happened. */
export function withLastLines(
  home: Home,
  { name, run }: { readonly name: string; readonly run: number },
  what: string,
): string {
  const lines = crashLines(lastLinesWithPanic(filesOfRun(home, name, run, false), readCrashLines))
  if (lines.length === 0)
    return `${what}; ${isDiskFull(home.logs) ? 'its output is lost, because the disk is full' : 'it printed nothing'}`
  // Secrets are masked before a line is shortened, which could cut one in half.
  const quoted = maskSecrets(home, lines.map(logText).join('\n')).split('\n').map(quotedLine)
  return maskSecrets(home, `${what}. Its last lines:\n${quoted.map((line) => `  ${line}`).join('\n')}`)
}

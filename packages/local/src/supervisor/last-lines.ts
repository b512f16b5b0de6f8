import { crashLines, logText, readCrashLines } from '@windlass/contract/log-text'
import { maskSecrets } from '../code/mask-secrets.ts'
import type { Home } from '../files/home.ts'
import { filesOfRun, lastLinesWithPanic } from '../logs/tail-log.ts'

/** Adds the last lines of a run to what happened. */
export function withLastLines(
  home: Home,
  { name, run }: { readonly name: string; readonly run: number },
  what: string,
): string {
  const lines = crashLines(lastLinesWithPanic(filesOfRun(home, name, run, false), readCrashLines))
  if (lines.length === 0) return `${what}; it printed nothing`
  return maskSecrets(home, `${what}. Its last lines:\n${lines.map((line) => `  ${logText(line)}`).join('\n')}`)
}

import { logText } from '@windlass/contract/log-text'
import type { Home } from '../files/home.ts'
import { filesOfRun, lastLines } from '../logs/tail-log.ts'
import { maskSecrets } from '../state/secret-files.ts'

const shownLines = 10
const readLines = 200
const shownFrames = 2

/** Adds the last lines of a run to what happened. Long stack traces are cut, so that the error above them is among them. */
export function withLastLines(
  home: Home,
  { name, run }: { readonly name: string; readonly run: number },
  what: string,
): string {
  const all = lastLines(filesOfRun(home, name, run, false), readLines).filter((line) => line.trim() !== '')
  const isFrame = (line = '') => /^\s+at \S/.test(line)
  const isDeepFrame = (index: number) =>
    index >= shownFrames && all.slice(index - shownFrames, index + 1).every(isFrame)
  const lines = all.filter((_, index) => !isDeepFrame(index)).slice(-shownLines)
  if (lines.length === 0) return `${what}; it printed nothing`
  return maskSecrets(home, `${what}. Its last lines:\n${lines.map((line) => `  ${logText(line)}`).join('\n')}`)
}

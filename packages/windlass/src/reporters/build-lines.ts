import { roughDurationText } from '@windlass/interfaces/duration-text'
import { crashLines, quotedLine } from '@windlass/interfaces/log-text'
import type { BuildAttempt } from '@windlass/target/builds'

const runningLines = 5
const states = { running: 'is running', failed: 'failed', interrupted: 'was interrupted' } as const

/** Describes a build that has not led to a release. The log is left out once a later deploy has begun, unless `withLog` is set. */
export function buildLines(build: BuildAttempt | undefined, withLog = !build?.isSuperseded): readonly string[] {
  if (build === undefined) return []
  const { component, command, state, startedAtMs, log } = build
  const shown = state === 'failed' ? crashLines(log) : log.slice(-runningLines)
  return [
    `The build of ${component} began ${roughDurationText(Date.now() - startedAtMs)} ago, and ${states[state]}: ${command}`,
    ...(withLog ? shown.map((line) => `  ${quotedLine(line)}`) : []),
  ]
}

/** list-suites.ts [COMMIT]: lists the suites, and marks those that the changes since a commit affect. The default is the last commit. */
import { join } from 'node:path'
import { changedFiles } from './checkout.ts'
import { readPasses } from './passes.ts'
import { reachedTests } from './reached-tests.ts'
import {
  checkMinutes,
  estimateMinutes,
  isAffected,
  requiredSuites,
  sweptSuites,
  withRecordedMinutes,
} from './selection.ts'
import type { Suite } from './suite.ts'
import { suites } from './suites.ts'

const [commit] = process.argv.slice(2)
const changed = changedFiles(join(import.meta.dirname, '../..'), commit ?? 'HEAD')
if (changed === undefined && commit !== undefined) {
  process.stderr.write(`Git does not know the commit "${commit}". Name one of this clone, such as main.\n`)
  process.exit(2)
}
const files = changed ?? []
// A test has changed too if its harness or a fixture has.
files.push(...reachedTests(files.filter((file) => /^(test|packages\/[^/]+\/testing)\//.test(file))))

const passes = readPasses()
const timed = withRecordedMinutes(suites, passes)
const required = requiredSuites(timed)
const swept = sweptSuites(timed, passes)

function rowOf({ name, minutes, waits }: Suite): string {
  const cpuSeconds = passes[name]?.cpuSeconds
  const cpu = cpuSeconds === undefined ? '' : `${cpuSeconds} s of CPU`
  return `  ${name.padEnd(24)} ${String(minutes).padStart(2)} min ${cpu.padStart(14)}  ${waits ? 'side by side' : 'alone       '}`
}

function sweptRowOf(suite: Suite): string {
  const day = passes[suite.name]?.at.slice(0, 10)
  const pass = day === undefined ? 'no recorded pass' : `passed on ${day}`
  return `${rowOf(suite)}  ${pass}${isAffected(suite, files) ? '; affected by the changes' : ''}`
}

const lines = [
  `Every run has the checks and these suites, and takes about ${checkMinutes + estimateMinutes(required)} minutes:`,
  ...required.map((suite) => rowOf(suite).trimEnd()),
  `A sweep takes the others in this order. All of them take about ${estimateMinutes(swept)} minutes:`,
  ...swept.map(sweptRowOf),
]
process.stdout.write(`${lines.join('\n')}\n`)

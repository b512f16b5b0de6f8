/**
 * select-suites.ts [--sweep | SUITE...]: prints the suites of a run in their order. The default is the required ones.
 *
 * `.ci/run` reads a line for each: name|place|needs|side by side|estimates|command|test files. The fourth field says how many suites
 * may run at once, and is empty for one that runs alone. The estimates are the minutes of the suite, followed by NEED=MINUTES for each preparation.
 */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { readPasses } from './passes.ts'
import { maxSideBySide, namedSuites, requiredSuites, sweptSuites, withRecordedMinutes } from './selection.ts'
import { preparationMinutes, type Suite, testPatterns } from './suite.ts'
import { suites } from './suites.ts'

function select(words: readonly string[]): Suite[] {
  const passes = readPasses()
  const timed = withRecordedMinutes(suites, passes)
  if (words.length === 0) return requiredSuites(timed)
  return words[0] === '--sweep' ? sweptSuites(timed, passes) : namedSuites(timed, words)
}

function lineOf(suite: Suite): string {
  const { name, minutes, place = 'machine', needs = [], waits, command = 'npx vitest run' } = suite
  const estimates = [minutes, ...needs.map((need) => `${need}=${preparationMinutes[need]}`)]
  const files = globSync(testPatterns(suite), { cwd: join(import.meta.dirname, '../..') }).sort()
  if (files.length === 0 && testPatterns(suite).length > 0)
    throw new Error(`The suite ${name} matches no test file. Correct it in scripts/ci/suites.ts.`)
  return `${[name, place, needs.join(' '), waits ? maxSideBySide : '', estimates.join(' '), command, files.join(' ')].join('|')}\n`
}

try {
  process.stdout.write(select(process.argv.slice(2)).map(lineOf).join(''))
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : error}\n`)
  process.exitCode = 2
}

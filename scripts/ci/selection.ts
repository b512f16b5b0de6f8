import { posix } from 'node:path'
import type { Passes } from './passes.ts'
import { preparationMinutes, type Suite, testPatterns } from './suite.ts'

/** The estimate for the installation, the README's commands, the tests that they skip, the linter, the types and dead code. */
export const checkMinutes = 15

/** Says whether one of the files is among the sources or tests of a suite. */
export function isAffected(suite: Suite, files: readonly string[]): boolean {
  return [...(suite.sources ?? []), ...testPatterns(suite)].some((pattern) => {
    // Comparing the literal prefix first saves most of the slow glob matches.
    const [prefix = ''] = pattern.split(/[*{!]/)
    return files.some((file) => file.startsWith(prefix) && posix.matchesGlob(file, `${pattern}{,/**}`))
  })
}

/** Estimates the minutes of these suites together. A preparation counts once, however many of them need it. */
export function estimateMinutes(suites: readonly Suite[]): number {
  const needs = new Set(suites.flatMap((suite) => suite.needs ?? []))
  const minutes = [...suites.map((suite) => suite.minutes), ...[...needs].map((need) => preparationMinutes[need])]
  return minutes.reduce((sum, each) => sum + each, 0)
}

/** Starts with the suites that need no preparation. Those that need the cluster follow together, so that it starts only once. */
function inRunningOrder(suites: readonly Suite[]): Suite[] {
  const stageOf = ({ place, needs }: Suite): number => {
    if (needs === undefined) return 0
    if (place === 'cluster') return 1
    return needs.includes('cluster') ? 2 : 3
  }
  return suites.toSorted((a, b) => stageOf(a) - stageOf(b))
}

/** Returns the suites of every CI run, in running order. They are the same whatever has changed. */
export function requiredSuites(suites: readonly Suite[]): Suite[] {
  return inRunningOrder(suites.filter((suite) => suite.required))
}

/** Returns the suites that are not required, starting with those that have gone longest without a pass. */
export function sweptSuites(suites: readonly Suite[], passes: Passes): Suite[] {
  const lastPass = ({ name }: Suite): string => passes[name]?.at ?? ''
  return suites.filter((suite) => !suite.required).toSorted((a, b) => lastPass(a).localeCompare(lastPass(b)))
}

/** Returns the named suites, in running order. Throws for an unknown name. */
export function namedSuites(suites: readonly Suite[], names: readonly string[]): Suite[] {
  const known = suites.map((suite) => suite.name)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`There is no suite "${unknown}". Use one of ${known.join(', ')}.`)
  return inRunningOrder(suites.filter((suite) => names.includes(suite.name)))
}

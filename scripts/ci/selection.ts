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

/** This many suites that mostly wait may run side by side. */
export const maxSideBySide = 3

/** Returns the suites with the duration of their last pass as their estimate, where one is recorded. */
export function withRecordedMinutes(suites: readonly Suite[], passes: Passes): Suite[] {
  return suites.map((suite) => {
    const pass = passes[suite.name]
    return pass ? { ...suite, minutes: Math.max(1, Math.ceil(pass.seconds / 60)) } : suite
  })
}

/** Estimates the minutes of these suites together. A preparation counts once, however many of them need it. */
export function estimateMinutes(suites: readonly Suite[]): number {
  const sum = (minutes: readonly number[]) => minutes.reduce((total, each) => total + each, 0)
  const needs = new Set(suites.flatMap((suite) => suite.needs ?? []))
  const alone = suites.filter(({ waits }) => !waits).map(({ minutes }) => minutes)
  const waiting = suites.filter(({ waits }) => waits).map(({ minutes }) => minutes)
  const sideBySide = Math.max(Math.ceil(sum(waiting) / maxSideBySide), ...waiting)
  return sum(alone) + sideBySide + sum([...needs].map((need) => preparationMinutes[need]))
}

/**
 * Orders suites so that those that run side by side follow each other, the longest first, and the cluster starts only once. Those
 * that need nothing but the processor come first, because they find most faults.
 */
function inRunningOrder(suites: readonly Suite[]): Suite[] {
  const stageOf = ({ place, needs, waits }: Suite): number => {
    if (place === 'cluster') return waits ? 2 : 3
    if (waits) return 1
    return needs?.includes('cluster') ? 4 : 0
  }
  const waitingMinutes = ({ waits, minutes }: Suite): number => (waits ? minutes : 0)
  return suites.toSorted((a, b) => stageOf(a) - stageOf(b) || waitingMinutes(b) - waitingMinutes(a))
}

/** Returns the suites of every CI run, in running order. They are the same whatever has changed. */
export function requiredSuites(suites: readonly Suite[]): Suite[] {
  return inRunningOrder(suites.filter((suite) => suite.required))
}

/** Returns the suites that are not required, starting with those that have gone longest without a pass. */
export function sweptSuites(suites: readonly Suite[], passes: Passes): Suite[] {
  const lastPass = ({ name }: Suite): string => passes[name]?.at ?? ''
  return inRunningOrder(suites.filter((suite) => !suite.required)).toSorted((a, b) =>
    lastPass(a).localeCompare(lastPass(b)),
  )
}

/** Returns the named suites, in running order. `optional` names all that are not required. Throws for an unknown name. */
export function namedSuites(suites: readonly Suite[], names: readonly string[]): Suite[] {
  const known = suites.map((suite) => suite.name)
  const unknown = names.find((name) => name !== 'optional' && !known.includes(name))
  if (unknown !== undefined) throw new Error(`There is no suite "${unknown}". Use one of ${known.join(', ')}.`)
  return inRunningOrder(
    suites.filter(({ name, required }) => names.includes(name) || (!required && names.includes('optional'))),
  )
}

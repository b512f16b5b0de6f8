import { posix } from 'node:path'
import { preparationMinutes, type Suite, testPatterns } from './suite.ts'

/** A usual run takes at most this long. */
export const runMinutes = 45
/** The closest suite may make a run this much longer, so that the required suites never crowd it out. */
const overrunMinutes = 12
/** The estimate for the installation, the README's commands, the linter, the types and dead code. */
export const checkMinutes = 14

/** Any test may behave differently after a change to these files. */
const foundations = ['package.json', 'package-lock.json', 'vitest.config.ts', 'test/harness', 'test/fixtures', 'stacks']

/** The reasons to run a suite, from the strongest to the weakest. */
const reasons = {
  always: 'every run includes it',
  required: 'a change requires it',
  subject: 'its sources or tests have changed',
  nearby: 'its packages or their foundations have changed',
  untouched: 'the table leads no change to it',
} as const
type Closeness = keyof typeof reasons

export interface Change {
  /** The paths are relative to the root of the repository. */
  readonly files: readonly string[]
  /** The packages that each package imports directly, by the names of their folders. */
  readonly imports: Readonly<Record<string, readonly string[]>>
  /** The name of the suite that comes first among equally close ones. */
  readonly turn: string
}

export interface Decision {
  readonly suite: Suite
  /** Only an `optional` suite may still be left out by a run that nears its hard limit. */
  readonly choice: 'required' | 'named' | 'optional' | 'omitted'
  readonly reason: string
}

function touches({ files }: Change, patterns: readonly string[]): boolean {
  return patterns.some((pattern) => files.some((file) => posix.matchesGlob(file, `${pattern}{,/**}`)))
}

function touchesPackages(change: Change, packages: readonly string[]): boolean {
  const reached = new Set(packages)
  for (const name of reached) for (const imported of change.imports[name] ?? []) reached.add(imported)
  return [...reached].some((name) => change.files.some((file) => file.startsWith(`packages/${name}/`)))
}

function closenessOf(suite: Suite, change: Change): Closeness {
  const { always, requiredBy, sources = [] } = suite
  if (always) return 'always'
  const isSubject = touches(change, [...sources, ...testPatterns(suite)])
  if (requiredBy && (isSubject || touchesPackages(change, requiredBy) || touches(change, foundations)))
    return 'required'
  if (isSubject) return 'subject'
  const packages = Object.keys(change.imports).filter((name) =>
    sources.some((source) => posix.matchesGlob(`packages/${name}`, source.split('/', 2).join('/'))),
  )
  return touchesPackages(change, packages) || touches(change, foundations) ? 'nearby' : 'untouched'
}

function indexOfSuite(suites: readonly Suite[], name: string, place: string): number {
  const names = suites.map((suite) => suite.name)
  if (!names.includes(name)) throw new Error(`${place}: there is no suite "${name}". Use one of ${names.join(', ')}.`)
  return names.indexOf(name)
}

/** Estimates the minutes of these suites together. A preparation counts once, however many of them need it. */
export function estimateMinutes(suites: readonly Suite[]): number {
  const needs = new Set(suites.flatMap((suite) => suite.needs ?? []))
  const minutes = [...suites.map((suite) => suite.minutes), ...[...needs].map((need) => preparationMinutes[need])]
  return minutes.reduce((sum, each) => sum + each, 0)
}

/** The cluster starts only once, so all suites that need it follow each other. Required suites run before it starts. */
function stageOf({ suite, choice }: Decision): number {
  if (choice === 'omitted') return 4
  if (suite.place === 'cluster') return 1
  if (suite.needs?.includes('cluster')) return 2
  return choice === 'required' ? 0 : 3
}

function inRunningOrder(decisions: readonly Decision[], suites: readonly Suite[]): Decision[] {
  return decisions.toSorted((a, b) => stageOf(a) - stageOf(b) || suites.indexOf(a.suite) - suites.indexOf(b.suite))
}

/** Fills the minutes with the suites that are closest to a change. Returns a decision on every suite, in running order. */
export function selectByChange(suites: readonly Suite[], change: Change, minutes: number): Decision[] {
  const first = indexOfSuite(suites, change.turn, 'The turn in .ci/checked.json')
  const inTurn = [...suites.slice(first), ...suites.slice(0, first)]
  const byCloseness = Map.groupBy(inTurn, (suite): string => closenessOf(suite, change))
  const [closest] = byCloseness.get('subject') ?? []
  const selected: Suite[] = []
  const decisions: Decision[] = []
  for (const [closeness, reason] of Object.entries(reasons)) {
    const isRequired = closeness === 'always' || closeness === 'required'
    for (const suite of byCloseness.get(closeness) ?? []) {
      const limitMinutes = suite === closest ? minutes + overrunMinutes : minutes
      if (isRequired || estimateMinutes([...selected, suite]) <= limitMinutes) {
        selected.push(suite)
        decisions.push({ suite, choice: isRequired ? 'required' : 'optional', reason })
      } else {
        decisions.push({ suite, choice: 'omitted', reason: `no time is left; ${reason}` })
      }
    }
  }
  return inRunningOrder(decisions, suites)
}

/** Selects exactly the named suites. Returns a decision on every suite, in running order. Throws for an unknown name. */
export function selectByName(suites: readonly Suite[], names: readonly string[]): Decision[] {
  const named = names.map((name) => indexOfSuite(suites, name, 'The command line'))
  const decisions = suites.map(
    (suite, index): Decision =>
      named.includes(index)
        ? { suite, choice: 'named', reason: 'it was named' }
        : { suite, choice: 'omitted', reason: 'it was not named' },
  )
  return inRunningOrder(decisions, suites)
}

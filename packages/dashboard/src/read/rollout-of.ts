import type { GateState } from '@windlass/facts/gate-state'
import { type Command, commandText } from '@windlass/rollout/command'
import { intentText } from '@windlass/rollout/history'
import { measurementLines } from '@windlass/rollout/measurement'
import { partsOfFinding } from '@windlass/rollout/paragraph'
import type { JournalEntry, Release } from '@windlass/rollout/release'
import { isRisk, withCommandWords } from '@windlass/rollout/unverified'
import type { Verdict } from '@windlass/rollout/verdict-schema'
import type { Assurance, NextStep, Rollout } from '../dashboard-state.ts'
import { type StageRecords, stageProgress } from './stage-progress.ts'

/** The records of a release, and whether it is still being made. */
export interface ReleaseRecords {
  readonly release: Release
  readonly journal: readonly JournalEntry[]
  readonly state: Rollout['state']
  /** The stack file of a failed release, if that is known. */
  readonly file?: string | undefined
}

interface Described extends ReleaseRecords {
  readonly words: Words
  /** A release that runs or was killed has no verdict. */
  readonly verdict?: Verdict | undefined
}

const states: Readonly<Record<Release['status'], Rollout['state']>> = {
  running: 'running',
  deployed: 'succeeded',
  applied: 'succeeded',
  removed: 'succeeded',
  failed: 'failed',
  'rollback-failed': 'failed',
  'rolled-back': 'rolled-back',
  interrupted: 'abandoned',
}

/** `isHeld`: whether a command holds the lock. If none does, a release that has not ended was abandoned. */
export function rolloutState({ status }: Release, isHeld: boolean): Rollout['state'] {
  return status === 'running' && !isHeld ? 'abandoned' : states[status]
}

/** A release with its steps, from its records and the last verdicts on the operations in progress. */
export function rolloutOf(options: Described & { readonly verdicts?: ReadonlyMap<string, GateState> }): Rollout {
  const { release, state, verdicts = new Map() } = options
  const { details } = release
  const { number, by, createdAtMs, finishedAtMs, failure } = release
  const { forward, back } = stageRecords(options)
  const hasFailed =
    failure !== undefined || options.verdict?.outcome === 'failed' || (state !== 'running' && state !== 'succeeded')
  return {
    release: number,
    what: release.intent.kind === 'deploy' ? 'deploy' : intentText(release),
    commit: details?.commit,
    by,
    state,
    startedAtMs: details?.startedAtMs ?? createdAtMs,
    finishedAtMs,
    testRequests: measurementLines(options.verdict?.testRequests)[0],
    assurance: assuranceOf(options.verdict),
    stages: [
      { name: 'release', phases: stageProgress({ ...forward, verdicts }) },
      ...(back ? [{ name: 'rollback' as const, phases: stageProgress({ ...back, verdicts }) }] : []),
    ],
    failure: hasFailed ? failureOf(options) : undefined,
  }
}

export function assuranceOf(verdict: Verdict | undefined): Assurance {
  if (verdict?.outcome === 'verified') return 'verified'
  if (verdict?.whyKept !== undefined) return 'deployed, but failed'
  return verdict?.unverified.some(isRisk) ? 'deployed, but not verified' : 'deployed'
}

/** The plan of a release, and that of its rollback once it has failed. */
export function stageRecords({ release, journal, state }: ReleaseRecords): {
  readonly forward: StageRecords
  readonly back: StageRecords | undefined
} {
  const { operations, rollback, failure, status } = release
  const isRunning = state === 'running'
  const entriesIn = (...stages: readonly JournalEntry['stage'][]) =>
    journal.filter(({ stage }) => stages.includes(stage))
  return {
    forward: {
      operations,
      journal: entriesIn('release', 'removal'),
      failure,
      isOver: !isRunning || rollback !== undefined,
      isGood: state === 'succeeded',
    },
    back: rollback && {
      operations: rollback.operations,
      journal: entriesIn('rollback'),
      failure: undefined,
      isOver: !isRunning,
      isGood: status === 'rolled-back',
    },
  }
}

function failureOf(options: Described): NonNullable<Rollout['failure']> {
  const { release, verdict } = options
  const { failure, paragraph = '', evidence, status } = release
  // During its rollback, or if its command was killed, a release has only the finding of its failed step.
  const found = partsOfFinding({ finding: failure?.detail ?? 'Its command ended before the release was complete.' })
  return {
    component: failure?.component ?? verdict?.cause?.component,
    cause: verdict?.cause?.what ?? found.what,
    logLines: verdict?.cause ? verdict.logLines : found.lines,
    consequences: [
      ...(status === 'rollback-failed' ? paragraph.split('\n', 1) : []),
      ...(verdict?.whyKept ? [`Nothing was undone, because ${withCommandWords(verdict.whyKept, options.words)}.`] : []),
      ...(verdict?.stays.map(({ what }) => what) ?? []),
    ],
    hint: failure?.hint,
    hasEvidence: evidence !== undefined,
    steps: nextReleaseSteps(options),
  }
}

/** A command line about the release that the page shows; with `file` about that stack file instead of the page's own. */
export type Words = (command: string, file?: string) => string

/** The steps to take after a release that did not succeed. */
function nextReleaseSteps({ state, file, words, verdict }: Described): readonly NextStep[] {
  // The rollback comes next by itself.
  if (state === 'running') return []
  const lineOf = (command: Command) => words(commandText(command), command.name === 'deploy' ? file : undefined)
  const advised = (verdict?.next ?? []).slice(0, 1).map((step): NextStep => {
    if (step.kind === 'command') return { what: `Run this to ${step.purpose}.`, command: lineOf(step.command) }
    const task = withCommandWords(step.task, words).replace(/^./, (letter) => letter.toUpperCase())
    return step.afterwards
      ? { what: `${task}, then run this.`, command: lineOf(step.afterwards) }
      : { what: `${task}.` }
  })
  if (advised.length > 0) return advised
  if (state === 'abandoned')
    return [{ what: 'Deploy again: it takes over from what runs.', command: words('deploy', file) }]
  return [{ what: 'Correct the cause, then see what a deploy would change.', command: words('plan', file) }]
}

import type { Unverified } from '@windlass/facts/gate-state'
import { crashLines } from '@windlass/interfaces/log-text'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Evidence } from '../findings/collect-evidence.ts'
import type { Diagnosis, DiagnosisInput } from '../findings/diagnose-failure.ts'
import { sentence } from '../findings/finding.ts'
import { partsOfFinding } from '../findings/paragraph.ts'
import { serves } from '../plan/replica-state.ts'
import { type Verdict, verified, withUnverifiedChecks } from '../records/verdict-schema.ts'
import { type Measurement, sumOfMeasurements } from '../routes/measurement.ts'
import { logIn } from '../run/replica-log.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import type { RunResult } from '../run/run-plan.ts'
import type { CheckResult } from './final-checks/final-check.ts'
import type { RunningChecks } from './final-checks/running-checks.ts'
import { failuresAmong } from './remedy.ts'

/** Everything that was observed while a plan ran. */
export interface Trace {
  readonly ran: RunResult
  readonly unverified: readonly Unverified[]
  /** The results of a completed plan's final checks. Failures listed here do not cause a rollback. */
  readonly results?: readonly CheckResult[] | undefined
  /** Whether the run stopped at a failed check, and must not be rolled back. */
  readonly mustStay?: boolean | undefined
  /** Whether the old version has failed on the data that the plan has migrated. */
  readonly hasBrokenOldVersion?: boolean | undefined
  readonly checks?: Pick<RunningChecks, 'afterDeletions' | 'measurement'> | undefined
  readonly testRequests?: Measurement | undefined
  readonly events: readonly RolloutEvent[]
  /** The state after a plan has completed, if that could be read. */
  readonly after?: Observation | undefined
  /** The diagnosis of a failure. `record` names the stored evidence. */
  readonly explained?: {
    readonly evidence: Evidence
    readonly input: DiagnosisInput
    readonly record: string | undefined
  }
}

/** Facts that become known only after the run, for example during a rollback. */
export interface Aftereffects extends Partial<Pick<Verdict, 'left' | 'stays' | 'unverified' | 'testRequests'>> {
  /** Says why the change has failed although its plan has completed. */
  readonly fault?: string | undefined
  /** Overrides these fields of the trace with the results of final checks that ran later. */
  readonly rechecked?: Pick<Trace, 'results' | 'testRequests'> | undefined
}

const keptLogLines = 20
const keptLineLength = 400

/** Decides the outcome of a change. Pure. `after` is the state at its end, if that could be read. */
export function judge(trace: Trace, effects: Aftereffects, after: Observation | undefined): Verdict {
  const { fault, stays = [], unverified = [] } = effects
  const { ran, results = [], testRequests: measured } = { ...trace, ...effects.rechecked }
  const testRequests = sumOfMeasurements(measured, effects.testRequests)
  const seen = withUnverifiedChecks({ ...verified, serving: after && servingIn(after), stays, testRequests }, [
    ...trace.unverified,
    ...unverified,
  ])
  const left = effects.left ?? (isTouched(trace) ? 'partial' : 'unchanged')
  if (ran.state === 'failed')
    return { ...seen, outcome: 'failed', left, mustStay: trace.mustStay, ...causeOf(ran.failure, trace) }
  if (ran.state === 'interrupted') return { ...seen, outcome: 'not-verified', left }
  if (fault !== undefined) return { ...seen, outcome: 'failed', left, cause: { kind: 'gate-failed', what: fault } }
  const kept = failuresAmong(results)
  if (kept[0] === undefined) return seen
  const what = sentence(kept.map(({ failure }) => failure.detail).join('; '))
  const [whyKept] = kept.flatMap(({ remedy }) => (typeof remedy === 'object' ? remedy.whyKept : []))
  const cause = { kind: 'gate-failed', component: kept[0].failure.component, what }
  return { ...seen, outcome: 'failed', left: effects.left, cause, whyKept }
}

/** Whether any operation other than a gate has started, so that the target may have been modified. */
export function isTouched({ events }: Pick<Trace, 'events'>): boolean {
  return events.some((event) => event.type === 'operation-started' && event.kind !== 'gate')
}

function causeOf({ cause, component, detail }: Failure, { explained }: Trace): Pick<Verdict, 'cause' | 'logLines'> {
  const diagnosis: Diagnosis = explained?.evidence.diagnosis ?? { cause, finding: detail }
  const { what, parts, lines } = partsOfFinding(diagnosis)
  const quoted = [...lines, ...(diagnosis.errors?.lines ?? [])]
  const log = quoted.length === 0 && explained ? logOfUnready(explained.evidence) : quoted
  return {
    cause: { kind: diagnosis.cause, component, replica: diagnosis.replica, what, parts },
    logLines: log.slice(-keptLogLines).map((line) => line.slice(0, keptLineLength)),
  }
}

/** Returns the log of a replica that never became ready. Even without an error it may show why: "listening on 3000". */
function logOfUnready({ failure, observation, components }: Evidence): readonly string[] {
  const resource = observation?.resources.find(({ id }) => id === failure.resource)
  const replica = resource?.replicas.find((one) => !serves(one))
  return resource && replica ? crashLines(logIn(components[resource.component] ?? {}, replica.name)) : []
}

export function servingIn({ resources }: Observation): Verdict['serving'] {
  const serving = resources.flatMap(({ component, replicas }) =>
    replicas.filter((one) => serves(one) && !hasCondition(one, 'completed')).map(() => component),
  )
  return [...Map.groupBy(serving, String)].map(([component, all]) => ({ component, replicas: all.length }))
}

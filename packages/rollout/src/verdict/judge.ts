import type { Unverified } from '@windlass/facts/gate-state'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Evidence } from '../findings/collect-evidence.ts'
import type { Diagnosis, DiagnosisInput } from '../findings/diagnose-failure.ts'
import { sentence } from '../findings/finding.ts'
import { partsOfFinding } from '../findings/paragraph.ts'
import { serves } from '../plan/replica-state.ts'
import { type Verdict, verified, withUnverifiedChecks } from '../records/verdict-schema.ts'
import { type Measurement, sumOfMeasurements } from '../routes/measurement.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import type { RunResult } from '../run/run-plan.ts'
import type { DecidedFault } from './decision/circumstances.ts'
import { failuresAmong } from './failed-results.ts'
import type { CheckResult } from './final-checks/final-check.ts'
import { lastLinesIn, shortenedLog } from './last-lines.ts'

/** Everything that was observed while a plan ran. */
export interface Trace {
  readonly ran: RunResult
  readonly unverified: readonly Unverified[]
  /** Remarks for the result that do not affect its outcome. */
  readonly notes?: readonly string[] | undefined
  /** The results of a completed plan's final checks. Failures listed here do not cause a rollback. */
  readonly results?: readonly CheckResult[] | undefined
  /** The decision on the failure that has stopped the run, or else on the first one among the `results`. */
  readonly decided?: DecidedFault | undefined
  readonly checks?:
    | {
        afterDeletions(): Promise<Required<Pick<Trace, 'decided'>> & { readonly results: readonly CheckResult[] }>
        measurement(): Measurement | undefined
      }
    | undefined
  readonly testRequests?: Measurement | undefined
  /** When the test requests have ended. */
  readonly measuredUntilMs?: number | undefined
  readonly untestedServices?: Verdict['untestedServices']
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
  readonly rechecked?: Pick<Trace, 'results' | 'decided' | 'testRequests'> | undefined
}

/** Decides the outcome of a change. Pure. `after` is the state at its end, if that could be read. */
export function judge(trace: Trace, effects: Aftereffects, after: Observation | undefined): Verdict {
  const { fault, stays = [], unverified = [] } = effects
  const { ran, results = [], decided, testRequests: measured } = { ...trace, ...effects.rechecked }
  const testRequests = sumOfMeasurements(measured, effects.testRequests)
  const seen = withUnverifiedChecks({ ...verified, serving: after && servingIn(after), stays, testRequests }, [
    ...trace.unverified,
    ...unverified,
  ])
  const left = effects.left ?? (isTouched(trace) ? 'partial' : 'unchanged')
  const reason = decided?.decision.reason
  if (ran.state === 'failed')
    return {
      ...seen,
      outcome: 'failed',
      left,
      mustStay: reason === undefined ? undefined : true,
      ...causeOf(ran.failure, trace),
    }
  if (ran.state === 'interrupted') return { ...seen, outcome: 'not-verified', left }
  if (fault !== undefined) return { ...seen, outcome: 'failed', left, cause: { kind: 'gate-failed', what: fault } }
  const kept = failuresAmong(results)
  if (kept[0] === undefined)
    return trace.untestedServices?.length ? { ...seen, untestedServices: trace.untestedServices } : seen
  const what = sentence(kept.map(({ failure }) => failure.detail).join('; '))
  const kind = kept.every((one) => one.fault.kind === 'client-errors') ? 'client-errors' : 'gate-failed'
  const cause = { kind, component: kept[0].failure.component, what }
  return { ...seen, outcome: 'failed', left: effects.left, cause, whyKept: reason }
}

/** Whether any operation other than a gate has started, so that the target may have been modified. */
export function isTouched({ events }: Pick<Trace, 'events'>): boolean {
  return events.some((event) => event.type === 'operation-started' && event.kind !== 'gate')
}

function causeOf({ cause, component, detail }: Failure, { explained }: Trace): Pick<Verdict, 'cause' | 'logLines'> {
  const diagnosis: Diagnosis = explained?.evidence.diagnosis ?? { cause, finding: detail }
  const { what, parts, lines } = partsOfFinding(diagnosis)
  const quoted = [...lines, ...(diagnosis.errors?.lines ?? [])]
  const log = quoted.length === 0 && explained && cause !== 'target-error' ? logIn(explained.evidence) : quoted
  return {
    cause: { kind: diagnosis.cause, component, replica: diagnosis.replica, what, parts },
    logLines: shortenedLog(log),
  }
}

function logIn({ failure, observation, components }: Evidence): readonly string[] {
  return lastLinesIn(components[failure.component ?? ''] ?? {}, failure, observation)
}

/** Counts the serving replicas. Those that `standStill` pass their probes, but have no current blocks. */
export function servingIn({ resources }: Observation, standStill: readonly string[] = []): Verdict['serving'] {
  const serving = resources.flatMap(({ component, replicas }) =>
    replicas
      .filter((one) => serves(one) && !hasCondition(one, 'completed') && !standStill.includes(one.name))
      .map(() => component),
  )
  return [...Map.groupBy(serving, String)].map(([component, all]) => ({ component, replicas: all.length }))
}

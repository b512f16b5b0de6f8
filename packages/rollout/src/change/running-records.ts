import { mayFail } from '@windlass/errors/may-fail'
import { hasCondition } from '@windlass/target/condition'
import { updateBaseline } from '../gates/baseline-record.ts'
import { recordPasses } from '../records/breaking-migration.ts'
import { withoutEarlierStops } from '../records/conversions/earlier-stops.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import type { ChangeFacts } from '../safety/apply-rules.ts'
import { stopOf } from '../safety/decode-stops.ts'
import { overriddenInWords, type ReplicaStop, stopState, updateStopRecord, withNewStops } from '../store/stop-record.ts'
import { passedNames } from '../verdict/failed-results.ts'
import type { Trace } from '../verdict/judge.ts'
import { type CheckedChange, updateRunningChecks } from './change-checks.ts'
import type { HeldChangeContext } from './change-context.ts'
import type { Proposal } from './intent.ts'
import { warnUnstored } from './warn-unstored.ts'

/** Keeps what later commands know about the running release in step with a change. No failed write stops the change. */
export class RunningRecords {
  readonly #held: HeldChangeContext
  readonly #facts: ChangeFacts

  constructor(held: HeldChangeContext, { plan, situation }: Proposal) {
    this.#held = held
    this.#facts = { changeContext: held.locked, plan, situation }
  }

  /** A full disk must not prevent a stop. If this write fails, the replicas' stop marks and the signer record are the fallback. */
  stopsBefore(): Promise<void> {
    return recordStopsBefore(this.#facts).catch(mayFail({ signal: this.#held.lost }))
  }

  stopsAfter({ ran }: Trace): Promise<void> {
    return recordStopsAfter(this.#facts, ran.state === 'completed').catch(
      warnUnstored(this.#held, 'the stopped replicas'),
    )
  }

  passedChecks({ results }: Trace): Promise<void> {
    const passes = { rendered: this.#facts.plan.rendered, names: passedNames(results) }
    return recordPasses(this.#held.locked, passes).catch(mayFail({ signal: this.#held.lost }))
  }

  openChecks(change: CheckedChange, verdict: Verdict): Promise<void> {
    return updateRunningChecks(this.#held.locked, change, verdict).catch(warnUnstored(this.#held, 'the open checks'))
  }
}

/** Warns about stopped signers that another tool has started. The change then removes their stops from the record. */
export function overriddenStopWarnings({ stops = [], observation }: ChangeFacts['situation']): readonly string[] {
  const replicas = observation.resources.flatMap((one) => one.replicas)
  const resuming = replicas.filter((one) => hasCondition(one, 'resuming')).map(({ name }) => name)
  return stops
    .filter((stop) => stop.by !== 'key-guard' && stopState(stop, observation) === 'overridden')
    .filter(({ name }) => !resuming.includes(name))
    .map(overriddenInWords)
}

/** Records all stopped replicas before a plan runs, because removing a replica also deletes its stop mark. */
async function recordStopsBefore({ changeContext, situation }: ChangeFacts): Promise<void> {
  const { stops = [], observation } = situation
  if (stops.length === 0) return
  await updateStopRecord(changeContext, () =>
    stops.filter((stop) => stop.by === 'key-guard' || stopState(stop, observation) !== 'overridden'),
  )
  await updateBaseline(changeContext.target.records, changeContext.signal, () => withoutEarlierStops)
}

/** Updates the stop record with the replicas that a plan has stopped or started. */
async function recordStopsAfter({ changeContext, situation, plan }: ChangeFacts, isCompleted: boolean): Promise<void> {
  const { target, signal, holder: author } = changeContext
  const made = plan.operations.flatMap((operation) => {
    if (operation.kind !== 'stop-replicas') return []
    const { resource, replicas, guardsKey } = operation
    const by = guardsKey ? 'key-guard' : 'user'
    return replicas.map((one) => ({ ...stopOf(changeContext, situation, { ...one, resource, by }), author }))
  })
  if (made.length === 0 && !situation.stops?.length) return
  const observation = await target.observe({ isQuick: true, signal })
  const stands = (stop: ReplicaStop) => {
    const state = stopState(stop, observation)
    if (state === 'missing') return stop.survivesDown && !deletesData(plan, stop)
    // A node that had the key of another stays suspect until a start has passed its gates.
    const isCleared = isCompleted && stopState(stop, situation.observation) !== 'overridden'
    return state === 'stopped' || (stop.by === 'key-guard' && !isCleared)
  }
  await updateStopRecord(changeContext, (recorded) => withNewStops(recorded, made).filter(stands))
}

function deletesData({ operations }: ChangeFacts['plan'], { resource }: ReplicaStop): boolean {
  return operations.some((one) => one.kind === 'remove' && one.resource === resource && one.volumes === 'delete')
}

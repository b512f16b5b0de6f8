import { withDeadline } from '@windlass/facts/clock'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import { askDuplicateVotes } from '@windlass/facts/duplicate-votes'
import type { Witness } from '@windlass/facts/foreign-votes'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Workload } from '@windlass/target/resource'
import { askKeys } from '../../gates/reported-keys.ts'
import { witnessesOf } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { Failure } from '../../run/rollout-event.ts'
import { startsReplicas } from '../../safety/plan-effects.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { type CheckResult, couldNotCheck, type FinalCheck } from './final-check.ts'

const limits = { callMs: 3_000, totalMs: 15_000 }

interface Voters {
  readonly workload: Workload
  readonly spec: ChainGateSpec
  /** Whether the plan has a gate for these nodes. */
  readonly isAwaited: boolean
}

/** Fails a change if the chain has since recorded a duplicate vote of a key that the plan has started. */
export const keysVoteOnce: FinalCheck = {
  subject: 'the votes of the started keys',
  // An automatic rollback has failed its command already, and must not be reported as incomplete.
  appliesTo: (run) => run.stage !== 'rollback' && startedVoters(run).length > 0,
  start: (run) => ({ finish: () => Promise.all(startedVoters(run).map((voters) => checkVotes(run, voters))) }),
}

function startedVoters({ plan: { rendered, operations } }: VerifiedRun): readonly Voters[] {
  return rendered.workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    if (!spec || !isCometBft(spec) || (spec.custom?.signs === false && !spec.custom.remoteSigner)) return []
    const isStarted = operations.some((one) => one.resource === workload.resource && startsReplicas[one.kind])
    const isAwaited = operations.some((one) => one.resource === workload.resource && one.kind === 'gate')
    return isStarted ? { workload, spec, isAwaited } : []
  })
}

async function checkVotes(run: VerifiedRun, { workload, spec, isAwaited }: Voters): Promise<CheckResult> {
  const { target, clock, signal, plan, before } = run
  const { resource, component } = workload
  const name = `the votes of ${component}`
  const observation = await target.observe({ isQuick: true, signal })
  const isRunning = observation.resources.some(({ id, replicas }) => id === resource && replicas.length > 0)
  // A node that the plan has not waited for may still be starting, and the verification after it reads its votes.
  const unread = (reason: string): CheckResult =>
    isAwaited && isRunning ? couldNotCheck(name, reason) : { state: 'not-applicable', name }
  const witnesses = witnessesOf(run, { rendered: plan.rendered, observation, spec, replica: '' })
  const evidence = await Promise.all(witnesses.map((witness) => askEvidence(witness, before.atMs)))
  if (evidence.every((votes) => votes === undefined)) return unread('no node has listed the recent blocks')
  const heights = new Map(evidence.flatMap((votes) => [...(votes ?? [])]))
  if (heights.size === 0) return { state: 'passed', name }
  const nodes = await askKeys(run, [workload])
  if (nodes.length === 0) return unread('a key has voted twice, and no node has named its own')
  const node = nodes
    .map((one) => ({ ...one, height: heights.get(one.status.custom?.id ?? '') }))
    .find(({ height }) => height)
  if (!node) return { state: 'passed', name }
  const failure: Failure = {
    cause: 'gate-failed',
    component,
    resource,
    ordinals: [node.ordinal],
    detail: `the key of ${node.name} has voted twice at height ${node.height}, so a second signer is running`,
    hint: `Stop the other signer now, or run \`windlass stop ${node.name}\`.`,
    atMs: clock.nowMs(),
  }
  return { state: 'failed', name, failure, fault: { kind: 'double-vote', component, resource } }
}

/** Returns `undefined` if the witness does not respond in time. */
async function askEvidence(witness: Witness, sinceMs: number): Promise<ReadonlyMap<string, number> | undefined> {
  const task = (signal: AbortSignal) => askDuplicateVotes({ ...witness, callMs: limits.callMs, signal }, sinceMs)
  const result = await withDeadline({ clock: witness.clock, signal: witness.signal, ms: limits.totalMs, task })
  return result.state === 'done' ? result.value : undefined
}

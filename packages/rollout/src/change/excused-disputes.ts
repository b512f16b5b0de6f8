import { describeDispute } from '@windlass/facts/disputes'
import type { Observation } from '@windlass/target/observation'
import { observeChains } from '../findings/observe-chains.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { strategyOf } from '../plan/plan-strategy.ts'
import type { Consents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'

/**
 * Returns the ids of the workloads whose gates must not blame a dispute on the plan that is about to run.
 *
 * In a dispute, a node and its reference have different blocks at one height, and nothing shows which is right. A gate
 * normally concludes that the change has forked the node. It excuses the dispute, which leaves it undecided, if the chain
 * already had one before, if the user has accepted the mismatch, or if the plan is a rollback.
 */
export async function excusedDisputes(
  { target, clock, signal }: ChangeContext,
  plan: RunnablePlan,
  { before, consents }: { readonly before: Observation; readonly consents: Consents },
): Promise<Set<string>> {
  const gatedIds = new Set(plan.operations.filter(({ kind }) => kind === 'gate').map(({ resource }) => resource))
  const excusesAll = consents.has('reference-mismatch') || !strategyOf(plan.intent).trustsRunningVersion
  // These ids include workloads that are not chains. That has no effect, because only a chain's gate looks up its id.
  if (excusesAll) return gatedIds

  const chainsWithReference = plan.rendered.workloads.filter(
    (workload) => gatedIds.has(workload.resource) && chainGateOf(workload)?.reference,
  )
  const rendered = { ...plan.rendered, workloads: chainsWithReference }
  const chains = await observeChains({ target, clock, signal, rendered, observation: before })
  return new Set(chains.filter(({ facts }) => describeDispute(facts)).map(({ resource }) => resource))
}

import { describeDispute } from '@windlass/facts/disputes'
import type { Observation } from '@windlass/target/observation'
import { observeChains } from '../findings/observe-chains.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { strategyOf } from '../plan/plan-strategy.ts'
import type { Consents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'

/** Returns the ids of the chains whose disagreement with their references cannot be blamed on a plan that is about to run. */
export async function excusedDisputes(
  { target, clock, signal }: ChangeContext,
  plan: RunnablePlan,
  { before, consents }: { readonly before: Observation; readonly consents: Consents },
): Promise<Set<string>> {
  const gated = new Set(plan.operations.filter(({ kind }) => kind === 'gate').map(({ resource }) => resource))
  const workloads = plan.rendered.workloads.filter((one) => gated.has(one.resource) && chainGateOf(one)?.reference)
  if (consents.has('reference-mismatch') || !strategyOf(plan.intent).trustsRunningVersion) return gated
  const rendered = { ...plan.rendered, workloads }
  const chains = await observeChains({ target, clock, signal, rendered, observation: before })
  return new Set(chains.filter(({ facts }) => describeDispute(facts)).map(({ resource }) => resource))
}

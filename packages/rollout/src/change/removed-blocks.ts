import { mayFail } from '@windlass/errors/may-fail'
import { answeringNodes, askStatuses } from '@windlass/facts/chain-facts'
import type { Unverified } from '@windlass/facts/gate-state'
import { describeLoss } from '@windlass/facts/lost-blocks'
import { blocksInWords, ledgerDirectory, type Removal } from '@windlass/interfaces/block-removal'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { chainsOf } from '../findings/observe-chains.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Situation } from '../safety/situation.ts'
import type { Consents } from '../store/consent.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { Trace } from '../verdict/judge.ts'

interface EndedChange {
  readonly plan: RunnablePlan
  readonly consents: Consents
  readonly startedAtMs: number
}

/**
 * Asks Windlass's own nodes which blocks they have removed during a change, and adds that to its trace. Blocks in whose place the network had a chain get
 * a note, and lost ones are harm, unless the user has accepted their loss.
 */
export async function withRemovedBlocks(
  context: TargetContext,
  trace: Trace,
  { plan, consents, startedAtMs }: EndedChange,
): Promise<Trace> {
  const notes: string[] = []
  const unverified: Unverified[] = []
  const resyncs = plan.operations.some((one) => one.kind === 'reset-directory' && one.name === ledgerDirectory)
  const mayRemove = resyncs || consents.has('consensus-risk')
  // A node that was resynced while it was stopped finds out only after its start what its peers have.
  if (!mayRemove && !plan.rendered.workloads.some((workload) => isOwnChain(chainGateOf(workload)))) return trace
  const isAccepted = consents.has('consensus-risk') || consents.has('new-data')
  const loss = { command: 'windlass status', kind: 'lost-blocks', isHarm: !isAccepted || undefined } as const
  const { target, clock, signal } = context
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail({ fallback: { resources: [] } }))
  for (const { component, spec, nodes: replicas } of chainsOf({ rendered: plan.rendered, observation })) {
    const nodes = await askStatuses({ target, clock, signal, component, spec, replicas })
    for (const node of answeringNodes({ nodes })) {
      const { name, status } = node
      const { removals = [] } = status.details ?? {}
      const isRecent = (ageMs: number | undefined) => ageMs !== undefined && ageMs <= clock.nowMs() - startedAtMs
      const isOfChange = ({ ageMs, waitEndedAgeMs, to }: Removal) =>
        isRecent(waitEndedAgeMs) || (mayRemove && (isRecent(ageMs) || to === plan.givenUpHeight))
      for (const removal of removals.filter(isOfChange)) {
        const what = describeLoss(node, removal)
        if (what === undefined) notes.push(replacedInWords(name, removal))
        else unverified.push({ what, ...loss, subject: component, replica: name })
      }
    }
  }
  if (notes.length + unverified.length === 0) return trace
  return { ...trace, notes, unverified: [...trace.unverified, ...unverified] }
}

/** Counts the blocks that a plan gives up by starting a node without the only copy of its chain. */
export function givenUpBlocks(plan: RunnablePlan, { emptyStarts = [] }: Situation): readonly Unverified[] {
  return emptyStarts.flatMap(({ holder: { resource, component }, lostBlocks }) =>
    lostBlocks && plan.startsEmpty?.includes(resource)
      ? { ...lostBlocks, kind: 'lost-blocks', subject: component, command: `windlass logs ${component}` }
      : [],
  )
}

function isOwnChain(spec: ChainGateSpec | undefined): boolean {
  return spec !== undefined && spec.source === undefined && spec.custom === undefined
}

function replacedInWords(name: string, { from, to, copy }: Removal): string {
  return `${name} has set ${blocksInWords(from, to)} aside, and has the chain of its peers in their place, so it has deleted the copy ${copy}`
}

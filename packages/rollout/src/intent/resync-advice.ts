import { mayFail } from '@windlass/errors/may-fail'
import { whyNeeded } from '@windlass/facts/quorum'
import { crashOf } from '@windlass/target/condition'
import type { Rendered } from '@windlass/target/resource'
import type { ProposedStep } from '../change/intent.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { membersOf, quorumOf } from '../plan/members.ts'
import { serves } from '../plan/replica-state.ts'
import { commandOf } from '../store/command.ts'
import type { TargetContext } from '../store/target-context.ts'

/** Proposes to rebuild each node that crashes on the restored version, while a sibling serves with that version. */
export async function resyncAdvice(
  { target, signal }: Pick<TargetContext, 'target' | 'signal'>,
  rendered: Rendered,
): Promise<readonly ProposedStep[]> {
  const chains = rendered.workloads.filter((workload) => chainGateOf(workload))
  if (chains.length === 0) return []
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail())
  return chains.flatMap((workload) => {
    const observed = observation?.resources.find(({ id }) => id === workload.resource)
    const restored = observed?.replicas.filter(({ digest }) => digest === observed.digest) ?? []
    const donor = restored.findLast(serves)
    if (donor === undefined) return []
    const group = { members: membersOf(workload, observed), quorum: quorumOf(workload) }
    const isNeeded = whyNeeded(group, { ordinals: [donor.ordinal], outcome: 'copied' }) !== undefined
    const pause = isNeeded ? `, and that the chain may pause while ${donor.name} is copied` : ''
    return restored
      .filter((replica) => !serves(replica) && crashOf(replica) !== undefined)
      .map(
        ({ name }): ProposedStep => ({
          kind: 'person',
          task: `${name} also crashes on the old version, unlike ${donor.name}: check that its log blames its data${pause}`,
          afterwards: { ...commandOf('resync', name, '--from', donor.name), consents: isNeeded ? ['quorum-loss'] : [] },
        }),
      )
  })
}

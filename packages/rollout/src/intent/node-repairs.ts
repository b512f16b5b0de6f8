import { whyNeeded } from '@windlass/facts/quorum'
import { crashOf } from '@windlass/target/condition'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { ProposedStep } from '../change/intent.ts'
import type { Evidence } from '../findings/collect-evidence.ts'
import type { NodeStanding } from '../findings/standing-nodes.ts'
import { membersOf, quorumOf } from '../plan/members.ts'
import { serves } from '../plan/replica-state.ts'
import { type Command, commandOf } from '../store/command.ts'
import { flagOf } from '../store/consent.ts'

/** The state after a failed release, in which the old program runs again. */
interface AfterFailure {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly nodes: readonly NodeStanding[]
  readonly evidence: Evidence
}

/**
 * Proposes to rebuild each node that a failed release has replaced, and that crashes or stands still on the old program too. The
 * new program may have damaged its data, which no rollback returns. Pure.
 */
export function resyncAdvice(state: AfterFailure): readonly ProposedStep[] {
  return state.nodes.flatMap((node): ProposedStep | [] => {
    const replica = replicaOf(node, state)
    const crashes = replica !== undefined && !serves(replica) && crashOf(replica) !== undefined
    // All nodes of a stalled network stand still, and none of them is to blame.
    const standsStill = node.standsStill && state.evidence.failure.excuse !== 'stalled-network'
    if (!wasReplaced(node, state.evidence) || !(crashes || standsStill)) return []
    const finding = `${node.name} also ${crashes ? 'crashes' : 'stands still'} on the old version`
    const donor = donorFor(node, state)
    if (donor === undefined) {
      const task = `${finding}, and no other node has its chain. If its log blames its data, pass the URL or file of a snapshot to \`windlass resync ${node.name} --from\``
      return { kind: 'person', task }
    }
    const isNeeded = pausesChain(donor, state)
    const pause = isNeeded ? `, and that the chain may pause while ${donor.name} is copied` : ''
    return {
      kind: 'person',
      task: `${finding}: check that its log blames its data${pause}`,
      afterwards: {
        ...commandOf('resync', node.name, '--from', donor.name),
        consents: isNeeded ? ['quorum-loss'] : [],
      },
    }
  })
}

/** Advises the consent if a release has failed for a network that makes no blocks with the old version either. Pure. */
export function haltedNetworkAdvice(
  { evidence, nodes }: Pick<AfterFailure, 'evidence' | 'nodes'>,
  command: Command | undefined,
): readonly ProposedStep[] {
  const { excuse, resource } = evidence.failure
  const isStillHalted = nodes.some((node) => node.resource === resource && node.standsStill)
  if (excuse !== 'stalled-network' || !(failedBeforeChange(evidence) || isStillHalted)) return []
  const task =
    'the network is halted on the old version too. Wait for it, or check that this change is meant to repair it'
  if (command === undefined) return [{ kind: 'person', task: `${task}, and add ${flagOf('stalled-network')}` }]
  return [{ kind: 'person', task, afterwards: { ...command, consents: ['stalled-network'] } }]
}

function failedBeforeChange({ failure, operations }: Evidence): boolean {
  const gate = operations.find(({ id }) => id === failure.operation)
  return gate?.kind === 'gate' && gate.scope.kind === 'network'
}

/** Returns a node's replica if it has the revision that is applied. */
function replicaOf({ resource, name }: NodeStanding, { observation }: AfterFailure): ObservedReplica | undefined {
  const observed = observation.resources.find(({ id }) => id === resource)
  return observed?.replicas.find((one) => one.name === name && one.digest === observed.digest)
}

/** A node that the release has blamed counts too, because an earlier attempt may have replaced it. */
function wasReplaced({ resource, ordinal }: NodeStanding, evidence: Evidence): boolean {
  const { failure, operations, events } = evidence
  const isBlamed =
    failure.resource === resource &&
    !failedBeforeChange(evidence) &&
    (failure.ordinals.length === 0 || failure.ordinals.includes(ordinal))
  const hasStarted = (id: string) => events.some((one) => one.type === 'operation-started' && one.operation === id)
  return (
    isBlamed ||
    operations
      .filter((one) => one.resource === resource && hasStarted(one.id))
      .some((one) =>
        one.kind === 'replace-replica' ? one.ordinal === ordinal : one.kind === 'apply' && one.replicas === 'all',
      )
  )
}

/** Chooses a node of the same network, also of another component. It may stand still, if only the broken node has cut it off. */
function donorFor(broken: NodeStanding, state: AfterFailure): NodeStanding | undefined {
  const isOfNetwork = ({ resource, network }: NodeStanding) =>
    resource === broken.resource || (network !== undefined && network === broken.network)
  const isSound = (node: NodeStanding) => {
    const replica = replicaOf(node, state)
    const isSuspect = node.standsStill && wasReplaced(node, state.evidence)
    return node !== broken && node.height !== undefined && replica !== undefined && serves(replica) && !isSuspect
  }
  const candidates = state.nodes.filter((node) => isOfNetwork(node) && isSound(node))
  // A copy may stop its donor, and a validator would miss blocks.
  return candidates.findLast(({ isValidator }) => !isValidator) ?? candidates.at(-1)
}

function pausesChain({ resource, ordinal }: NodeStanding, { rendered, observation }: AfterFailure): boolean {
  const workload = rendered.workloads.find((one) => one.resource === resource)
  const observed = observation.resources.find(({ id }) => id === resource)
  const group = { members: membersOf(workload, observed), quorum: quorumOf(workload) }
  return whyNeeded(group, { ordinals: [ordinal], outcome: 'copied' }) !== undefined
}

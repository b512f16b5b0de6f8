import { type Beacon, dutiesGateOf, findSyncedBeacon } from '@windlass/facts/beacon'
import { askRegistered } from '@windlass/facts/beacon-keys'
import type { NodeContext } from '@windlass/facts/replica-call'
import { elapsedText } from '@windlass/interfaces/duration-text'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'
import type { Observation } from '@windlass/target/observation'
import { isProcessSet } from '@windlass/target/resource-id'
import { z } from 'zod'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { serves } from '../plan/replica-state.ts'
import { type Stop, stopsOf } from '../plan/stops.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { flagOf } from '../store/consent.ts'

/** An operation that keeps a working Ethereum validator from signing, by stopping the validator or its only beacon node. */
interface Interruption {
  readonly operation: string
  readonly component: string
  readonly spec: DutiesGateSpec
  readonly isOwn: boolean
  /** Whether the replicas restart automatically. A permanent stop may be an emergency, so it never waits for a proposal. */
  readonly isBrief: boolean
  /** Whether the node syncs again from nothing before it serves. */
  readonly isResync: boolean
}

const mostWaitedEpochs = 2

/** Finds the operations of a plan that interrupt signing. A replica that has failed signs nothing anyway. Pure. */
export function interruptionsOf(
  { operations, rendered, clientSwitches = [] }: RunnablePlan,
  observation: Observation,
): readonly Interruption[] {
  const servingIn = (resource: string | undefined) =>
    observation.resources.find(({ id }) => id === resource)?.replicas.filter(serves) ?? []
  const endsAll = ({ resource, ordinals, outcome }: Stop) => {
    if (outcome === 'updated' && observation.differences?.find(({ id }) => id === resource)?.replicas === 'stay')
      return false
    // The snapshot of a volume stops no pod.
    if (outcome === 'copied' && !isProcessSet(resource)) return false
    return servingIn(resource).length > 0 && servingIn(resource).every(({ ordinal }) => ordinals.includes(ordinal))
  }
  return rendered.workloads.flatMap((workload) => {
    const spec = dutiesGateOf(workload)
    if (spec === undefined || servingIn(workload.resource).length === 0) return []
    const chain = spec.beaconNodes ? undefined : rendered.workloads.find(({ component }) => component === spec.chain)
    // A switch of client removes the validator and applies it later, so the removal is what must wait for a proposal.
    const isBrief = ({ resource, outcome }: Stop) =>
      clientSwitches.some((one) => one.resource === resource)
        ? outcome === 'removed'
        : ['restarted', 'updated', 'copied'].includes(outcome)
    return operations.flatMap((operation) =>
      stopsOf(operation, rendered, observation)
        .filter((stop) => [workload.resource, chain?.resource].includes(stop.resource) && endsAll(stop))
        .map((stop) => ({
          operation: operation.id,
          component: workload.component,
          spec,
          isOwn: stop.resource === workload.resource,
          isBrief: isBrief(stop),
          isResync: resyncs(operations, stop.resource),
        })),
    )
  })
}

function resyncs(operations: RunnablePlan['operations'], resource: string): boolean {
  return operations
    .filter((one) => one.resource === resource)
    .some((one) =>
      one.kind === 'restart-replica'
        ? one.task?.words[0] === 'resync'
        : one.kind === 'reset-directory' && one.name === 'execution' && one.how !== 'undo',
    )
}

function absenceInWords({ isBrief, isResync }: Interruption): string {
  if (isResync) return ' and syncs again, which takes many hours on mainnet'
  return isBrief ? ', usually for less than an epoch' : ''
}

/** Returns a warning for each interrupted validator, with the cost of the interruption and the upcoming duties. */
export function dutyWarnings(
  context: NodeContext,
  interruptions: readonly Interruption[],
  waits: boolean,
): Promise<readonly string[]> {
  // Prefer the validator's own restart, which interrupts signing for longer than a restart of its beacon node.
  const ownLast = interruptions.toSorted(
    (one, other) => Number(one.isOwn) - Number(other.isOwn) || Number(one.isBrief) - Number(other.isBrief),
  )
  const warnings = [...new Map(ownLast.map((one) => [one.component, one])).values()].map(async (interruption) => {
    const { component, spec, isOwn } = interruption
    const cost = isOwn
      ? `${component} stops signing. With doppelganger protection, it also misses two or three epochs after its start.`
      : `${component} cannot sign while ${spec.chain} is away${absenceInWords(interruption)}.`
    const ahead = await askProposals(context, spec)
    if (ahead === undefined) return `${cost} Its duties cannot be read, so nothing waits for them.`
    const { beacon, slots, lastEpoch } = ahead
    const [slot] = slots
    const sentences = [cost]
    if (slot === undefined)
      sentences.push(`It has no proposal up to epoch ${lastEpoch}; later ones cannot be known yet.`)
    else {
      const when = slot === beacon.presentSlot ? 'which has begun' : `in ${elapsedText(timeTo(slot, beacon))}`
      sentences.push(
        `Its next proposal is in slot ${slot}, ${when}; those after epoch ${lastEpoch} cannot be known yet.`,
      )
    }
    if (waits && slot !== undefined && fallsIntoGap(slot, beacon, interruption))
      sentences.push(`This waits for it, unless you pass ${flagOf('missed-proposal')}.`)
    if (await isInSyncCommittee(beacon, spec))
      sentences.push('It is in the sync committee, which lasts too long to wait for.')
    return sentences.join(' ')
  })
  return Promise.all(warnings)
}

/**
 * Returns a hook that delays an operation until after the proposals that it would cause a validator to miss. The total
 * wait is limited to two epochs or `mostMs`.
 */
export function awaitingProposals(
  context: NodeContext,
  interruptions: readonly Interruption[],
  mostMs: number,
): NonNullable<RunPlanOptions['awaitMoment']> {
  const { clock } = context
  let waitedMs = 0
  const nextProposal = async (interruption: Interruption, signal: AbortSignal) => {
    const { beacon, slots: [slot] = [] } = (await askProposals({ ...context, signal }, interruption.spec)) ?? {}
    if (!beacon || slot === undefined || !fallsIntoGap(slot, beacon, interruption)) return []
    const ms = timeTo(slot + 1, beacon)
    return waitedMs + ms > Math.min(mostMs, mostWaitedEpochs * beacon.epochMs) ? [] : [{ ...interruption, slot, ms }]
  }
  return async ({ id }: AnyOperation, report, signal) => {
    const own = interruptions.filter(({ operation, isBrief }) => operation === id && isBrief)
    for (;;) {
      const [next] = (await Promise.all(own.map((one) => nextProposal(one, signal)))).flat()
      if (next === undefined) return
      report(`waiting ${elapsedText(next.ms)} for the proposal of ${next.component} in slot ${next.slot}`)
      const untilMs = waitedMs + next.ms
      await clock.sleep({ ms: next.ms, signal })
      // Concurrent waits count only once towards the limit.
      waitedMs = Math.max(waitedMs, untilMs)
    }
  }
}

/**
 * Whether a proposal in this slot would be missed. A restarted validator misses every proposal that is known in
 * advance, whereas a beacon node is expected back within an epoch.
 */
function fallsIntoGap(slot: number, beacon: Beacon, { isOwn, isBrief }: Interruption): boolean {
  return isBrief && (isOwn || timeTo(slot, beacon) <= beacon.epochMs)
}

function timeTo(slot: number, { presentSlot, epochMs, slotsPerEpoch }: Beacon): number {
  return ((slot - presentSlot) * epochMs) / slotsPerEpoch
}

const proposersSchema = z.array(z.object({ pubkey: z.string(), slot: z.coerce.number() }))

const genesisSchema = z.object({ genesis_time: z.coerce.number() })

/**
 * Finds a synced beacon node, and corrects its current slot with the clock. A node that considers itself synced may
 * report the slot of its newest block instead.
 */
export async function findTimedBeacon(context: NodeContext, spec: DutiesGateSpec): Promise<Beacon | undefined> {
  const beacon = await findSyncedBeacon({ ...context, spec })
  const genesis = await beacon?.ask(genesisSchema, '/eth/v1/beacon/genesis')
  if (beacon === undefined || genesis === undefined) return undefined
  const slotMs = beacon.epochMs / beacon.slotsPerEpoch
  const clockSlot = Math.floor((context.clock.nowMs() - genesis.genesis_time * 1_000) / slotMs)
  const presentSlot = Math.max(beacon.presentSlot, clockSlot)
  return { ...beacon, presentSlot, presentEpoch: Math.floor(presentSlot / beacon.slotsPerEpoch) }
}

/** Queries the upcoming slots in which the keys propose, in order. Some clients do not report the next epoch's. */
async function askProposals(context: NodeContext, spec: DutiesGateSpec) {
  const beacon = await findTimedBeacon(context, spec)
  if (beacon === undefined) return undefined
  const { presentEpoch, presentSlot, slotsPerEpoch, ask } = beacon
  const askEpoch = async (ahead: number) => {
    const epoch = presentEpoch + ahead
    const duties =
      (await ask(proposersSchema, `/eth/v1/validator/duties/proposer/${epoch}`)) ??
      (await ask(proposersSchema, `/eth/v2/validator/duties/proposer/${epoch}`))
    // Lodestar 1.5.1 gives the proposals of the next epoch the slots of the present one.
    return duties?.map(({ pubkey, slot }) => ({ pubkey, slot: epoch * slotsPerEpoch + (slot % slotsPerEpoch) }))
  }
  const [present, next] = await Promise.all([askEpoch(0), askEpoch(1)])
  if (present === undefined) return undefined
  const epochs = [present, next]
  const own = epochs
    .flatMap((duties) => duties ?? [])
    .filter(({ pubkey, slot }) => slot >= presentSlot && spec.publicKeys.includes(pubkey))
  return {
    beacon,
    slots: own.map(({ slot }) => slot).toSorted((a, b) => a - b),
    lastEpoch: presentEpoch + epochs.findLastIndex((duties) => duties !== undefined),
  }
}

async function isInSyncCommittee(beacon: Beacon, { publicKeys }: DutiesGateSpec): Promise<boolean> {
  const indexes = (await askRegistered(beacon, publicKeys))?.map(({ index }) => index) ?? []
  const path = `/eth/v1/validator/duties/sync/${beacon.presentEpoch}`
  return indexes.length > 0 && Boolean((await beacon.ask(z.array(z.unknown()), path, indexes))?.length)
}

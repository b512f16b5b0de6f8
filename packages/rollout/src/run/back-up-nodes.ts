import { CodedError } from '@windlass/errors/coded-error'
import { answeringNodes, askStatuses, newestStatus } from '@windlass/facts/chain-facts'
import { chainSpanMs, sampleIntervalMs } from '@windlass/facts/chain-times'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { Witness } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import { powerOf } from '@windlass/facts/voting-power'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { ObservedReplica } from '@windlass/target/observation'
import { nodeWitnessesOf } from '../gates/voter-witnesses.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../store/target-context.ts'
import { volumesOf } from './choose-backups.ts'
import { takeBackup, type VolumeWork } from './volume-operations.ts'

interface Nodes extends VolumeWork, TargetContext {
  readonly spec: ChainGateSpec
  readonly replicas: readonly ObservedReplica[]
  /** The nodes that need these, such as the validator behind sentries. */
  readonly dependents: readonly Witness[]
  readonly startedMs: number
}

const hangMs = 10_000
/** A node relays votes only some time after it has caught up. */
const settlingBlocks = 2

/** Takes a backup. If that stops nodes of CometBFT, it does so without cutting off their validator or holding up their upgrade. */
export async function backUpNodes(
  work: VolumeWork & TargetContext,
  resource: string,
  beforeRelease: RunnablePlan['beforeRelease'],
): Promise<void> {
  const { target, clock, rendered, signal } = work
  const spec = chainGateOf(rendered.workloads.find((one) => one.resource === resource))
  const stopsNodes = volumesOf(target)
    .backedUp(rendered)
    .some((one) => one.resource === resource && one.stopsReplicas)
  if (spec === undefined || !isCometBft(spec) || !stopsNodes) return takeBackup(work, beforeRelease)

  const observation = await target.observe({ isQuick: true, signal })
  const replicas = observation.resources.find(({ id }) => id === resource)?.replicas ?? []
  const users = rendered.resources.filter(({ needs }) => needs.includes(resource)).map(({ id }) => id)
  const workloads = rendered.workloads.filter((one) => users.includes(one.resource))
  const dependents = nodeWitnessesOf(work, workloads, observation)
  const nodes = { ...work, spec, replicas, dependents, startedMs: clock.nowMs() }
  if (!beforeRelease?.isHalted)
    return takeBackup({ ...work, inTurn: (name, copy) => copyInTurn(nodes, name, copy) }, beforeRelease)
  await refuseHungNodes(nodes)
  return takeBackup(work, beforeRelease)
}

/** Throws `ROLLOUT_BACKUP_FAILED` if a node hangs. To stop it may take minutes, in which no other node is upgraded. */
async function refuseHungNodes(nodes: Nodes): Promise<void> {
  const { clock, spec, replicas } = nodes
  const startedMs = clock.nowMs()
  const queries = replicas.map(async ({ name, ordinal }) => {
    const { state } = await sourceOf(spec).head({ ...nodes, ordinal, callMs: hangMs })
    // A node that has exited at the halt refuses the connection at once.
    return state === 'silent' && clock.nowMs() - startedMs > hangMs / 2 ? name : []
  })
  const [hung] = (await Promise.all(queries)).flat()
  if (hung !== undefined) throw backupFailed(`${hung} hangs, so stopping it for its copy would hold up the upgrade.`)
}

/**
 * Copies a node, and waits until it follows the chain again with as many peers as before. Its open port does not show that.
 * Throws `ROLLOUT_BACKUP_FAILED` if it stays behind, or if its stop could cut off a validator.
 */
async function copyInTurn(nodes: Nodes, name: string, copy: () => Promise<void>): Promise<void> {
  const { clock, signal, spec, replicas, report } = nodes
  if (replicas.length < 2) return copy()
  await awaitSecondPeer(nodes, name)
  const before = await standingOf(nodes, name)
  await copy()
  if (before.lagBlocks > spec.maxLagBlocks) return

  report(`waiting until ${name} follows the chain again`)
  const stallMs = chainSpanMs('stall', spec)
  let closest = { lagBlocks: Number.POSITIVE_INFINITY, atMs: clock.nowMs() }
  let joinedAtHeight = Number.POSITIVE_INFINITY
  for (; ; await clock.sleep({ ms: sampleIntervalMs(spec), signal })) {
    const { height, lagBlocks, peers } = await standingOf(nodes, name)
    if (lagBlocks < closest.lagBlocks) closest = { lagBlocks, atMs: clock.nowMs() }
    if (lagBlocks <= 1 && peers >= before.peers) joinedAtHeight = Math.min(joinedAtHeight, height)
    if (height >= joinedAtHeight + settlingBlocks) return
    if (clock.nowMs() - closest.atMs < stallMs) continue
    // The chain may stand still, and public peers need not come back.
    if (lagBlocks <= spec.maxLagBlocks) return
    if (clock.nowMs() - closest.atMs >= stallMs + chainSpanMs('silence', spec))
      throw backupFailed(`${name} does not catch up after its copy, so no further node is stopped.`)
  }
}

/**
 * Waits while a validator that needs these nodes has only one peer, which may be the node that is about to stop. CometBFT's pauses
 * between two dials grow to twice the time that a peer has been away, and it can forget a peer that shuts down during a dial.
 * Throws `ROLLOUT_BACKUP_FAILED` if no second peer comes.
 */
async function awaitSecondPeer(nodes: Nodes, name: string): Promise<void> {
  const { clock, signal, spec, startedMs, report } = nodes
  const untilMs = clock.nowMs() + 2 * (clock.nowMs() - startedMs) + chainSpanMs('stall', spec)
  for (; ; await clock.sleep({ ms: sampleIntervalMs(spec), signal })) {
    const [validator] = await validatorsWithOnePeer(nodes)
    if (validator === undefined) return
    report(`waiting until ${validator} has a second peer`)
    if (clock.nowMs() < untilMs) continue
    throw backupFailed(
      `${name} is not stopped for its backup, because it may be the only peer of ${validator}.`,
      `Make the validator and each sentry list the other under \`persistent_peers\`, and run \`windlass restart ${validator}\`.`,
    )
  }
}

async function validatorsWithOnePeer({ dependents }: Nodes): Promise<readonly string[]> {
  const asked = await Promise.all(dependents.map((node) => askStatuses({ ...node, replicas: [node] })))
  return answeringNodes({ nodes: asked.flat() })
    .filter((node) => (powerOf(node) ?? 0) > 0 && node.status.peers.length === 1)
    .map(({ name }) => name)
}

/** Compares a node with the highest one. The lag of a silent node is infinite. */
async function standingOf(nodes: Nodes, name: string) {
  const facts = { nodes: await askStatuses(nodes) }
  const own = answeringNodes(facts).find((node) => node.name === name)?.status
  if (own === undefined) return { height: 0, lagBlocks: Number.POSITIVE_INFINITY, peers: 0 }
  const bestHeight = (newestStatus(facts) ?? own).height
  return { height: own.height, lagBlocks: bestHeight - own.height, peers: own.peers.length }
}

function backupFailed(message: string, hint = 'Run `windlass diagnose`.'): CodedError {
  return new CodedError('ROLLOUT_BACKUP_FAILED', message, { hint })
}

import { askValidatorKeys } from '@windlass/facts/ask-keys'
import { withDeadline } from '@windlass/facts/clock'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { Unverified } from '@windlass/facts/gate-state'
import { groupInWords, isPunished } from '@windlass/facts/validator-key'
import { elapsedText } from '@windlass/interfaces/duration-text'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { observeChains } from '../../findings/observe-chains.ts'
import { readBaseline } from '../../gates/baseline-record.ts'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { TargetContext } from '../../store/target-context.ts'
import type { CheckContext } from './check-row.ts'

interface ChosenReplicas {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly replicas: readonly string[]
}

/** A stop may be an emergency, so it does not wait long for the chain. */
const limits = { callMs: 2_000, totalMs: 5_000 }

/** Says for each Cosmos validator among the replicas how long it may be stopped before its chain jails it. */
export async function jailWarnings(context: TargetContext, stop: ChosenReplicas): Promise<readonly string[]> {
  const { seen, before = {} } = (await askStandings(context, stop)) ?? {}
  return stop.replicas.flatMap((name) => {
    const key = seen?.keys.find(({ replica }) => replica === name)
    if (key === undefined && before[name]?.power)
      return `${name} may be jailed while it is stopped. No node has said how long the chain allows.`
    if (key?.allowance === undefined) return []
    const { misses, leftMs } = key.allowance
    const outlook = `The chain allows ${name} to miss ${misses} more blocks, so it can be jailed in ${elapsedText(leftMs)}.`
    return seen?.hasWitness ? outlook : `${outlook} Without another node or a \`reference\`, no warning will follow.`
  })
}

/** Lists the started replicas that pass their gates but cannot vote, because the chain has jailed their keys. */
export async function jailedKeys(
  context: TargetContext,
  rendered: Rendered,
  replicas: readonly string[],
): Promise<readonly Unverified[]> {
  if (!rendered.workloads.some((workload) => holdsVotingKeys(chainGateOf(workload)))) return []
  const observation = await context.target.observe({ isQuick: true, signal: context.signal })
  const { seen } = (await askStandings(context, { rendered, observation, replicas })) ?? {}
  return (seen?.keys ?? [])
    .filter((key) => replicas.includes(key.replica ?? '') && (key.state === 'jailed' || isPunished(key)))
    .map((key) => ({
      what: `${key.replica} does not vote: ${groupInWords([key])}`,
      command: 'windlass diagnose',
      kind: 'jailed-key',
      replica: key.replica,
    }))
}

/** Lists the keys against which recent blocks hold evidence of a duplicate vote. Their nodes pass every gate. */
export async function doubleSigningKeys(now: CheckContext): Promise<readonly Unverified[]> {
  const { release, observation, snapshot } = now
  const replicas = observation.resources.flatMap((resource) => resource.replicas.map(({ name }) => name))
  const seen = snapshot
    ? snapshot.validators
    : (await askStandings(now, { rendered: release.rendered, observation, replicas }))?.seen
  return (seen?.keys ?? [])
    .filter((key) => key.duplicateVoteHeight)
    .map(({ id, replica = id, duplicateVoteHeight }) => ({
      what: `the key of ${replica} has voted twice at height ${duplicateVoteHeight}, so a second signer may be running`,
      command: 'windlass diagnose',
      kind: 'double-vote',
      replica,
    }))
}

/** Asks the chain for the state of the stack's keys. Returns undefined if none of the replicas is a running CometBFT node. */
async function askStandings(
  { target, clock, signal }: TargetContext,
  { rendered, observation, replicas }: ChosenReplicas,
) {
  const workloads = rendered.workloads.filter((workload) => {
    const spec = chainGateOf(workload)
    return spec !== undefined && isCometBft(spec)
  })
  const nodes = observation.resources
    .filter(({ id }) => workloads.some(({ resource }) => resource === id))
    .flatMap((resource) => resource.replicas)
  if (!nodes.some(({ name }) => replicas.includes(name))) return undefined

  const { nodes: before } = await readBaseline(target.records, signal)
  const task = async (limited: AbortSignal) => {
    const look = { target, clock, signal: limited, callMs: limits.callMs }
    const chains = await observeChains({ ...look, rendered: { ...rendered, workloads }, observation })
    const { keys } = await askValidatorKeys({ ...look, chains: chains.map((chain) => ({ ...chain, before })) })
    const hasWitness = chains.some(
      ({ spec, facts }) => spec.reference !== undefined || facts.nodes.some(({ name }) => !replicas.includes(name)),
    )
    return { keys, hasWitness }
  }
  const asked = await withDeadline({ clock, ms: limits.totalMs, signal, task })
  return { seen: asked.state === 'done' ? asked.value : undefined, before }
}

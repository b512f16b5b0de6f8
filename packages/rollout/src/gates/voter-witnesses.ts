import { externalNodes } from '@windlass/facts/chain-spec'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { VoteQuery, Witness } from '@windlass/facts/foreign-votes'
import type { NodeBaseline } from '@windlass/facts/node-baseline'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Claim, Holder } from '@windlass/target/claim'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import type { VoterFile } from '@windlass/target/voter-file'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../store/target-context.ts'

/** Whether the nodes of a chain vote with CometBFT keys of their own. */
export function holdsVotingKeys(spec: ChainGateSpec | undefined): spec is ChainGateSpec {
  return spec !== undefined && isCometBft(spec) && spec.custom?.signs !== false && !spec.custom?.remoteSigner
}

/** Reads the key files of a replica. The configured key of its home takes precedence over those in its secrets and mounts. */
export function voterFilesOf({ target }: TargetContext, { inputs }: Holder, replica: string): readonly VoterFile[] {
  const read = (claim: Claim) => target.keys?.findVoters(claim) ?? []
  const inHome = read({ kind: 'directory', name: replica })
  const isSettled = inHome.some(({ isConfigured }) => isConfigured)
  return [...inHome, ...inputs.flatMap(read).map((file) => (isSettled ? { ...file, isConfigured: false } : file))]
}

/** Builds the query for a replica that does not run: its last known key if that is unchanged, and otherwise every key it has. */
export function voteQueryOf(files: readonly VoterFile[], { id, network }: NodeBaseline = {}): VoteQuery {
  const configured = files.filter(({ isConfigured }) => isConfigured)
  const isUnchanged = id !== undefined && (configured.length === 0 || configured.some((file) => file.id === id))
  const keys = isUnchanged ? [id] : [...new Set(files.map((file) => file.id))]
  const used = files.filter((file) => keys.includes(file.id))
  return {
    keys,
    lastVoteHeight: Math.max(0, ...used.map(({ lastVoteHeight = 0 }) => lastVoteHeight)) || undefined,
    networks: [network, ...used.map((file) => file.network)].filter((name) => name !== undefined),
  }
}

export interface WitnessSearch {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly spec: ChainGateSpec
  readonly replica: string
}

/** Lists the references, external nodes and running nodes that can testify for a replica. Stopped nodes are no witnesses. */
export function witnessesOf({ target, clock, signal }: TargetContext, search: WitnessSearch): readonly Witness[] {
  const { rendered, observation, replica } = search
  const context = { target, clock, signal }
  const nodes = nodeWitnessesOf(context, rendered.workloads, observation).filter(({ name }) => name !== replica)
  const stoppedHosts = observation.resources
    .flatMap(({ stopped = [] }) => stopped)
    .flatMap(({ addresses }) => Object.values(addresses))
  // A validator often leaves the reference to its sentries.
  const sentries = sentryChains(rendered.workloads)
  const references = [search.spec.reference ?? sentries.flatMap(({ spec }) => spec.reference ?? [])]
    .flat()
    .map((reference, index, all) => {
      const name = all.length > 1 ? `reference ${index + 1}` : 'the reference'
      return { ...context, spec: search.spec, component: '', ordinal: 0, reference, name }
    })
    .filter(({ reference }) => typeof reference !== 'string' || !stoppedHosts.includes(hostOf(reference)))
  return [...references, ...nodes]
}

/** Lists the external and the running CometBFT nodes of these workloads. */
export function nodeWitnessesOf(
  { target, clock, signal }: TargetContext,
  workloads: readonly Workload[],
  observation: Observation,
): readonly Witness[] {
  return cometBftChains(workloads).flatMap(({ resource, component, spec }) => {
    const observed = observation.isAllStopped ? undefined : observation.resources.find(({ id }) => id === resource)
    const chain = { target, clock, signal, spec, component: observed?.component ?? component }
    const nodes = spec.external ? externalNodes(spec) : (observed?.replicas ?? [])
    return nodes.map(({ name, ordinal }) => ({ ...chain, name, ordinal }))
  })
}

/** Selects the CometBFT workloads that do not vote. */
export function sentryChains(workloads: readonly Workload[]) {
  return cometBftChains(workloads).filter(({ spec }) => spec.custom?.signs === false)
}

function cometBftChains(workloads: readonly Workload[]) {
  return workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    return spec && isCometBft(spec) ? { ...workload, spec } : []
  })
}

function hostOf(url: string): string {
  return URL.parse(url)?.host.replace(/^localhost:/, '127.0.0.1:') ?? ''
}

import type { DutiesGateSpec, GateSpec } from '@windlass/interfaces/gate-spec'
import { dutiesGateOf, findSyncedBeacon } from '../ask/beacon.ts'
import { isCometBft } from '../ask/cosmos-upgrade.ts'
import { signedBlocks } from '../ask/described-node.ts'
import type { NodeContext } from '../ask/replica-call.ts'
import { askBeaconKeys, hasDuties, type ReadEpochs } from '../keys/beacon-keys.ts'
import { askCommits, isBlockAfter, newestVoteHeight } from '../keys/commits.ts'
import { askCosmosKey } from '../keys/cosmos-keys.ts'
import { askDuplicateVotes } from '../keys/duplicate-votes.ts'
import type { ValidatorKey } from '../keys/validator-key.ts'
import type { ObservedChain } from './ask-chains.ts'
import {
  findReferenceWitness,
  findStackWitness,
  findWitnesses,
  type Witness,
  type WitnessContext,
} from './chain-witness.ts'

/** What the chains report about validator keys. */
export interface KeyReport {
  readonly keys: readonly ValidatorKey[]
  /** The components with a key whose state or duties could not be read. */
  readonly unreadable: readonly string[]
  /** The network's height for each CometBFT component. A witness reports it even while the component is down. */
  readonly networkHeights?: Readonly<Record<string, number>>
}

/** A stopped node of a CometBFT chain, with the consensus address that it had. */
export interface StoppedVoter extends Pick<ObservedChain, 'component' | 'resource' | 'spec'> {
  readonly replica: string
  readonly id: string
  readonly network: string | undefined
  readonly stoppedAtMs: number
}

interface KeyQueryContext extends WitnessContext {
  readonly workloads?: readonly { readonly component: string; readonly gates: readonly GateSpec[] }[]
  readonly stopped?: readonly StoppedVoter[]
}

/** Reads the state of the keys that validator clients and voting nodes hold, and of those that external chains list. */
export async function askValidatorKeys(context: KeyQueryContext): Promise<KeyReport> {
  const { chains, workloads = [], stopped = [] } = context
  const ethereumGates = [
    ...workloads.map((workload) => ({ component: workload.component, spec: dutiesGateOf(workload) })),
    ...chains.map((chain) => ({ component: chain.component, spec: listedKeysGate(chain) })),
  ]
  const runningReports = await Promise.all([
    ...ethereumGates.flatMap(({ component, spec }) => (spec ? askEthereumKeys(context, component, spec) : [])),
    ...chains.filter(({ spec }) => isCometBft(spec)).map((chain) => askCometBftKeys(context, chain)),
  ])
  const runningKeys = runningReports.flatMap(({ keys }) => keys)
  // A stopped node's key may have moved to another node, whose report already covers it.
  const stillStopped = stopped.filter(({ id }) => !runningKeys.some((key) => key.id === id))
  const stoppedReports = await Promise.all(stillStopped.map((voter) => askStoppedKey(context, voter)))
  const reports = [...runningReports, ...stoppedReports]
  return {
    keys: reports.flatMap(({ keys }) => keys),
    unreadable: [...new Set(reports.flatMap(({ unreadable }) => unreadable))],
    networkHeights: Object.assign({}, ...runningReports.map(({ networkHeights }) => networkHeights)),
  }
}

/** Reads the key of a stopped validator, whose missed blocks the chain keeps counting. */
async function askStoppedKey(
  context: KeyQueryContext,
  { replica, id, network, stoppedAtMs, ...place }: StoppedVoter,
): Promise<KeyReport> {
  const { component } = place
  const chain = { ...place, facts: { atMs: context.clock.nowMs(), nodes: [] } }
  // The reference comes first, because it is certain to be on the stopped node's network.
  const witness = (await findReferenceWitness(context, chain)) ?? findStackWitness(context, chain, network)
  if (witness === undefined) return { keys: [], unreadable: [component] }
  const { node, head, voters } = witness
  const hasPower = voters?.some((voter) => voter.id === id)
  const [standing, commits] = await Promise.all([
    askCosmosKey(node, { id, hasPower, head }),
    askCommits(node, head.height - 1, signedBlocks),
  ])
  const voteHeight = newestVoteHeight(commits, id)
  const votesElsewhere = (voteHeight > 0 && (await isBlockAfter(node, voteHeight, stoppedAtMs))) || undefined
  const key = { component, id, replica, isStopped: true, votesElsewhere }
  if (standing === undefined)
    return { keys: hasPower || votesElsewhere ? [{ ...key, state: 'active' }] : [], unreadable: [component] }
  return { keys: standing.state === 'unknown' ? [] : [{ ...key, ...standing }], unreadable: [] }
}

/** Describes the keys that an external Ethereum chain lists as a duties gate, so they are read like a validator's. */
function listedKeysGate({ component, spec: { source, publicKeys, external = [] } }: ObservedChain) {
  if (source !== 'ethereum' || publicKeys === undefined) return undefined
  const beaconNodes = external.flatMap(({ addresses }) => addresses['beacon'] ?? [])
  return { kind: 'validator-duties', chain: component, nodes: 0, beaconNodes, publicKeys, waitMs: 0 } as const
}

/** Caches epochs by target, and then by chain and public keys, so that a process that polls reads each epoch once. */
const epochCaches = new WeakMap<NodeContext['target'], Map<string, ReadEpochs>>()

async function askEthereumKeys(context: KeyQueryContext, component: string, spec: DutiesGateSpec): Promise<KeyReport> {
  const targetCache = epochCaches.get(context.target) ?? new Map<string, ReadEpochs>()
  const cacheKey = [spec.chain, ...spec.publicKeys].join()
  const epochs = targetCache.get(cacheKey) ?? new Map()
  epochCaches.set(context.target, targetCache.set(cacheKey, epochs))
  const beacon = await findSyncedBeacon({ ...context, spec })
  const found = beacon && (await askBeaconKeys(beacon, spec.publicKeys, epochs))
  const isComplete = found?.every(({ state, duties }) => duties !== undefined || !hasDuties(state))
  return { keys: found?.map((key) => ({ component, ...key })) ?? [], unreadable: isComplete ? [] : [component] }
}

/** Reads the keys that a CometBFT chain lists or that its nodes hold. A silent node counts with its last known key. */
async function askCometBftKeys(context: KeyQueryContext, chain: ObservedChain): Promise<KeyReport> {
  const { component, spec, facts, before } = chain
  const { publicKeys = [] } = spec
  const replicaByKey = new Map<string, string | undefined>(publicKeys.map((id) => [id, undefined]))
  for (const node of facts.nodes) {
    const id = node.state === 'answers' ? node.status.custom?.id : before?.[node.name]?.id
    if (id !== undefined) replicaByKey.set(id, node.name)
  }
  const [recordedNetwork] = facts.nodes.flatMap(({ name }) => before?.[name]?.network ?? [])
  const witnesses = await findWitnesses(context, chain, recordedNetwork)
  const [witness] = witnesses
  const expectedVoters = [...replicaByKey].filter(([, replica = '']) => spec.custom?.signs || before?.[replica]?.power)
  if (witness === undefined)
    return { keys: [], unreadable: publicKeys.length + expectedVoters.length > 0 ? [component] : [] }
  const { node, head, voters } = witness
  const answers = [...replicaByKey].map(async ([id, replica]): Promise<readonly ValidatorKey[]> => {
    const hasPower = voters?.some((voter) => voter.id === id)
    const standing = await askStanding(witnesses, id)
    if (standing === undefined) return hasPower ? [{ component, id, replica, state: 'active' }] : []
    // Every node has a key, even one that was never meant to vote.
    const isValidator = standing.state !== 'unknown' || spec.custom?.signs || publicKeys.includes(id)
    return isValidator ? [{ component, id, replica, ...standing }] : []
  })
  const found = (await Promise.all(answers)).flat()
  const duplicates = found.length > 0 ? await askDuplicateVotes(node) : undefined
  const keys = found.map((key) => ({ ...key, duplicateVoteHeight: duplicates?.get(key.id) }))
  const isComplete =
    expectedVoters.every(([id]) => keys.some((key) => key.id === id)) &&
    publicKeys.every((id) => keys.some((key) => key.id === id && (key.duties || key.state !== 'active')))
  return { keys, unreadable: isComplete ? [] : [component], networkHeights: { [component]: head.height } }
}

/** Asks the witnesses in turn, because a public node may refuse queries of the application. */
async function askStanding(witnesses: readonly Witness[], id: string): ReturnType<typeof askCosmosKey> {
  for (const { node, head, voters } of witnesses) {
    const standing = await askCosmosKey(node, { id, hasPower: voters?.some((voter) => voter.id === id), head })
    if (standing !== undefined) return standing
  }
  return undefined
}

import type { DutiesGateSpec, GateSpec } from '@windlass/interfaces/gate-spec'
import { dutiesGateOf, findSyncedBeacon } from '../ask/beacon.ts'
import { isCometBft } from '../ask/cosmos-upgrade.ts'
import { askVoters, signedBlocks } from '../ask/described-node.ts'
import type { AskedNode, Head } from '../ask/node-report.ts'
import { sourceOf } from '../ask/node-source.ts'
import type { NodeContext } from '../ask/replica-call.ts'
import { answeringNodes, type ChainFacts } from '../judge/chain-facts.ts'
import { phaseOf } from '../judge/node-phase.ts'
import { askBeaconKeys, hasDuties, type ReadEpochs } from '../keys/beacon-keys.ts'
import { askCommits, isBlockAfter, newestVoteHeight } from '../keys/commits.ts'
import { askCosmosKey } from '../keys/cosmos-keys.ts'
import { askDuplicateVotes } from '../keys/duplicate-votes.ts'
import type { ValidatorKey } from '../keys/validator-key.ts'
import type { ObservedChain } from './ask-chains.ts'

export interface KeysSeen {
  readonly keys: readonly ValidatorKey[]
  /** The state or the duties of these components' keys could not be read. */
  readonly unseen: readonly string[]
  /** The height of the witness of each CometBFT component. It is known also while all nodes of the component are down. */
  readonly networkHeights?: Readonly<Record<string, number>>
}

/** A stopped node of a CometBFT chain, with the consensus address that it had. */
export interface StoppedVoter extends Pick<ObservedChain, 'component' | 'resource' | 'spec'> {
  readonly replica: string
  readonly id: string
  readonly stoppedAtMs: number
}

interface Asked extends NodeContext {
  readonly chains: readonly ObservedChain[]
  readonly workloads?: readonly { readonly component: string; readonly gates: readonly GateSpec[] }[]
  readonly stopped?: readonly StoppedVoter[]
  readonly callMs?: number
}

/** Asks the chains about the keys of validators, of nodes that vote, and those that external chains list. */
export async function askValidatorKeys(asked: Asked): Promise<KeysSeen> {
  const { chains, workloads = [], stopped = [] } = asked
  const ofEthereum = [
    ...workloads.map((workload) => ({ component: workload.component, spec: dutiesGateOf(workload) })),
    ...chains.map((chain) => ({ component: chain.component, spec: listedKeys(chain) })),
  ]
  const parts = await Promise.all([
    ...ofEthereum.flatMap(({ component, spec }) => (spec ? ethereumKeys(asked, component, spec) : [])),
    ...chains.filter(({ spec }) => isCometBft(spec)).map((chain) => cosmosKeys(asked, chain)),
  ])
  const running = parts.flatMap(({ keys }) => keys)
  const unmoved = stopped.filter(({ id }) => !running.some((key) => key.id === id))
  const ofStopped = await Promise.all(unmoved.map((voter) => stoppedKey(asked, voter)))
  const all = [...parts, ...ofStopped]
  return {
    keys: all.flatMap(({ keys }) => keys),
    unseen: [...new Set(all.flatMap(({ unseen }) => unseen))],
    networkHeights: Object.assign({}, ...parts.map(({ networkHeights }) => networkHeights)),
  }
}

/** The chain keeps counting the misses of a stopped validator. Its own reference is certain to be of its network. */
async function stoppedKey(asked: Asked, { replica, id, stoppedAtMs, ...place }: StoppedVoter): Promise<KeysSeen> {
  const { component } = place
  const chain = { ...place, facts: { atMs: asked.clock.nowMs(), nodes: [] } }
  const witness = (await referenceWitness(asked, chain)) ?? ownWitness(asked, chain)
  if (witness === undefined) return { keys: [], unseen: [component] }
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
    return { keys: hasPower || votesElsewhere ? [{ ...key, state: 'active' }] : [], unseen: [component] }
  return { keys: standing.state === 'unknown' ? [] : [{ ...key, ...standing }], unseen: [] }
}

function listedKeys({ component, spec: { source, publicKeys, external = [] } }: ObservedChain) {
  if (source !== 'ethereum' || publicKeys === undefined) return undefined
  const beaconNodes = external.flatMap(({ addresses }) => addresses['beacon'] ?? [])
  return { kind: 'validator-duties', chain: component, nodes: 0, beaconNodes, publicKeys, waitMs: 0 } as const
}

/** A process that looks again and again reads each epoch once. The inner keys are the lists of public keys. */
const readEpochs = new WeakMap<NodeContext['target'], Map<string, ReadEpochs>>()

async function ethereumKeys(asked: Asked, component: string, spec: DutiesGateSpec): Promise<KeysSeen> {
  const ofTarget = readEpochs.get(asked.target) ?? new Map<string, ReadEpochs>()
  const list = [spec.chain, ...spec.publicKeys].join()
  const read = ofTarget.get(list) ?? new Map()
  readEpochs.set(asked.target, ofTarget.set(list, read))
  const beacon = await findSyncedBeacon({ ...asked, spec })
  const found = beacon && (await askBeaconKeys(beacon, spec.publicKeys, read))
  const isSeen = found?.every(({ state, duties }) => duties !== undefined || !hasDuties(state))
  return { keys: found?.map((key) => ({ component, ...key })) ?? [], unseen: isSeen ? [] : [component] }
}

async function cosmosKeys(asked: Asked, chain: ObservedChain): Promise<KeysSeen> {
  const { component, spec, facts, before } = chain
  const { publicKeys = [] } = spec
  const replicas = new Map<string, string | undefined>(publicKeys.map((id) => [id, undefined]))
  for (const node of facts.nodes) {
    const id = node.state === 'answers' ? node.status.custom?.id : before?.[node.name]?.id
    if (id !== undefined) replicas.set(id, node.name)
  }
  const witness = ownWitness(asked, chain) ?? (await referenceWitness(asked, chain))
  const validators = [...replicas].filter(([, replica = '']) => spec.custom?.signs || before?.[replica]?.power)
  if (witness === undefined) return { keys: [], unseen: publicKeys.length + validators.length > 0 ? [component] : [] }
  const { node, head, voters } = witness
  const answers = [...replicas].map(async ([id, replica]): Promise<readonly ValidatorKey[]> => {
    const hasPower = voters?.some((voter) => voter.id === id)
    const standing = await askCosmosKey(node, { id, hasPower, head })
    if (standing === undefined) return hasPower ? [{ component, id, replica, state: 'active' }] : []
    // Every node has a key, also one that was never meant to vote.
    const isValidator = standing.state !== 'unknown' || spec.custom?.signs || publicKeys.includes(id)
    return isValidator ? [{ component, id, replica, ...standing }] : []
  })
  const found = (await Promise.all(answers)).flat()
  const duplicates = found.length > 0 ? await askDuplicateVotes(node) : undefined
  const keys = found.map((key) => ({ ...key, duplicateVoteHeight: duplicates?.get(key.id) }))
  const isSeen =
    validators.every(([id]) => keys.some((key) => key.id === id)) &&
    publicKeys.every((id) => keys.some((key) => key.id === id && (key.duties || key.state !== 'active')))
  return { keys, unseen: isSeen ? [] : [component], networkHeights: { [component]: head.height } }
}

/** A node that knows the present state of the chain. */
interface Witness {
  readonly node: AskedNode
  readonly head: Omit<Head, 'state'>
  readonly voters?: ChainFacts['voters']
}

const networkOf = ({ facts }: ObservedChain) => answeringNodes(facts)[0]?.status.network

/** A node that is behind knows only the past, so the best node of the same network answers for it, such as a sentry. */
function ownWitness(asked: Asked, chain: ObservedChain): Witness | undefined {
  const related = asked.chains.filter(
    (one) => isCometBft(one.spec) && networkOf(one) === (networkOf(chain) ?? networkOf(one)),
  )
  const witnesses = related.flatMap(({ component, spec, facts }) =>
    answeringNodes(facts)
      .filter((node) => phaseOf(node, { facts, spec }) === 'following')
      .map(({ ordinal, status: { height, network, headTimestampSeconds: timeSeconds } }) => ({
        node: { ...asked, component, spec, ordinal },
        head: { height, network, timeSeconds },
        voters: facts.voters,
      })),
  )
  if (new Set(witnesses.map(({ head }) => head.network)).size > 1) return undefined
  return witnesses.toSorted((one, other) => other.head.height - one.head.height)[0]
}

/** A single validator that is down or behind is the one that is closest to jail. */
async function referenceWitness(asked: Asked, chain: ObservedChain): Promise<Witness | undefined> {
  const { component, spec, facts } = chain
  if (facts.uncompared !== undefined && networkOf(chain) !== undefined) return undefined
  const responses = [spec.reference ?? []].flat().map(async (reference): Promise<readonly Witness[]> => {
    const node = { ...asked, component, spec, ordinal: 0, reference }
    const head = await sourceOf(spec).head(node)
    return head.state === 'answered' ? [{ node, head }] : []
  })
  const [first] = (await Promise.all(responses)).flat()
  return first && { ...first, voters: await askVoters(first.node, first.head.height) }
}

import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import { askForeignVotes, type VoteQuery } from '@windlass/facts/foreign-votes'
import type { NodeBaselines } from '@windlass/facts/node-baseline'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { maySign } from '@windlass/interfaces/signing'
import { claimsExcept, type Holder } from '@windlass/target/claim'
import { crashOf, hasCondition } from '@windlass/target/condition'
import { guardsVote } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import type { VoterFile } from '@windlass/target/voter-file'
import { readBaseline } from '../../gates/baseline-record.ts'
import { findForeignVote } from '../../gates/own-votes.ts'
import { holdsVotingKeys, voteQueryOf, voterFilesOf, witnessesOf } from '../../gates/voter-witnesses.ts'
import { chainGateOf, haltUpgradeOf } from '../../plan/chain-gate.ts'
import { lastDeployed } from '../../records/history.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { removedStops } from '../kept-stops.ts'
import { replicasOf } from '../situation.ts'
import { hasVoted } from './guarded-signer.ts'
import { type KeyStart, latestEndMs, runningKeys, type StartingReplica, startingReplicas } from './key-start.ts'
import { awaitedSentries, startingSentries } from './starting-sentries.ts'

interface VoterFacts extends ChangeFacts {
  readonly holder: Holder
  readonly spec: ChainGateSpec
  readonly recorded: NodeBaselines
  readonly late: LateQuery | undefined
}

/** A repeated query, once the plan has started sentries. */
interface LateQuery {
  readonly replicas: readonly string[]
  readonly observation: Observation
  /** Whether a sentry has caught up, so that the references need not be asked again. */
  readonly hasCaughtUp: boolean
}

const remedy = 'move its last vote here or wait for a few blocks'

/** Asks a CometBFT chain about the keys that a plan starts in one holder. */
export async function askVoterStarts(
  facts: ChangeFacts,
  holder: Holder,
  late?: LateQuery,
): Promise<readonly KeyStart[]> {
  const { changeContext, plan, situation } = facts
  const workload = plan.rendered.workloads.find(({ resource }) => resource === holder.resource)
  const spec = chainGateOf(workload)
  if (!workload || !holdsVotingKeys(spec) || isTakenOver(facts, holder)) return []
  const isAtHalt = haltUpgradeOf(workload, lastDeployed(situation.releases ?? [])?.rendered) !== undefined
  const replicas = startingReplicas(facts, holder).filter(({ name }) => late?.replicas.includes(name) ?? true)
  if (replicas.length === 0) return []
  const { nodes: recorded } = await readBaseline(changeContext.target.records, changeContext.signal)
  const voter = { ...facts, holder, spec, recorded, late }
  const starts = await Promise.all(
    replicas.map((replica) => (replica.isRunning ? askRestart(voter, replica, isAtHalt) : askStart(voter, replica))),
  )
  return starts.filter((start) => start !== undefined)
}

/** Whether any key of a replica is known before it starts. Otherwise no witness can be asked about it. */
export function hasKnownKey({ changeContext }: ChangeFacts, holder: Holder, replica: string): boolean {
  return holder.keys.length > 0 || voterFilesOf(changeContext, holder, replica).length > 0
}

/** Whether the plan takes over an existing pod or compose container. That is still signing, so its votes are expected. */
function isTakenOver({ plan, situation }: ChangeFacts, { id, resource }: Holder): boolean {
  if (situation.present.some((holder) => holder.id === id)) return false
  return (
    id.startsWith('compose/') ||
    plan.operations.some((one) => one.kind === 'apply' && one.resource === resource && one.joins)
  )
}

/** Checks the key of a replica that the user has not stopped. Its state alone does not prove that the key's votes are its own. */
async function askRestart(
  facts: VoterFacts,
  replica: StartingReplica,
  isAtHalt: boolean,
): Promise<KeyStart | undefined> {
  const { changeContext, plan, situation, holder, spec, late } = facts
  const { target, signal } = changeContext
  const { name } = replica
  const compare = async (observation: Observation): Promise<KeyStart | undefined> => {
    const vote = await findForeignVote(changeContext, { rendered: plan.rendered, observation, spec, replica: name })
    if (vote?.state !== 'yes') return undefined
    return { name, answer: { state: 'yes', keys: [vote.key] }, needsAnswer: false, remedy, isUnstopped: true }
  }
  const readLastVote = () => voteQueryOf(voterFilesOf(changeContext, holder, name)).lastVoteHeight
  const lastVoteHeight = readLastVote()
  const start = isAtHalt ? undefined : await askStart(facts, replica)
  // A supervisor compares the votes of a running node itself, once that has ended.
  if (start === undefined)
    return target.keys?.guardsStarts ? undefined : compare(late?.observation ?? situation.observation)
  if (!replica.isDown || start.answer.state !== 'yes') return start
  // A crashing node may have come back and voted while the witnesses were watched.
  const observation = await target.observe({ isQuick: true, signal })
  const now = replicasOf({ observation }, holder).find((one) => one.name === name)
  const mayHaveRun =
    now !== undefined && (!hasCondition(now, 'crashed', 'down', 'blocked') || crashOf(now)?.phase === 'retrying')
  const mayHaveVoted = lastVoteHeight === undefined ? mayHaveRun : readLastVote() !== lastVoteHeight
  return mayHaveVoted ? compare(observation) : { ...start, isUnstopped: true }
}

/** Asks the witnesses whether the keys with which a replica starts vote elsewhere. Returns undefined if there is nothing to check. */
async function askStart(facts: VoterFacts, replica: StartingReplica): Promise<KeyStart | undefined> {
  const { changeContext, plan, situation, holder, spec, late } = facts
  const { name } = replica
  const files = voterFilesOf(changeContext, holder, name)
  if (files.some(({ genesisAtMs = 0 }) => genesisAtMs > situation.observation.atMs)) return undefined
  const isRevived = replica.isDown && !files.some(({ hasRemoteSigner }) => hasRemoteSigner)
  const query =
    replica.isRunning && !isRevived ? changedKeyQuery(facts, name, files) : returningKeyQuery(facts, replica, files)
  const witnesses = witnessesOf(changeContext, {
    rendered: plan.rendered,
    observation: late?.observation ?? situation.observation,
    spec,
    replica: name,
  }).filter(({ reference }) => reference === undefined || !late?.hasCaughtUp)
  // Without a query, the key is unknown. Without keys in it, none is new here.
  if (query === undefined) return isRevived || witnesses.length === 0 ? undefined : withoutKey(facts, name)
  if (query.keys.length === 0) return undefined

  const start = { replica, isRevived, query, key: keyKindOf(facts, query, isRevived ? name : undefined) }
  const isLeftToGuard = replica.hasLostPower && start.key !== 'new' && hasVoted(query, facts.recorded[name])
  if (isLeftToGuard && changeContext.target.keys?.guardsStarts) return undefined
  return witnesses.length === 0 ? withoutWitnesses(facts, start) : askWitnesses(facts, start, witnesses)
}

/** What the stack knows about the key with which a replica starts. */
type KeyKind =
  /** It has never run here. */
  | 'new'
  /** Its node has crashed before it ever reported its key, and so has run with it already. */
  | 'unreported'
  | 'validator'
  /** Every full node has a key too, which does not vote. */
  | 'full-node'

interface Start {
  readonly replica: StartingReplica
  /** Whether the replica has crashed with its key in its own home, and starts again. */
  readonly isRevived: boolean
  readonly query: VoteQuery
  readonly key: KeyKind
}

/** `revived` is the name of the replica if that starts again after a crash. */
function keyKindOf(facts: VoterFacts, { keys }: VoteQuery, revived: string | undefined): KeyKind {
  const known = knownKeys(facts)
  if (keys.every((key) => known.includes(key)))
    return isValidator(facts) || facts.holder.mayHavePower ? 'validator' : 'full-node'
  return revived !== undefined && facts.recorded[revived]?.id === undefined ? 'unreported' : 'new'
}

function knownKeys({ situation, recorded }: VoterFacts): readonly string[] {
  return [...situation.signers.flatMap(({ keys }) => keys), ...Object.values(recorded).flatMap(({ id }) => id ?? [])]
}

function isValidator({ holder, plan }: VoterFacts): boolean {
  return holder.signs === 'yes' || plan.rendered.resources.some((one) => one.id === holder.resource && guardsVote(one))
}

/** Lets a replica start, and says why its key was not checked. */
function unchecked(name: string, reason: string): KeyStart {
  return { name, answer: { state: 'unknown', reason, isPartial: true }, needsAnswer: false, remedy }
}

function withoutKey(facts: VoterFacts, name: string): KeyStart | undefined {
  // On one machine, a home without a key usually belongs to a new full node.
  const mayVote = isValidator(facts) || (facts.holder.mayHavePower && !facts.changeContext.target.keys)
  return mayVote ? unchecked(name, 'its key cannot be read before it starts') : undefined
}

function withoutWitnesses(facts: VoterFacts, { replica, query, key }: Start): KeyStart | undefined {
  const { name, stopped } = replica
  const mayBeNewChain = (key === 'new' || key === 'unreported') && !query.lastVoteHeight
  if (key === 'full-node' || mayBeNewChain) return undefined
  if (startingSentries(facts, facts.holder).length > 0)
    return unchecked(name, 'no sentry runs yet, and it has no `reference`')
  const sentries = stopped ? stoppedSentries(facts) : []
  if (sentries.length === 0) return undefined
  const reason = `its only witnesses are stopped, so start ${sentries.join(', ')} too`
  return { name, answer: { state: 'unknown', reason, isPartial: false }, needsAnswer: true, remedy }
}

async function askWitnesses(
  facts: VoterFacts,
  { replica, isRevived, query, key }: Start,
  witnesses: ReturnType<typeof witnessesOf>,
): Promise<KeyStart | undefined> {
  const { plan, situation, holder, late } = facts
  const { name, stopped } = replica
  const wasStopped = stopped !== undefined || removedStops(situation, plan.rendered, holder).length > 0
  const needsAnswer = key === 'new' || wasStopped
  const idleSinceMs = isRevived
    ? situation.observation.atMs
    : (stopped?.readiness.sinceMs ?? latestEndMs(situation, holder))
  const answer = await askForeignVotes(witnesses, {
    ...query,
    // Use the time only if the vote height is unknown: after a boot, the stop's timestamp is later than the node's real exit.
    endedAtMs: key === 'new' || query.lastVoteHeight ? undefined : idleSinceMs,
    needsBlock: awaitedSentries(facts, holder).length > 0 && !(late && needsAnswer),
    stackKeys: [...knownKeys(facts), ...query.keys, ...keysInFiles(facts)],
  })
  return answer.state === 'unknown' && key === 'full-node' ? undefined : { name, answer, needsAnswer, remedy }
}

function stoppedSentries({ plan, situation }: VoterFacts): readonly string[] {
  return situation.observation.resources.flatMap(({ id, stopped = [] }) => {
    const spec = chainGateOf(plan.rendered.workloads.find(({ resource }) => resource === id))
    return spec && isCometBft(spec) && spec.custom?.signs === false ? stopped.map(({ name }) => name) : []
  })
}

/** The keys in the files of all replicas, including those that have never run. */
function keysInFiles({ changeContext, situation }: VoterFacts): readonly string[] {
  return situation.wanted
    .filter(({ signs }) => maySign(signs))
    .flatMap((holder) =>
      holder.addresses
        .filter(({ kind }) => kind === 'replica')
        .flatMap(({ name }) => voterFilesOf(changeContext, holder, name)),
    )
    .map(({ id }) => id)
}

/** Selects the keys that a running replica would gain with its restart. */
function changedKeyQuery(facts: VoterFacts, name: string, files: readonly VoterFile[]): VoteQuery {
  const signing = keysSigningHere(facts)
  const configured = files.filter(({ isConfigured }) => isConfigured).map(({ id }) => id)
  const { present } = facts.situation
  // If the node has never reported a key, the one in its home is the one that it runs with.
  const hasReported = facts.recorded[name]?.id ?? present.find(({ id }) => id === facts.holder.id)?.keys[0]
  const swapped = hasReported && !configured.some((id) => signing.includes(id)) ? configured : []
  const keys = [...new Set([...swapped, ...gainedKeys(facts)])].filter((id) => !signing.includes(id))
  return { ...voteQueryOf(files), keys }
}

/** Selects the keys of a replica that does not run. Returns undefined if none is known. */
function returningKeyQuery(
  facts: VoterFacts,
  { name, stopped, isDown }: StartingReplica,
  files: readonly VoterFile[],
): VoteQuery | undefined {
  const query = voteQueryOf(files, facts.recorded[name])
  const candidates = [...new Set([...(query.keys.length > 0 ? query.keys : facts.holder.keys), ...gainedKeys(facts)])]
  const signing = keysSigningHere(facts).filter((id) => !(stopped || isDown) || id !== facts.recorded[name]?.id)
  return candidates.length === 0 ? undefined : { ...query, keys: candidates.filter((id) => !signing.includes(id)) }
}

function keysSigningHere({ situation, recorded }: VoterFacts): readonly string[] {
  const { resources, isAllStopped } = situation.observation
  const running = isAllStopped ? [] : resources.flatMap(({ replicas }) => replicas)
  return [...runningKeys(situation), ...running.flatMap(({ name }) => recorded[name]?.id ?? [])]
}

/** The keys in the secrets and mounts that the holder did not have when it last ran. A start script may install them. */
function gainedKeys({ changeContext, situation, holder }: VoterFacts): readonly string[] {
  const before = situation.signers.findLast(({ id }) => id === holder.id)?.inputs ?? []
  return claimsExcept(holder.inputs, before)
    .flatMap((claim) => changeContext.target.keys?.findVoters(claim) ?? [])
    .map(({ id }) => id)
}

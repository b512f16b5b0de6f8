import type { ChainGateSpec } from '@windlass/contract/gate-spec'
import { maySign } from '@windlass/contract/signing'
import { askForeignVotes, type VoteQuery } from '@windlass/facts/foreign-votes'
import type { NodeBaselines } from '@windlass/facts/node-baseline'
import { claimsExcept, type Holder } from '@windlass/target/claim'
import { guardsVote } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import type { VoterFile } from '@windlass/target/voter-file'
import { readBaseline } from '../gates/baseline-record.ts'
import { chainGateOf, haltUpgradeOf } from '../plan/chain-gate.ts'
import { lastDeployed } from '../records/history.ts'
import type { ChangeFacts } from './apply-rules.ts'
import { type KeyStart, latestEndMs, runningKeys, type StartingReplica, startingReplicas } from './key-start.ts'
import { hasRemovedStop } from './past-signers.ts'
import { startingSentries } from './starting-sentries.ts'
import { holdsVotingKeys, voteQueryOf, voterFilesOf, witnessesOf } from './starting-voters.ts'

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

/** Asks a CometBFT chain about the keys that a plan starts in one holder, unless they were signing here already. */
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
  const replicas = startingReplicas(facts, holder)
    .filter(({ isRunning }) => !(isRunning && isAtHalt))
    .filter(({ name }) => late?.replicas.includes(name) ?? true)
  if (replicas.length === 0) return []
  const { nodes: recorded } = await readBaseline(changeContext.target.records, changeContext.signal)
  const starts = await Promise.all(
    replicas.map((replica) => askStart({ ...facts, holder, spec, recorded, late }, replica)),
  )
  return starts.filter((start) => start !== undefined)
}

/** Whether any key of a replica is known before it starts. Otherwise no witness can be asked about it. */
export function hasKnownKey({ changeContext }: ChangeFacts, holder: Holder, replica: string): boolean {
  return holder.keys.length > 0 || voterFilesOf(changeContext, holder, replica).length > 0
}

/** An adopted pod, or the container of a compose project, signs until Windlass has taken it over. */
function isTakenOver({ plan, situation }: ChangeFacts, { id, resource }: Holder): boolean {
  if (situation.present.some((holder) => holder.id === id)) return false
  return (
    id.startsWith('compose/') ||
    plan.operations.some((one) => one.kind === 'apply' && one.resource === resource && one.joins)
  )
}

async function askStart(facts: VoterFacts, replica: StartingReplica): Promise<KeyStart | undefined> {
  const { changeContext, plan, situation, holder, spec, recorded, late } = facts
  const { name, stopped } = replica
  const { observation, signers } = situation
  const files = voterFilesOf(changeContext, holder, name)
  if (files.some(({ genesisAtMs = 0 }) => genesisAtMs > observation.atMs)) return undefined
  const query = replica.isRunning ? changedKeyQuery(facts, name, files) : returningKeyQuery(facts, replica, files)
  const witnesses = witnessesOf(changeContext, {
    rendered: plan.rendered,
    observation: late?.observation ?? observation,
    spec,
    replica: name,
  }).filter(({ reference }) => reference === undefined || !late?.hasCaughtUp)
  const isValidator =
    holder.signs === 'yes' || plan.rendered.resources.some((one) => one.id === holder.resource && guardsVote(one))
  const unchecked = (reason: string): KeyStart => ({
    name,
    answer: { state: 'unknown', reason, isPartial: true },
    needsAnswer: false,
    remedy,
  })
  if (query === undefined) {
    // On one machine, a home without a key usually belongs to a new full node.
    const mayVote = isValidator || (holder.mayHavePower && !changeContext.target.findVoters)
    return mayVote && witnesses.length > 0 ? unchecked('its key cannot be read before it starts') : undefined
  }
  if (query.keys.length === 0) return undefined

  const known = [...signers.flatMap(({ keys }) => keys), ...Object.values(recorded).flatMap(({ id }) => id ?? [])]
  const isNew = query.keys.some((key) => !known.includes(key))
  // Every full node has a key too.
  const isFullNode = !isNew && !isValidator && !holder.mayHavePower
  if (witnesses.length === 0) {
    const mayBeNewChain = isNew && !query.lastVoteHeight
    if (isFullNode || mayBeNewChain || startingSentries(facts, holder).length === 0) return undefined
    return unchecked('no sentry runs yet, and it has no `reference`')
  }
  // The time is only a fallback: after a boot, a stop dates from later than the node's end.
  const endedAtMs = query.lastVoteHeight ? undefined : (stopped?.readiness.sinceMs ?? latestEndMs(situation, holder))
  const answer = await askForeignVotes(witnesses, {
    ...query,
    endedAtMs: isNew ? undefined : endedAtMs,
    stackKeys: [...known, ...query.keys, ...keysInFiles(facts)],
  })
  if (answer.state === 'unknown' && isFullNode) return undefined
  // Sentries that were stopped with the signer owe no answer, or the restart of a whole network could be refused.
  const isStopped = stopped !== undefined && !late
  return { name, answer, needsAnswer: isNew || isStopped || hasRemovedStop(situation, holder), remedy }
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
  { name, stopped }: StartingReplica,
  files: readonly VoterFile[],
): VoteQuery | undefined {
  const query = voteQueryOf(files, facts.recorded[name])
  const candidates = [...new Set([...(query.keys.length > 0 ? query.keys : facts.holder.keys), ...gainedKeys(facts)])]
  const signing = keysSigningHere(facts).filter((id) => !stopped || id !== facts.recorded[name]?.id)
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
    .flatMap((claim) => changeContext.target.findVoters?.(claim) ?? [])
    .map(({ id }) => id)
}

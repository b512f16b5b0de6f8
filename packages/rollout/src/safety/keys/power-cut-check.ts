import { askForeignVotes, askStandstill, type VoteQuery, type Witness } from '@windlass/facts/foreign-votes'
import type { NodeBaselines } from '@windlass/facts/node-baseline'
import { readBaseline } from '../../gates/baseline-record.ts'
import { isStartAccepted } from '../../gates/own-votes.ts'
import { sentryChains, voteQueryOf, witnessesOf } from '../../gates/voter-witnesses.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { pollPauseMs } from './catch-up.ts'
import { findGuardedSigner, type GuardedSigner, hasVoted } from './guarded-signer.ts'
import { type Progress, WitnessProgress } from './witness-progress.ts'

/** The key keeps waiting after `waiting` and `unwitnessed`. Every other answer is the last. */
export type PowerCutAnswer =
  /** A witness is getting closer to the present. */
  | { readonly state: 'waiting'; readonly reason: string }
  /** No witness is up to date or gains blocks, so a person has to know. */
  | { readonly state: 'unwitnessed'; readonly reason: string }
  /** Something else votes with the key. */
  | { readonly state: 'yes' }
  /** A witness that is up to date has seen no such vote. */
  | { readonly state: 'no' }
  /** The key starts without that proof. */
  | { readonly state: 'excused'; readonly reason: string }

interface IdleSigner {
  readonly replica: string
  /** A time by which its last process had ended. */
  readonly endedAtMs: number
}

/**
 * Decides whether the key of a replica may start again after its machine was down, when a spare may have taken over. Yields each
 * new answer, and keeps asking until one of them starts or holds the key.
 */
export async function* checkAfterPowerCut(context: TargetContext, idle: IdleSigner): AsyncGenerator<PowerCutAnswer> {
  const { clock, signal } = context
  const startedAtMs = clock.nowMs()
  const progress = new WitnessProgress(clock)
  let last = ''
  while (true) {
    // A deploy may bring another reference meanwhile.
    const signer = await findGuardedSigner(context, idle.replica)
    if (signer === undefined) return yield excused('it has no key of its own')
    const answer = await askOnce(context, { ...signer, ...idle }, progress)
    if (answer.state !== 'waiting' && answer.state !== 'unwitnessed') return yield answer
    if (JSON.stringify(answer) !== last) yield answer
    last = JSON.stringify(answer)
    await clock.sleep({ ms: pollPauseMs(signer.spec, clock.nowMs() - startedAtMs), signal })
  }
}

function excused(reason: string): PowerCutAnswer {
  return { state: 'excused', reason }
}

async function askOnce(
  context: TargetContext,
  signer: GuardedSigner & IdleSigner,
  progress: WitnessProgress,
): Promise<PowerCutAnswer> {
  const { replica, observation } = signer
  if (await isStartAccepted(context, replica)) return excused('a user has accepted the risk')
  if (signer.isUpgradedAtHalt) return excused('it is upgraded at a halt')
  const { nodes: recorded } = await readBaseline(context.target.records, context.signal)
  const own = voterQueryOf(context, replica, recorded)
  if (own === undefined) return excused('it has not voted with a key of its own')

  const seen = await progress.look(witnessesOf(context, signer), { observation, networks: own.networks })
  const witnesses = seen.witnesses.filter(({ name }) => !waitsFor(signer, resourceOf(signer, name)))
  // The other validators of the stack wait for a witness too.
  const unstopped = observation.resources.flatMap(({ replicas }) => replicas).map(({ name }) => name)
  const hasNoWitness = witnesses.every(({ name }) => unstopped.includes(name) && voterQueryOf(context, name, recorded))
  const absent = hasNoWitness ? absentSentries(signer) : []
  if (hasNoWitness && absent.length === 0) return excused('the stack has no witness')

  const query = {
    ...own,
    endedAtMs: own.lastVoteHeight ? undefined : signer.endedAtMs,
    stackKeys: [...own.keys, ...unstopped.flatMap((name) => recorded[name]?.id ?? [])],
  }
  const answer =
    seen.upToDate.length > 0 ? await askForeignVotes(seen.upToDate, { ...query, needsBlock: true }) : undefined
  if (answer?.state === 'yes') return { state: 'yes' }
  if (answer?.state === 'no') return judgeSentries(signer, seen)
  const awaited = absent.length > 0 ? absent : witnesses.map(({ name }) => name)
  if (!seen.isStalled) return { state: 'waiting', reason: waitInWords(awaited, seen) }
  if (answer !== undefined) return { state: 'unwitnessed', reason: answer.reason }
  const hadThird = hadThirdOfPower(query.stackKeys, recorded, replica)
  const judged = await judgeStandstill(witnesses, query, { seen, hadThird })
  if (judged.state !== 'unwitnessed' || absent.length === 0) return judged
  return { state: 'unwitnessed', reason: `its only witnesses do not run, so start ${absent.join(', ')}` }
}

/** Behind sentries that lag, a node takes their height for the present, and votes again where a spare may have voted. */
function judgeSentries(signer: GuardedSigner, { witnesses, upToDate, isStalled }: Progress): PowerCutAnswer {
  const needed = sentryChains(signer.rendered.workloads)
    .map(({ resource }) => resource)
    .filter((resource) => needsOf(signer, signer.resource).has(resource))
  const sentries = witnesses.map(({ name }) => name).filter((name) => needed.includes(resourceOf(signer, name) ?? ''))
  if (sentries.length === 0 || upToDate.some(({ name }) => sentries.includes(name))) return { state: 'no' }
  const names = sentries.join(' or ')
  if (!isStalled) return { state: 'waiting', reason: `it starts once ${names} is up to date` }
  return {
    state: 'unwitnessed',
    reason: `until ${names} gains blocks, it would vote at old heights, which a spare may have signed`,
  }
}

/** Builds the query for the key of a replica. Returns undefined unless it is known to vote with a key in its own home. */
function voterQueryOf(
  { target, clock }: TargetContext,
  replica: string,
  recorded: NodeBaselines,
): VoteQuery | undefined {
  const files = target.keys?.findVoters({ kind: 'directory', name: replica }) ?? []
  if (files.some(({ hasRemoteSigner }) => hasRemoteSigner)) return undefined
  const configured = files.filter(({ isConfigured }) => isConfigured)
  const query = voteQueryOf(configured, recorded[replica])
  const isBeforeGenesis = configured.some(({ genesisAtMs = 0 }) => genesisAtMs > clock.nowMs())
  return query.keys.length > 0 && hasVoted(query, recorded[replica]) && !isBeforeGenesis ? query : undefined
}

/** Names the sentries that a command has removed or has yet to start, and the stopped ones that the signer needs. */
function absentSentries(signer: GuardedSigner): readonly string[] {
  const { rendered, observation } = signer
  const isAbsent = (resource: string) => {
    const { replicas = [], stopped = [] } = observation.resources.find(({ id }) => id === resource) ?? {}
    return replicas.length === 0 && (stopped.length === 0 || needsOf(signer, signer.resource).has(resource))
  }
  return sentryChains(rendered.workloads)
    .filter(({ resource, spec, replicas }) => !spec.external && replicas > 0 && isAbsent(resource))
    .filter(({ resource }) => !waitsFor(signer, resource))
    .map(({ component }) => component)
}

function resourceOf({ observation }: GuardedSigner, node: string): string | undefined {
  return observation.resources.find(({ replicas }) => replicas.some(({ name }) => name === node))?.id
}

/** Whether a resource starts only after the signer, because it needs that. */
function waitsFor(signer: GuardedSigner, other: string | undefined): boolean {
  return needsOf(signer, other).has(signer.resource)
}

/** Finds all that a resource needs, also through others. */
function needsOf({ rendered }: GuardedSigner, resource: string | undefined): ReadonlySet<string> {
  const directNeedsOf = (id: string | undefined) => rendered.resources.find((one) => one.id === id)?.needs ?? []
  const needed = new Set(directNeedsOf(resource))
  for (const id of needed) for (const next of directNeedsOf(id)) needed.add(next)
  return needed
}

function waitInWords(witnesses: readonly string[], { advancing }: Progress): string {
  const names = advancing.length > 0 ? advancing : witnesses
  return `it starts once ${names.join(' or ')} is up to date`
}

/** Whether the stack had a third of the voting power after its last release. */
function hadThirdOfPower(stackKeys: readonly string[], recorded: NodeBaselines, replica: string): boolean {
  const { totalPower, network } = recorded[replica] ?? {}
  const nodes = Object.values(recorded).filter((node) => node.network === network)
  const powers = [...new Set(stackKeys)].map((key) => nodes.find(({ id }) => id === key)?.power ?? 0)
  return totalPower !== undefined && 3 * powers.reduce((sum, power) => sum + power, 0) >= totalPower
}

/** Witnesses that stand still are either cut off, or on a chain that has halted and may need this key. */
async function judgeStandstill(
  witnesses: readonly Witness[],
  query: VoteQuery,
  { seen, hadThird }: { readonly seen: Progress; readonly hadThird: boolean },
): Promise<PowerCutAnswer> {
  const standstill = await askStandstill(witnesses, query)
  if (standstill.foreignKeys.length > 0) return { state: 'yes' }
  const names = witnesses.map(({ name }) => name)
  if (standstill.hasEnded) return { state: 'waiting', reason: waitInWords(names, seen) }
  if (standstill.isHaltConfirmed) return excused('the reference confirms that the chain has halted')
  if (standstill.isStackNeeded ?? hadThird) return excused('the stack has a third of the voting power')
  const connected = standstill.synced.find((name) => seen.connected.includes(name))
  if (connected !== undefined) return excused(`${connected} and its peers agree that the chain has halted`)
  return { state: 'unwitnessed', reason: standstill.reason }
}

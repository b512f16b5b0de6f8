import { sourceOf } from '@windlass/facts/node-source'
import { compareVotes, comparisonMs, type OwnVotes, type VoteComparison } from '@windlass/facts/vote-comparison'
import { crashOf } from '@windlass/target/condition'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { TargetContext } from '../store/target-context.ts'
import { readBaseline } from './baseline-record.ts'
import { voteQueryOf, type WitnessSearch, witnessesOf } from './voter-witnesses.ts'

/** For each replica, the time up to which a command has settled the votes of its key. Unlike a height, it outlasts a new genesis. */
const settledSchema = z.object({ version: z.literal(1), untilMs: z.record(z.string(), z.number()) })

const settledRecord = defineRecord({
  name: 'settled-votes',
  schema: settledSchema,
  onDamage: 'ignore',
  loss: 'A foreign vote that you have accepted may hold a signer again.',
})

async function readSettled({ target, signal }: TargetContext): Promise<Readonly<Record<string, number>>> {
  return (await settledRecord.read({ records: target.records, signal }))?.untilMs ?? {}
}

/** Records that votes up to this time have ceased or were accepted, so that they never hold these replicas again. */
export async function settleVotes(context: TargetContext, replicas: readonly string[], atMs: number): Promise<void> {
  if (replicas.length === 0) return
  const untilMs = { ...(await readSettled(context)), ...Object.fromEntries(replicas.map((name) => [name, atMs])) }
  await settledRecord.write({ records: context.target.records, signal: context.signal }, { version: 1, untilMs })
}

/** How long a consent waits for the start that it was given for. */
export const consentMs = 60_000

/** Whether a running command has the user's consent to start a replica. It has then settled the votes ahead of time. */
export async function isStartAccepted(context: TargetContext, replica: string): Promise<boolean> {
  const aheadMs = ((await readSettled(context))[replica] ?? 0) - context.clock.nowMs()
  // A clock that is wrong after a boot must not turn an old check into a consent.
  return aheadMs > 0 && aheadMs <= consentMs
}

export interface VoteSearch extends WitnessSearch {
  /** When the last process of the replica ended, if the caller knows that none runs. */
  readonly endedAtMs?: number | undefined
  /** Whether a process has started since the observation. */
  readonly hasStarted?: boolean | undefined
  /** When the guard has proven that the key was idle. Earlier votes have ceased. */
  readonly idleAtMs?: number | undefined
  readonly limitMs?: number | undefined
}

/** Compares the votes of a replica's key on the chain with its own last vote. Returns undefined if it has no key or no witness. */
export async function findForeignVote(context: TargetContext, search: VoteSearch): Promise<VoteComparison | undefined> {
  const { target, signal } = context
  const { replica } = search
  const witnesses = witnessesOf(context, search)
  const readFiles = () => target.keys?.findVoters({ kind: 'directory', name: replica }) ?? []
  const files = witnesses.length > 0 ? readFiles() : undefined
  if (files === undefined || files.some(({ hasRemoteSigner }) => hasRemoteSigner)) return undefined
  const [{ nodes }, settled] = await Promise.all([readBaseline(target.records, signal), readSettled(context)])
  const configured = files.filter(({ isConfigured }) => isConfigured)
  const { keys, networks } = voteQueryOf(configured, nodes[replica])
  if (keys.length === 0) return undefined

  const settledMs = Math.max(settled[replica] ?? 0, search.idleAtMs ?? 0)
  const readOwnVotes = async (): Promise<OwnVotes> => {
    const { lastVoteHeight } = voteQueryOf(
      readFiles().filter(({ id, isConfigured }) => isConfigured && keys.includes(id)),
    )
    if (lastVoteHeight) return { height: lastVoteHeight, untilMs: settledMs || undefined }
    const { height, untilMs } = await estimateOwnVotes(context, search)
    return untilMs === undefined ? {} : { height, untilMs: Math.max(untilMs, settledMs) }
  }
  // After a new genesis, the chain that the node last reported may still run.
  const ofGenesis = configured.flatMap(({ network }) => network ?? [])
  return compareVotes(
    witnesses,
    { keys, networks: ofGenesis.length > 0 ? ofGenesis : networks, readOwnVotes },
    search.limitMs,
  )
}

/**
 * Estimates a node's own votes when its vote file is unreadable. A node votes only while running, and only for the block after its
 * head.
 */
async function estimateOwnVotes(context: TargetContext, search: VoteSearch): Promise<OwnVotes> {
  const { observation, spec, endedAtMs } = search
  if (endedAtMs !== undefined) return { untilMs: endedAtMs }
  const replica = observation.resources
    .flatMap(({ component, replicas }) => replicas.map((one) => ({ ...one, component })))
    .find(({ name }) => name === search.replica)
  if (replica === undefined) return {}
  const { component, ordinal, readiness, lastEnd } = replica
  const head = await sourceOf(spec).head({ ...context, spec, component, ordinal, callMs: comparisonMs / 3 })
  // Before this run, the node may have had other data with a higher head.
  if (head.state !== 'silent')
    return { height: head.height + 1, untilMs: Math.max(readiness.sinceMs, lastEnd?.atMs ?? 0) }
  const crash = search.hasStarted ? undefined : crashOf(replica)
  return crash && crash.phase !== 'retrying' ? { untilMs: lastEnd?.atMs ?? readiness.sinceMs } : {}
}

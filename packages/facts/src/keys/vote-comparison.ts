import { sourceOf } from '../ask/node-source.ts'
import { withDeadline } from '../clock.ts'
import { askCommits, isBlockAfter, newestVoteHeight } from './commits.ts'
import { recentBlocks, type VoteQuery, type Witness } from './foreign-votes.ts'

/** What explains a vote of a key. A vote is foreign only if it is above the height and after the time, as far as each is known. */
export interface OwnVotes {
  readonly height?: number | undefined
  readonly untilMs?: number | undefined
}

export type VoteComparison =
  | { readonly state: 'yes'; readonly key: string; readonly height: number; readonly witness: string }
  /** An answer is partial if a witness or one of its commits is missing. */
  | { readonly state: 'no'; readonly isPartial: boolean }
  | { readonly state: 'unknown' }

interface ComparisonQuery extends Pick<VoteQuery, 'keys' | 'networks'> {
  /** Is called after a witness has answered, so that it covers every vote of the node that the witness can know. */
  readonly readOwnVotes: () => OwnVotes | Promise<OwnVotes>
}

/** A start waits no longer than this for its witnesses. */
export const comparisonMs = 3_000

/** Asks whether a witness has a vote that the node has not cast. It waits for no block, so `no` does not prove that a key is idle. */
export async function compareVotes(
  witnesses: readonly Witness[],
  query: ComparisonQuery,
  limitMs = comparisonMs,
): Promise<VoteComparison> {
  const comparisons = witnesses.map(async (witness) => {
    // One commit that hangs must not hide the votes in the others.
    const task = (signal: AbortSignal) => compareWith({ ...witness, callMs: (limitMs * 2) / 3, signal }, query)
    const result = await withDeadline({ clock: witness.clock, signal: witness.signal, ms: limitMs, task })
    return result.state === 'done' ? result.value : undefined
  })
  // A foreign vote is returned at once, without waiting for the other witnesses.
  const all = Promise.all(comparisons)
  const untilVote = comparisons.map((one) => one.then((answer) => (answer?.state === 'yes' ? [answer] : all)))
  const answers = await Promise.race([all, ...untilVote])
  if (answers.every((answer) => answer === undefined)) return { state: 'unknown' }
  const isPartial = answers.some((answer) => answer?.state !== 'no' || answer.isPartial)
  return answers.find((answer) => answer?.state === 'yes') ?? { state: 'no', isPartial }
}

async function compareWith(witness: Witness, query: ComparisonQuery): Promise<VoteComparison | undefined> {
  const { keys, networks } = query
  const head = await sourceOf(witness.spec).head(witness)
  if (head.state === 'silent') return undefined
  if (head.network !== undefined && networks.length > 0 && !networks.includes(head.network)) return undefined
  const commits = await askCommits(witness, head.height, recentBlocks)
  const own = await query.readOwnVotes()
  if (commits.length === 0 || (own.height === undefined && own.untilMs === undefined)) return undefined
  for (const key of keys) {
    const height = newestVoteHeight(commits, key)
    if (height <= (own.height ?? 0)) continue
    const isLater = own.untilMs === undefined || (await isBlockAfter(witness, height, own.untilMs))
    if (isLater === undefined) return undefined
    if (isLater) return { state: 'yes', key, height, witness: witness.name }
  }
  return { state: 'no', isPartial: commits.length < Math.min(recentBlocks, head.height) }
}

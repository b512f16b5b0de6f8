import { claimsInWords, type Holder, sharedClaims } from '@windlass/target/claim'
import { holdersOf } from '@windlass/target/holders-of'
import type { Rendered } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import { replacedReplicas } from '../../plan/resource/outside-stops.ts'
import type { Release } from '../../records/release.ts'
import { type DataMove, dataExcept, type EmptyStart, mayHaveVoted, replicasOf, type Situation } from '../situation.ts'
import { databaseContainerOf, filledExcept } from './empty-starts.ts'

/* A user who has copied data to another place leaves two filled ones. Going back to the first hides all that was written since. */

/** Lists the workloads that a release switches from one filled place to another. Signers have stricter rules of their own. Pure. */
export function findDataMoves(situation: Situation, rendered: Rendered): readonly DataMove[] {
  const filled = (holder: Holder, others: readonly Holder[]) =>
    filledExcept(
      situation,
      holder,
      others.flatMap(({ data }) => data),
    )
  return situation.wanted
    .filter((holder) => !holder.isJob && !mayHaveVoted(holder))
    .flatMap((holder) => {
      const former = [...situation.present, ...situation.absent].filter(({ id }) => id === holder.id)
      const from = former.flatMap((one) => filled(one, situation.wanted))
      const to = filled(holder, former)
      const runsDatabase = holder.declaresData || databaseContainerOf(holder, rendered) !== undefined
      // A directory of the machine is often code.
      const isData = runsDatabase || [...from, ...to].some(({ kind }) => kind !== 'path')
      return from.length > 0 && to.length > 0 && isData ? { holder, from, to } : []
    })
}

/**
 * Lists the workloads that a release would put on an older copy of their data: any move of a rollback, and one to a place that a
 * successful release has used. A move that has never worked may be undone. Pure.
 */
export function findStaleStarts(
  situation: Situation,
  moves: readonly DataMove[],
  { isRollback, history }: { readonly isRollback: boolean; readonly history: readonly Release[] },
): readonly EmptyStart[] {
  const earlier = history.filter(({ status }) => status === 'deployed')
  const wasLeft = ({ holder, to }: DataMove) =>
    earlier.flatMap(holdersOf).some(({ id, data }) => id === holder.id && sharedClaims(to, data).length > 0)
  // If compose has made the move, the newest writes are in that place already.
  const isMade = ({ holder }: DataMove) =>
    replacedReplicas(situation.observation.resources).some(
      ({ resource, replacement }) => resource === holder.resource && replacement.otherData !== undefined,
    )
  const returns = moves.filter((move) => isRollback || (wasLeft(move) && !isMade(move)))
  const hasWorked = ({ holder, from }: DataMove) =>
    replicasOf(situation, holder).some(serves) ||
    situation.deployed.some(({ id, data }) => id === holder.id && dataExcept(from, data).length === 0)
  return returns.filter(hasWorked).map(({ holder, from, to }) => ({
    holder,
    why: `${holder.name} would return to its earlier data in ${claimsInWords(to)}, without what it has written to ${claimsInWords(from)}`,
    remedy: isRollback ? 'Deploy the earlier version with the present mount.' : 'Keep the present mount.',
    isHarmless: false,
  }))
}

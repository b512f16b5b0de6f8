import { isDatabaseImage } from '@windlass/stack/database-images'
import { type Claim, claimsInWords, type Holder } from '@windlass/target/claim'
import type { Rendered } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import { isProcessSet } from '@windlass/target/resource-id'
import { serves } from '../../plan/replica-state.ts'
import {
  dataExcept,
  dataOf,
  type EmptyStart,
  isFilled,
  mayHaveVoted,
  replicasOf,
  type Situation,
} from '../situation.ts'

/* A user who has copied data to another place leaves two filled ones. Going back to the first hides all that was written since. */

interface DataMove {
  readonly holder: Holder
  readonly from: readonly Claim[]
  readonly to: readonly Claim[]
}

/** Lists the workloads that a release switches from one filled place to another. Signers have stricter rules of their own. Pure. */
export function findDataMoves(situation: Situation, rendered: Rendered): readonly DataMove[] {
  const filled = (holder: Holder, others: readonly Holder[]) =>
    dataExcept(
      dataOf(situation, holder),
      others.flatMap(({ data }) => data),
    ).filter((claim) => isFilled(situation, claim))
  return situation.wanted
    .filter((holder) => !holder.isJob && !mayHaveVoted(holder))
    .flatMap((holder) => {
      const former = [...situation.present, ...situation.absent].filter(({ id }) => id === holder.id)
      const from = former.flatMap((one) => filled(one, situation.wanted))
      const to = filled(holder, former)
      // A directory of the machine is often code.
      const isData = runsDatabase(holder, rendered) || [...from, ...to].some(({ kind }) => kind !== 'path')
      return from.length > 0 && to.length > 0 && isData ? { holder, from, to } : []
    })
}

/** Lists the workloads that a rollback would put on an older copy of their data. A move that has never worked may be undone. Pure. */
export function findStaleStarts(situation: Situation, rendered: Rendered): readonly EmptyStart[] {
  const hasWorked = ({ holder, from }: DataMove) =>
    replicasOf(situation, holder).some(serves) ||
    situation.deployed.some(({ id, data }) => id === holder.id && dataExcept(from, data).length === 0)
  return findDataMoves(situation, rendered)
    .filter(hasWorked)
    .map(({ holder, from, to }) => ({
      holder,
      why: `${holder.name} would return to its earlier data in ${claimsInWords(to)}, without what it has written to ${claimsInWords(from)}`,
      remedy: 'Deploy the earlier version with the present mount.',
      isHarmless: false,
    }))
}

function runsDatabase({ name, resource, declaresData }: Holder, { resources }: Rendered): boolean {
  if (declaresData || !isProcessSet(resource)) return declaresData
  const { replicas = [] } = processBody(resources.find(({ id }) => id === resource)?.body)
  return replicas.some(({ compose }) => compose?.service === name && isDatabaseImage(compose.image))
}

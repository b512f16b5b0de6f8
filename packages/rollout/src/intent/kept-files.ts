import type { NodeFiles } from '@windlass/data/data-task'
import { maySign } from '@windlass/interfaces/signing'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { ChangeContext } from '../change/change-context.ts'
import { readSituation } from '../safety/read-situation.ts'
import { mayHaveVoted } from '../safety/situation.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import type { KeptFiles } from '../store/restore-record.ts'
import type { ActionFacts } from './action-intent.ts'

/**
 * Returns the files that a chain's nodes must keep when their data is replaced, and whether the nodes may hold a
 * signing key. Queries the nodes, but changes nothing.
 */
export async function keptFilesOf(
  context: ChangeContext,
  known: ActionFacts & { readonly wanted: DescribedRelease },
  { resource, files }: Pick<BackedUpComponent, 'resource'> & { readonly files: NodeFiles },
): Promise<{ readonly keeps: KeptFiles; readonly mayHaveKey: boolean }> {
  const { wanted } = await readSituation({ ...context, signal: known.signal }, known)
  const holders = wanted.filter((holder) => holder.resource === resource)
  return {
    keeps: { own: [...files.own], votes: [...files.votes], needsVote: holders.some(mayHaveVoted) },
    mayHaveKey: holders.some(({ signs }) => maySign(signs)),
  }
}

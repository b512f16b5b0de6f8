import type { Unverified } from '@windlass/facts/gate-state'
import type { ChangeContext } from '../change/change-context.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { keptDirectories } from '../store/lacking-directories.ts'
import { readRestore } from '../store/restore-record.ts'

/** Says what the gates cannot prove about the data that the plan of a resync has given its node. */
export async function unverifiedSource(
  { target, signal }: Pick<ChangeContext, 'target' | 'signal'>,
  { operations }: RunnablePlan,
): Promise<readonly Unverified[]> {
  const component = operations.find(({ kind }) => kind === 'exchange-volumes')?.component ?? ''
  const restore = await readRestore({ records: target.records, purpose: 'restore', component, signal })
  if (restore?.fetched === undefined) return []
  const { source, fetched, node, volumes } = restore
  const unverifiedChecks = keptDirectories(restore).map(
    (path) => `${path} is from the old data, and may lack what newer blocks need`,
  )
  if (source?.kind === 'archive' && source.sha256 === '')
    unverifiedChecks.push('no digest from its publisher confirms the archive')
  if (fetched.lacking === undefined && fetched.directories.length > 0 && volumes[0]?.replaced !== undefined)
    unverifiedChecks.push('the old data could not be read, so the source may lack some of its directories')
  return unverifiedChecks.map((what) => ({ what, command: `windlass logs ${node}`, kind: 'restored-data' }))
}

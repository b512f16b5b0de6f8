import { listObjects } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { claimsPath } from './bind-volumes.ts'
import { snapshotsPath } from './donor-snapshot.ts'

/** The names of the objects that hold data of a stack. */
export type RemainingData = Readonly<Record<'claims' | 'snapshots', readonly string[]>>

/** Lists the claims and snapshots of a stack that are not being deleted. */
export async function findRemainingData(scope: NamespaceScope, signal: AbortSignal): Promise<RemainingData> {
  const { connection, stack } = scope
  const labelSelector = `app.kubernetes.io/instance=${stack}`
  const namesAt = async (path: string) =>
    (await listObjects({ connection, path, labelSelector, detail: 'metadata', ifAllowed: true, signal }))
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name)
  const [claims, snapshots] = await Promise.all([namesAt(claimsPath(scope)), namesAt(snapshotsPath(scope))])
  return { claims, snapshots }
}

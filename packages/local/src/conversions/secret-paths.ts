import { createHash } from 'node:crypto'
import { join } from 'node:path'
import type { Home } from '../files/home.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { hasFinished } from '../state/finished-jobs.ts'
import type { ResolvedSecret, SecretFile } from '../state/secret-files.ts'

/**
 * Up to format 4, the file of a secret was named after a plain hash, and that name is part of a revision. Returns the files under
 * those names if the set `id` runs or has finished with them, because new names would restart a process or run a job again.
 */
export function earlierSecretFiles(
  home: Home,
  { id, secrets }: { readonly id: string; readonly secrets: readonly ResolvedSecret[] },
  render: (files: readonly SecretFile[]) => readonly DesiredReplica[],
): readonly SecretFile[] | undefined {
  const hashOf = (value: string) => createHash('sha256').update(value).digest('hex').slice(0, 8)
  const files = secrets.map((one) => ({ ...one, path: join(home.secrets, `${one.name}-${hashOf(one.value)}`) }))
  const running = readDesiredSet(home, id)?.replicas ?? []
  const isUnchanged = (replica: DesiredReplica) =>
    hasFinished(home, replica) || running.some(({ revision }) => revision.startsWith(replica.revision))
  return render(files).some(isUnchanged) ? files : undefined
}

import { chmodSync } from 'node:fs'
import type { BackupContext } from '../backups/backup-context.ts'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { findContainerRuntime } from '../processes/container-runtime.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { configFileOf, processSetOf } from '../state/render-desired.ts'
import { replicasToApply, secretsToApply } from './replicas-to-apply.ts'

type Options = Omit<Parameters<typeof replicasToApply>[0], 'set' | 'entry' | 'secrets' | 'runtime'> & {
  readonly resolveProgram: (program: string) => string
}

/** Makes the function that gives a restore the replicas in which it loads a dump. `takeOver` stores their code and values. */
export function replicasToLoad(
  options: Omit<Options, 'resource'>,
  takeOver: (signal: AbortSignal) => Promise<void>,
): BackupContext['loadable'] {
  return async (resource, signal) => {
    await takeOver(signal)
    return renderWithFiles({ ...options, resource })
  }
}

/**
 * Returns the replicas of a resource, and writes the files that they read. The resource is not applied yet
 * on a new server, or in a rollback. Throws `LOCAL_SECRET_MISSING`.
 */
function renderWithFiles(options: Options): readonly DesiredReplica[] {
  const { home, resource, resolveProgram } = options
  const present = readDesiredSet(home, resource.id)
  if (present?.digest === resource.digest) return present.applied
  const set = processSetOf(resource)
  const { applied, secrets } = replicasToApply({
    ...options,
    set,
    entry: set.container ? set.program : resolveProgram(set.program),
    runtime: set.container && findContainerRuntime(`${resource.component} is a container`),
    secrets: secretsToApply(resource, options),
  })
  const config = configFileOf(home, resource.id, set)
  for (const { path, value } of [...secrets, { path: config.path, value: config.text }]) {
    writeFileAtomic(path, value, { durable: true })
    // A container may run as any user. No other user can enter the directories of these files.
    if (set.container) chmodSync(path, 0o644)
  }
  return applied
}

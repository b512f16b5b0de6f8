import { isAbsolute, join, resolve } from 'node:path'
import type { Resource } from '@windlass/target/resource'
import type { Home } from './files/home.ts'
import type { DesiredReplica } from './state/desired-set.ts'
import { processSetOf } from './state/render-desired.ts'
import { isStopped } from './state/stops.ts'
import { acceptLostData, findLostData } from './supervisor/held-data.ts'
import { unguardedVoteWarnings } from './supervisor/last-votes.ts'

/** Warnings for a plan about the replicas whose data has vanished, also since `down`. */
export async function lostDataWarnings(home: Home, wanted: readonly Resource[]): Promise<string[]> {
  const warnings: string[] = []
  const replicas = wanted
    .map(processSetOf)
    .flatMap(({ replicas, container, lastVote }) =>
      replicas.map(({ name, compose }) => ({ name, lastVote, mounts: compose?.mounts ?? container?.mounts ?? [] })),
    )
  for (const { name, mounts, lastVote } of replicas) {
    if (lastVote === undefined) warnings.push(...unguardedVoteWarnings(home, name))
    const paths = [
      join(home.data, name),
      ...mounts.flatMap((mount) => (mount.kind === 'path' ? resolve(mount.source) : [])),
    ]
    // A directory that has been moved, with the project or in its files, is not lost.
    const lost = (await findLostData(home, name)).filter((place) => !isAbsolute(place) || paths.includes(place))
    if (lost.length > 0)
      warnings.push(
        `The data of ${name} in ${lost.join(', ')} has vanished, and a deploy does not bring it back. Check that its disk is mounted.`,
      )
  }
  return warnings
}

/** Lets replicas start without the data that they have lost, because a deploy has warned of that. */
export async function acceptLosses(home: Home, replicas: readonly Pick<DesiredReplica, 'name'>[]): Promise<void> {
  for (const { name } of replicas) if (!isStopped(home, name)) await acceptLostData(home, name)
}

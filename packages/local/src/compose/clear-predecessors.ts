import { join, relative } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import { ifReadable } from '../files/file-facts.ts'
import { type Home, homeAt } from '../files/home.ts'
import { type ContainerRuntime, commandRuntime } from '../processes/container-runtime.ts'
import { ownerLabel } from '../processes/containers.ts'
import { originalHomeOf } from '../state/container-records.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { type EngineContainer, listContainers, volumesOf } from './engine-containers.ts'
import { isPlaceholder } from './leave-project.ts'
import { foreignContainers, forgetPredecessor, isCopyOf, isRetired } from './predecessors.ts'
import { saveContainer, savedName } from './save-container.ts'

/*
 * While a service has a kept container, compose sees two instances. It removes that of Windlass, and then fails to start the other.
 * So a kept container goes as soon as no failure can bring it back. Reservations keep compose from starting a stopped signer.
 */

interface KeptContainer {
  readonly runtime: ContainerRuntime
  readonly found: EngineContainer
  /** The data directory of the replica that has replaced it, and the label of its container. */
  readonly dataDirectory: string
  readonly owner: string | undefined
}

/**
 * Saves the logs and files of the containers that the home at `root` has taken over from compose, and removes those containers. Call
 * it after a change has succeeded. Returns what happened, in words, with paths relative to `directory`.
 */
export async function clearPredecessors(
  root: string,
  { directory, signal }: { readonly directory: string; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const home = homeAt(root)
  const notes: string[] = []
  let hasRemoved = false
  for (const kept of ifReadable(() => keptContainers(home)) ?? []) {
    const obstacle = await saveAndRemove(kept, signal).catch((error: unknown) => describeError(error).message)
    if (signal.aborted) break
    const { Name } = kept.found
    if (obstacle === undefined) hasRemoved = true
    else
      notes.push(
        `The old container ${Name} stays, because ${obstacle}. Compose cannot start its service until you run \`${kept.runtime} rm ${Name}\`.`,
      )
  }
  const saved = join(relative(directory, home.data), '*', savedName)
  return hasRemoved ? [`The old containers were removed; their logs and files are in ${saved}.`, ...notes] : notes
}

function keptContainers(home: Home): readonly KeptContainer[] {
  const replicas = readDesiredSets(home).flatMap(({ replicas }) =>
    replicas.flatMap(({ launch: { container, dataDirectory } }) => {
      if (!container?.compose || originalHomeOf(dataDirectory)) return []
      const { compose } = container
      const count = replicas.filter(({ launch }) => launch.container?.compose?.service === compose.service).length
      return { runtime: container.runtime, owner: container.owner, compose, count, dataDirectory }
    }),
  )
  const foreign = replicas[0] ? foreignContainers(home, replicas[0].runtime) : []
  const retired = foreign.filter((found) => isRetired(found) && !isPlaceholder(found))
  return replicas.flatMap(({ compose, count, ...successor }) =>
    retired.filter((found) => isCopyOf(found, compose, count)).map((found) => ({ ...successor, found })),
  )
}

/** Returns why the container must stay, if it must. */
async function saveAndRemove(kept: KeptContainer, signal: AbortSignal): Promise<string | undefined> {
  const { runtime, found, dataDirectory, owner } = kept
  // A volume that no container uses is deleted by the next `prune`, and compose no longer finds an anonymous one.
  const mounted = listContainers(runtime, [`label=${ownerLabel}=${owner}`]).flatMap(volumesOf)
  const left = volumesOf(found).filter((name) => !mounted.includes(name))
  if (left.length > 0) return `no successor mounts its volume ${left.join(', ')}`
  await saveContainer(runtime, found, { directory: join(dataDirectory, savedName, found.Id.slice(0, 12)), signal })
  await commandRuntime(runtime, ['rm', found.Id])
  forgetPredecessor(dataDirectory, found.Id)
  return undefined
}

import type { Replacement } from '@windlass/target/observation'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { askRuntime } from '../processes/container-runtime.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { composeLabels, type EngineContainer, hasEnded } from './engine-containers.ts'
import { foreignContainers, isCopyOf, isRetired, recordedPredecessors } from './predecessors.ts'
import { recordedReplacement, recordReplacement } from './replacement-record.ts'
import { dataBeyond } from './takeover.ts'
import { isUnstarted } from './unstarted-copies.ts'

/* `docker compose up` puts a container of its own in the place of a replica. Only a takeover allows Windlass to end that one. */

/** An observation has a time limit, which a silent engine must not use up. */
const answerMs = 5_000

/**
 * Finds the container among the `copies` of a replica that keeps it from starting: one that runs, or has run on other data. If
 * compose has removed its container, the record answers.
 */
export function replacementAmong(
  copies: readonly EngineContainer[],
  { launch: { container, dataDirectory } }: DesiredReplica,
): Replacement | undefined {
  const compose = container?.compose
  if (compose === undefined) return undefined
  const agreed = recordedPredecessors(dataDirectory)
  const found = copies
    .filter((copy) => !isRetired(copy) && !isUnstarted(copy))
    .filter(({ Id, Name }) => !agreed.some(({ id, name }) => id === Id && name === Name))
    .map((copy) => ({ container: copy.Name, isRunning: !hasEnded(copy), otherData: dataBeyond(copy, compose) }))
  if (found.length === 0) return recordedReplacement(dataDirectory)
  return found.find(({ isRunning }) => isRunning) ?? found.find(({ otherData }) => otherData !== undefined)
}

/** Records the replacement among the `copies` of a stopped replica, while its container exists. */
export function noteReplacement(copies: readonly EngineContainer[], replica: DesiredReplica): void {
  const replacement = copies.length > 0 ? ifReadable(() => replacementAmong(copies, replica)) : undefined
  if (replacement) ifReadable(() => recordReplacement(replica.launch.dataDirectory, replacement))
}

/** Returns a function that finds the replacement of a stopped replica. It asks the engine once for each project. */
export function replacementFinder(home: Home): (replica: DesiredReplica) => Replacement | undefined {
  const copiesOf = copyFinder(home)
  return (replica) => ifReadable(() => replacementAmong(copiesOf(replica), replica))
}

/** Returns a function that lists the containers that compose has made for a replica. It asks the engine once for each project. */
export function copyFinder(home: Home): (replica: DesiredReplica) => readonly EngineContainer[] {
  const projects = new Map<string, readonly EngineContainer[]>()
  return ({ launch: { container } }) => {
    if (container?.compose === undefined) return []
    const { runtime, compose } = container
    if (!projects.has(compose.project)) {
      // The containers of Windlass have no label with a directory.
      const labels = [`${composeLabels.project}=${compose.project}`, composeLabels.directory]
      const words = ['ps', '--all', '--quiet', ...labels.map((label) => `--filter=label=${label}`)]
      const list = () => (askRuntime(runtime, words, answerMs) ? foreignContainers(home, runtime, compose.project) : [])
      projects.set(compose.project, ifReadable(list) ?? [])
    }
    return projects.get(compose.project)?.filter((found) => isCopyOf(found, compose, Number.POSITIVE_INFINITY)) ?? []
  }
}

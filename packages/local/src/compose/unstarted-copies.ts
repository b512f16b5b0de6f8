import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { isComposeRunning } from './compose-commands.ts'
import type { EngineContainer } from './engine-containers.ts'
import { keptSuffix } from './predecessors.ts'

/*
 * `docker compose up` first replaces all containers, and then starts them. When it fails at one, as it must at a stopped signer,
 * it leaves the others stopped, with replacements that have never run.
 */

/** Compose needs this long to start a container, where its process cannot be seen. */
const startMs = 5_000
/** A process of compose that has not started a container by then will not do so. */
const longestWaitMs = 10 * 60_000

/** Whether compose has created a container that has never run. */
export function isUnstarted({ State, Name }: EngineContainer): boolean {
  return State.Status === 'created' && !Name.includes(keptSuffix)
}

/** Whether compose may still start such a container, as when it waits for a health check or a job. */
export function mayStillStart({ Created }: EngineContainer, { directory }: ComposeContainer): boolean {
  const ageMs = Date.now() - Date.parse(Created)
  return ageMs < startMs || (ageMs < longestWaitMs && isComposeRunning(['up', 'run'], directory))
}

import { readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { isInside, realDirectory } from '../files/file-facts.ts'
import { processIds, readProc } from '../processes/process-identity.ts'
import type { EngineContainer } from './engine-containers.ts'
import { keptSuffix } from './predecessors.ts'

/*
 * `docker compose up` first replaces all containers, and then starts them. When it fails at one, as it must at a guarded signer,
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
  return ageMs < startMs || (ageMs < longestWaitMs && processIds().some((pid) => startsProject(pid, directory)))
}

function startsProject(pid: number, directory: string): boolean {
  const words = readProc(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8'))?.split('\0') ?? []
  if (basename(words[0] ?? '') !== 'docker-compose' || !words.some((word) => word === 'up' || word === 'run'))
    return false
  // The directory of another user's process is hidden.
  const workingDirectory = readProc(() => readlinkSync(`/proc/${pid}/cwd`))
  if (workingDirectory === undefined || isInside(workingDirectory, realDirectory(directory))) return true
  return words.some((word) => word.includes(basename(directory)))
}

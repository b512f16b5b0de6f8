import { deleteOwn } from '@windlass/data/own-files'
import type { Home } from '../../files/home.ts'
import { killAll } from '../../processes/process-group.ts'
import { killGroup } from '../../processes/process-identity.ts'
import { findStrays } from '../../processes/stray-processes.ts'
import { stopContainer } from '../../state/container-records.ts'
import { readSetStatuses } from '../../state/set-status.ts'
import { isStateFile } from '../../state/state-files.ts'
import { presentSupervisor } from '../../state/supervisor-claim.ts'

/** Kills every process of a home at once, without draining, and deletes the wanted state; data and records stay. */
export function killHome(home: Home): void {
  // Kill the supervisor first, so that it restarts nothing.
  const supervisor = presentSupervisor(home)
  if (supervisor !== undefined) killGroup(supervisor.process)
  deleteOwn(home.desired, (path) => isStateFile(home, path))
  for (const { process, name } of readSetStatuses(home).flatMap((status) => status.replicas)) {
    if (process !== null) killAll({ leader: process, dataDirectory: undefined })
    stopContainer(home, name)
  }
  for (const stray of findStrays(home, new Set())) killGroup(stray)
  deleteOwn(home.status, (path) => isStateFile(home, path))
}

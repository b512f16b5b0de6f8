import type { ChildProcess } from 'node:child_process'
import { CodedError } from '@windlass/errors/coded-error'
import { directoryChanges } from '../files/directory-changes.ts'
import { ensureHome, type Home, supervisorLogOf } from '../files/home.ts'
import { startSupervisor } from '../launch/start-supervisor.ts'
import { lastLines } from '../logs/tail-log.ts'
import { isRunning, signalProcess } from '../processes/process-identity.ts'
import { runningService, updateServiceRecord } from '../server/service-record.ts'
import { readSetStatus, readSetStatuses, type SetStatus } from '../state/set-status.ts'
import { presentSupervisor, type Supervisor, supervisorVersion } from '../state/supervisor-claim.ts'
import { supervisorEntry } from '../supervisor-entry.ts'

const maxStarts = 3
/** A killed supervisor writes no file, so a waiting command must check whether it still runs. */
const supervisorLookMs = 200
/** A command waits this long for the systemd unit to start a supervisor. */
const serviceMs = 30_000

type Reached = (status: SetStatus, supervisor: Supervisor | undefined) => boolean

/** Connects a command with the supervisor of a home: starts one if none runs, and waits for its results. */
export function createSupervision(home: Home, inherited: Readonly<Record<string, string>>) {
  let starting: ChildProcess | undefined
  const start = (): void => {
    const child = startSupervisor(home, inherited)
    starting = child
    const done = () => {
      if (starting === child) starting = undefined
    }
    child.once('exit', done).once('error', done)
  }
  return {
    /**
     * Ends a supervisor of an earlier version, which would refuse the wanted state of this one; the next one adopts its
     * processes. With `isReplaced` it ends any supervisor. Returns whether there was one.
     */
    async endOutdated(signal: AbortSignal, { isReplaced = false } = {}): Promise<boolean> {
      const outdated = presentSupervisor(home)
      if (outdated === undefined || (outdated.version >= supervisorVersion && !isReplaced)) return false
      if (runningService(home)) updateServiceRecord(home, { command: [process.execPath, supervisorEntry] })
      for await (const _ of directoryChanges([home.status, home.supervisor], supervisorLookMs, signal)) {
        if (!isRunning(outdated.process)) return true
        // Only its parent learns whether a job has succeeded.
        const replicas = readSetStatuses(home).flatMap((set) => set.replicas)
        if (replicas.every(({ readiness }) => readiness.reason !== 'Running'))
          signalProcess(outdated.process, 'SIGTERM')
      }
      throw signal.reason
    },

    /**
     * Waits until the status of a set satisfies `reached`, and keeps a supervisor running until then.
     *
     * Rejects with the reason of `signal` when it aborts, and with `LOCAL_SUPERVISOR_FAILED` if no supervisor can be
     * started.
     */
    async until(id: string, reached: Reached, signal: AbortSignal): Promise<void> {
      ensureHome(home)
      let starts = 0
      let supervisedAtMs = Date.now()
      for await (const _ of directoryChanges([home.status, home.supervisor], supervisorLookMs, signal)) {
        const supervisor = presentSupervisor(home)
        const status = readSetStatus(home, id)
        if (status !== undefined && reached(status, supervisor)) return
        if (supervisor !== undefined) supervisedAtMs = Date.now()
        if (supervisor !== undefined || starting !== undefined) continue
        if (Date.now() - supervisedAtMs < serviceMs && runningService(home)) continue
        starts += 1
        if (starts > maxStarts) throw supervisorFailed(supervisorLogOf(home))
        start()
      }
      signal.throwIfAborted()
    },
  }
}

function supervisorFailed(logPath: string): CodedError {
  const message = `The supervisor exits immediately after it starts.\n${lastLines([logPath], 5).join('\n')}`
  return new CodedError('LOCAL_SUPERVISOR_FAILED', message, { hint: `Its log is ${logPath}.` })
}

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { type Home, supervisorLogOf } from '../files/home.ts'
import { limitSupervisorLog } from '../logs/log-files.ts'
import { supervisorEntry } from '../supervisor-entry.ts'

/**
 * Starts a supervisor that outlives this process. It ends at once if another one already runs.
 *
 * `inherited` is its whole environment.
 */
export function startSupervisor(
  home: Home,
  inherited: Readonly<Record<string, string>>,
  [node = process.execPath, entry = supervisorEntry]: readonly string[] = [],
): ChildProcess {
  limitSupervisorLog(home)
  const log = openSync(supervisorLogOf(home), 'a', 0o600)
  try {
    const child = spawn(node, [entry, home.root], {
      cwd: home.root,
      env: { ...inherited },
      detached: true,
      stdio: ['ignore', log, log],
    })
    child.unref()
    return child
  } finally {
    closeSync(log)
  }
}

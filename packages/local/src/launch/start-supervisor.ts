import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync } from 'node:fs'
import { ifReadable } from '../files/file-facts.ts'
import { type Home, supervisorLogOf } from '../files/home.ts'
import { limitSupervisorLog } from '../logs/log-files.ts'
import { openLog } from '../logs/output-relay.ts'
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
  ifReadable(() => limitSupervisorLog(home))
  const log = openLog(supervisorLogOf(home))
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

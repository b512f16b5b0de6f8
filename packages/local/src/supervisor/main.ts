import { writeSync } from 'node:fs'
import { serveDrill } from '../backups/drill/drill-agent.ts'
import { keepReserve } from '../files/disk-reserve.ts'
import { giveUpClaim, readClaim } from '../files/fenced-claim.ts'
import { protectUnmarkedHome } from '../files/git-protection.ts'
import { ensureHome, homeAt } from '../files/home.ts'
import { limitSupervisorLog } from '../logs/log-files.ts'
import { runService } from '../server/run-service.ts'
import { checkSignal, claimSupervision, haltSignal } from '../state/supervisor-claim.ts'
import type { SupervisorLog } from './runner-context.ts'
import { supervise } from './supervise.ts'

// The program of the supervisor. Its arguments are the directory that it manages, and a role if it has another one.

const upkeepIntervalMs = 10_000

// Until `supervise` listens, a request to record written files must not end the process.
process.on(checkSignal, () => {})
const [root = '.', role] = process.argv.slice(2)
const home = homeAt(root)
const [stop, halt] = [new AbortController(), new AbortController()]
process.on('SIGTERM', () => stop.abort())
process.on(haltSignal, () => halt.abort())
process.on('SIGHUP', () => {})

/** The supervisor logs to stdout, which is redirected to its log file. */
const log: SupervisorLog = (event, facts) => {
  try {
    limitSupervisorLog(home)
    writeSync(1, `${JSON.stringify({ time: new Date().toISOString(), event, ...facts })}\n`)
  } catch {
    // On a full disk the supervision continues without its log.
  }
}

async function runSupervisor(): Promise<void> {
  ensureHome(home)
  const claim = claimSupervision(home)
  if (claim === undefined) return
  log('supervising', { home: home.root, pid: process.pid })
  // The project may become a Git checkout while it runs.
  setInterval(() => protectUnmarkedHome(home), upkeepIntervalMs).unref()
  setInterval(() => keepReserve(home.root), upkeepIntervalMs).unref()
  const holdsClaim = () => readClaim(home.supervisor).text === claim.text
  await supervise({ home, number: claim.number, log, signal: stop.signal, halt: halt.signal, holdsClaim })
  if (!holdsClaim()) return log('the home was replaced', {})
  giveUpClaim(home.supervisor, claim.number)
  log(stop.signal.aborted ? 'stop requested' : 'nothing left to supervise', {})
}

if (role === 'drill') await serveDrill()
else if (role === 'service') await runService(home, stop.signal)
else await runSupervisor()
// Child processes that continue to run would keep the supervisor alive.
process.exit(0)

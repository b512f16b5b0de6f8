import { writeSync } from 'node:fs'
import { giveUpClaim } from '../files/fenced-claim.ts'
import { ensureHome, homeAt } from '../files/home.ts'
import { limitSupervisorLog } from '../logs/log-files.ts'
import type { SupervisorLog } from './runner-context.ts'
import { supervise } from './supervise.ts'
import { checkSignal, claimSupervision } from './supervisor-claim.ts'

// The program of the supervisor. Its only argument is the directory that it manages; its output is its log.

// Until `supervise` listens, a request to record written files must not end the process.
process.on(checkSignal, () => {})
const home = homeAt(process.argv[2] ?? '.')
ensureHome(home)
const claim = claimSupervision(home)
if (claim !== undefined) {
  const log: SupervisorLog = (event, facts) => {
    try {
      limitSupervisorLog(home)
      writeSync(1, `${JSON.stringify({ time: new Date().toISOString(), event, ...facts })}\n`)
    } catch {
      // On a full disk the supervision continues without its log.
    }
  }
  const stop = new AbortController()
  process.on('SIGTERM', () => stop.abort())
  process.on('SIGHUP', () => {})
  log('supervising', { home: home.root, pid: process.pid })
  await supervise({ home, number: claim.number, log, signal: stop.signal })
  giveUpClaim(home.supervisor, claim.number)
  log(stop.signal.aborted ? 'stop requested' : 'nothing left to supervise', {})
}
// Child processes that continue to run would keep the supervisor alive.
process.exit(0)

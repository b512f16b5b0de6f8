import { existsSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { stoppedReadiness, withoutCondition } from '@windlass/target/observation'
import type { Home } from '../../files/home.ts'
import { findPortHolder, type PortHolder } from '../../processes/port-holder.ts'
import { groupOf, killGroup } from '../../processes/process-identity.ts'
import { findStrays, homeOfProcess } from '../../processes/stray-processes.ts'
import { refuseDamagedBootCheck } from '../../state/boot-check-record.ts'
import type { DesiredReplica } from '../../state/desired-set.ts'
import { hasFoundDoppelganger } from '../../state/doppelgangers.ts'
import { isLocked } from '../../state/lease-holder.ts'
import { lostData } from '../../state/missing-data.ts'
import { pauseOf } from '../../state/pauses.ts'
import { isStopped } from '../../state/stops.ts'
import { type Adopt, followOutsideStart } from '../outside-stops.ts'
import type { RunningReplicas, StartObstacle } from '../runner-context.ts'
import { starting } from '../watch-health.ts'
import { findMissingData } from './data-guard.ts'
import { restoreLostStops } from './lost-stops.ts'

/** There is no notification when a port becomes free, so it must be checked again. */
const takenPortRetryMs = 5_000
const drainingPortRetryMs = 100
const pauseRetryMs = 250
const stopped = withoutCondition(stoppedReadiness(0))
const engineRetryMs = 2_000

/** Says that a command holds a replica back: for work on its data, or because a user has stopped it. */
export async function findHold(
  home: Home,
  wanted: DesiredReplica,
  { ignoresStop = false, adopt }: { readonly ignoresStop?: boolean; readonly adopt?: Adopt } = {},
): Promise<StartObstacle | undefined> {
  const { name: replica, launch } = wanted
  const pause = pauseOf(home, replica)
  if (pause !== undefined)
    return { finding: { state: 'progressing', reason: 'Paused', detail: pause }, retryMs: pauseRetryMs }
  if (ignoresStop) return undefined
  if (hasFoundDoppelganger(wanted)) return { finding: stopped, retryMs: pauseRetryMs }
  if (!isStopped(home, replica) && !isLocked(home)) restoreLostStops(home)
  if (isStopped(home, replica) && (await followOutsideStart(home, wanted, adopt)) === 'adopted')
    return { finding: starting, retryMs: 0 }
  const retryMs = launch.container?.compose ? engineRetryMs : pauseRetryMs
  return isStopped(home, replica) ? { finding: stopped, retryMs } : undefined
}

/** Finds the reason why a replica cannot be started now; `undefined` if there is none. */
export async function findStartObstacle(
  home: Home,
  wanted: DesiredReplica,
  running: () => RunningReplicas,
): Promise<StartObstacle | undefined> {
  const { name: replica, launch, care } = wanted
  const { entry, secretFiles, ports } = launch
  // If the replica started empty, its next backup would hide the last good one.
  const loss = care.isBackedUp ? await lostData(replica, launch) : undefined
  if (loss !== undefined)
    return { finding: { state: 'failed', reason: 'DataLost', detail: loss }, retryMs: takenPortRetryMs }
  const missing = await findMissingData(home, wanted)
  if (missing !== undefined) return missing
  if (care.lastVote !== undefined) refuseDamagedBootCheck(home)
  // Stored code runs without its original.
  if (isAbsolute(entry) && launch.content === undefined && !existsSync(entry))
    return forGood('ProgramMissing', `The program ${entry} does not exist.`)
  for (const [name, path] of Object.entries(secretFiles)) {
    if (!existsSync(path)) return forGood('SecretMissing', `The file of the secret ${name} is missing; deploy again.`)
  }
  for (const [name, port] of Object.entries(ports)) {
    const holder = await findPortHolder(port)
    if (holder !== undefined) return takenPort(home, running(), { what: `Port ${port} (${name})`, holder })
  }
  return undefined
}

function takenPort(
  home: Home,
  running: RunningReplicas,
  { what, holder }: { what: string; holder: PortHolder },
): StartObstacle {
  const group = holder.pid === undefined ? undefined : groupOf(holder.pid)
  const replica = group === undefined ? undefined : running.get(group)
  if (replica?.draining) {
    const detail = `${what} will be free when ${replica.name} has stopped.`
    return { finding: { state: 'progressing', reason: 'PortDraining', detail }, retryMs: drainingPortRetryMs }
  }
  const stray = findStrays(home, new Set(running.keys())).find(({ pid }) => pid === holder.pid)
  if (stray !== undefined && killGroup(stray)) {
    const detail = `${what} was in use by process ${stray.pid} from an earlier run, which was killed.`
    return { finding: { state: 'progressing', reason: 'PortDraining', detail }, retryMs: drainingPortRetryMs }
  }
  const detail = `${what} is in use by ${inWords(holder, replica?.name)}. Stop it, set another port for this component, or use \`windlass up --free-ports\`.`
  return { finding: { state: 'failed', reason: 'PortTaken', detail }, retryMs: takenPortRetryMs }
}

function inWords(holder: PortHolder, replica: string | undefined): string {
  if (replica !== undefined) return `${replica} of this release`
  if (holder.pid === undefined) return 'another program'
  const other = homeOfProcess(holder.pid)
  return other === undefined ? `process ${holder.pid}: ${holder.command}` : `the Windlass stack in ${other}`
}

function forGood(reason: string, detail: string): StartObstacle {
  return { finding: { state: 'failed', reason, detail }, retryMs: Number.POSITIVE_INFINITY }
}

import { mountedAnonymous } from '../../compose/compose-volumes.ts'
import { type EngineContainer, hasEnded, volumesOf } from '../../compose/engine-containers.ts'
import { isUnstarted, mayStillStart } from '../../compose/unstarted-copies.ts'
import type { Home } from '../../files/home.ts'
import { askRuntime, commandRuntime } from '../../processes/container-runtime.ts'
import { drainContainer } from '../../processes/containers.ts'
import type { DesiredReplica } from '../../state/desired-set.ts'
import { holdsNoKey } from '../../state/start-rules.ts'
import { endStopFromOutside, stoppedOutsideAtMs } from '../../state/stops.ts'

/** Compose creates a replacement before it stops the old container, which may take this long beyond its grace period. */
const replacementMs = 30_000

interface StoppedReplica {
  /** The id of its set. */
  readonly id: string
  readonly wanted: DesiredReplica
  /** The containers that compose has made for it. */
  readonly copies: readonly EngineContainer[]
}

/**
 * Ends the stop of a replica whose container compose has stopped only to replace it, if the replacement cannot serve: compose has
 * given up before starting it, or has left out its anonymous volumes, as `docker compose run` does.
 */
export async function undoFailedReplacement(home: Home, { id, wanted, copies }: StoppedReplica): Promise<void> {
  const { container, dataDirectory } = wanted.launch
  const stoppedAtMs = stoppedOutsideAtMs(home, wanted.name)
  if (container?.compose === undefined || stoppedAtMs === undefined || !holdsNoKey(home, id, wanted)) return
  const { runtime, compose } = container
  const recent = copies.filter(({ Created }) => Date.parse(Created) > stoppedAtMs - compose.stopGraceMs - replacementMs)
  // `docker compose down --volumes` leaves nothing to return to.
  const exists = (volume: string) => askRuntime(runtime, ['volume', 'inspect', volume]) !== undefined
  const lacksData = (copy: EngineContainer) =>
    Date.parse(copy.Created) < stoppedAtMs &&
    mountedAnonymous(dataDirectory).some((volume) => !volumesOf(copy).includes(volume) && exists(volume))
  const empty = recent.find(lacksData)
  if (empty) {
    await drainContainer({ runtime, name: empty.Id }, compose.stopGraceMs)
    // Its volumes stay, with whatever it has written in these seconds.
    await commandRuntime(runtime, ['rm', empty.Id])
  }
  const isAbandoned = copies.every(hasEnded) && recent.some((one) => isUnstarted(one) && !mayStillStart(one, compose))
  if (empty || isAbandoned) endStopFromOutside(home, wanted.name)
}

import type { Replacement } from '@windlass/target/observation'
import { type EngineContainer, hasEnded } from '../../compose/engine-containers.ts'
import {
  exclusiveOneOff,
  foreignContainers,
  isCopyOf,
  isRetired,
  recordedPredecessors,
  retire,
} from '../../compose/predecessors.ts'
import { replacementAmong } from '../../compose/replacements.ts'
import { isUnstarted, mayStillStart } from '../../compose/unstarted-copies.ts'
import type { Home } from '../../files/home.ts'
import { commandRuntime } from '../../processes/container-runtime.ts'
import { type DesiredReplica, readDesiredSet } from '../../state/desired-set.ts'
import { readSetStatus } from '../../state/set-status.ts'
import { holdsNoKey } from '../../state/start-rules.ts'
import { isStopped, recordStop } from '../../state/stops.ts'
import type { StartObstacle } from '../runner-context.ts'

const turnRetryMs = 500
const copyRetryMs = 5_000

/**
 * Ends the containers of compose that a replica of the set `id` follows, or says why it cannot start. The replicas of a set take
 * their turns, so that the nodes of a chain keep their quorum; those that were stopped come first.
 */
export async function endPredecessors(
  home: Home,
  id: string,
  wanted: DesiredReplica,
): Promise<StartObstacle | undefined> {
  const { container, dataDirectory } = wanted.launch
  if (container?.compose === undefined) return undefined
  const { runtime, compose } = container
  const oneOff = exclusiveOneOff(runtime, compose)
  if (oneOff !== undefined) {
    const detail = `its key is in use by the one-off container ${oneOff.Name}; it starts when that is gone`
    return { finding: { state: 'failed', reason: 'SecondCopy', detail }, retryMs: copyRetryMs }
  }
  const replicas = readDesiredSet(home, id)?.replicas ?? []
  const count = replicas.filter(({ launch }) => launch.container?.compose?.service === compose.service).length
  const agreed = recordedPredecessors(dataDirectory)
  const foreign = foreignContainers(home, runtime, compose.project)
  const ready = readSetStatus(home, id)?.replicas.filter(({ readiness }) => readiness.state === 'ready') ?? []
  const before = replicas
    .filter(({ ordinal }) => ordinal !== wanted.ordinal && !ready.some((one) => one.ordinal === ordinal))
    .find((other) => other.ordinal < wanted.ordinal || !runsInCompose(other, foreign))
  const copies = foreign.filter((found) => isCopyOf(found, compose, count))
  const replacement = replacementAmong(copies, wanted)
  if (replacement !== undefined) return leaveToCompose(home, wanted, replacement)
  for (const copy of copies.filter((found) => !isRetired(found))) {
    const isAgreed = agreed.some(({ id: other, name }) => other === copy.Id && name === copy.Name)
    if (!isAgreed && isUnstarted(copy) && holdsNoKey(home, id, wanted)) {
      if (mayStillStart(copy, compose)) {
        const detail = `compose is about to start an instance of it, ${copy.Name}`
        return { finding: { state: 'progressing', reason: 'Waiting', detail }, retryMs: turnRetryMs }
      }
      // It has no files and no log. Its volumes stay.
      await commandRuntime(runtime, ['rm', copy.Id])
      continue
    }
    if (!hasEnded(copy) && before !== undefined) {
      const detail = `replaces ${copy.Name} when ${before.name} is ready`
      return { finding: { state: 'progressing', reason: 'Waiting', detail }, retryMs: turnRetryMs }
    }
    await retire(runtime, copy, { graceMs: compose.stopGraceMs, directory: dataDirectory })
  }
  return undefined
}

/** Gives the start up. If it stayed pending, it would happen when compose's container stops, and perhaps on earlier data. */
function leaveToCompose(home: Home, { name, care }: DesiredReplica, { container }: Replacement): StartObstacle {
  const detail = `compose has replaced it by ${container}; \`windlass up --detach\` takes that over`
  if (care.restart.policy !== 'always')
    return { finding: { state: 'failed', reason: 'Replaced', detail }, retryMs: Number.POSITIVE_INFINITY }
  if (!isStopped(home, name)) recordStop(home, name, 'engine')
  return { finding: { state: 'progressing', reason: 'Waiting', detail }, retryMs: turnRetryMs }
}

function runsInCompose({ launch }: DesiredReplica, foreign: readonly EngineContainer[]): boolean {
  const compose = launch.container?.compose
  return (
    compose !== undefined &&
    foreign.some((found) => !hasEnded(found) && isCopyOf(found, compose, Number.POSITIVE_INFINITY))
  )
}

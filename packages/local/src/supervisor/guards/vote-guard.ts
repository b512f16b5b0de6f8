import { describeError } from '@windlass/errors/describe-error'
import { validatorKeysVariable } from '@windlass/target/ethereum-operations'
import { hasRoomForRecords } from '../../files/disk-reserve.ts'
import type { Home } from '../../files/home.ts'
import { type DesiredReplica, readDesiredSet } from '../../state/desired-set.ts'
import { isStopped, recordStop } from '../../state/stops.ts'
import type { RunnerContext, StartObstacle } from '../runner-context.ts'
import { type Answer, askChain, mayVote, type SignerStart } from './key-check-program.ts'
import { findHold } from './start-obstacle.ts'

interface Start extends SignerStart {
  /** Is called when the replica is held, which may be after its process has started. It must end that, also without a record. */
  readonly onHold: () => void
}

const fullDiskRetryMs = 2_000

/** Keeps a signer from starting while neither its votes nor a stop could be recorded. */
export function findGuardObstacle(
  home: Home,
  setId: string,
  { care, launch }: DesiredReplica,
): StartObstacle | undefined {
  if (hasRoomForRecords(home.root)) return undefined
  if (care.lastVote === undefined && !launch.environment[validatorKeysVariable] && !mayVote(home, setId))
    return undefined
  const detail = `The disk of ${home.root} is full, so the guard of its key cannot be stored. It starts once there is room.`
  return { finding: { state: 'failed', reason: 'StartFailed', detail }, retryMs: fullDiskRetryMs }
}

/**
 * Guards every start of a CometBFT signer: stops the replica if something else has voted with its key. Any other result, and any
 * failure of the check, lets it start. The check continues until the node has voted, and can still stop it.
 */
export async function guardVotes(context: RunnerContext, start: Start): Promise<StartObstacle | undefined> {
  const { home, log, powerCut } = context
  const { name: replica } = start.wanted
  const follow = (answer: Answer, isLate: boolean) => {
    log('asked whether the key votes elsewhere', { replica, ...answer, isLate })
    if (answer.state !== 'yes' || isStopped(home, replica) || (isLate && !isStillWanted(home, start))) return
    try {
      recordStop(home, replica, 'boot-guard')
    } finally {
      start.onHold()
    }
  }
  const answers = askChain(home, start, {
    occasion: 'start',
    endedAtMs: latestEndMs(start),
    idleAtMs: powerCut.idleAtMs(replica),
  })
  const first = await answers.next()
  if (first.done) return undefined
  const followLateAnswers = async () => {
    for await (const answer of answers) follow(answer, true)
  }
  followLateAnswers().catch((error: unknown) =>
    log('cannot hold the replica', { replica, error: describeError(error) }),
  )
  follow(first.value, false)
  // A command may also have stopped or paused the replica meanwhile.
  return findHold(home, start.wanted)
}

/** Whether no command has replaced or removed the replica since its start. */
function isStillWanted(home: Home, { set, wanted }: Start): boolean {
  return readDesiredSet(home, set.id)?.replicas.some(({ revision }) => revision === wanted.revision) ?? false
}

/** Returns a time by which the last process of a replica had certainly ended. */
function latestEndMs({ wanted, status }: Start): number {
  const exit = status.exits.at(-1)
  // A user may have run the container of a compose service since then.
  return exit?.run === status.run && !wanted.launch.container?.compose ? exit.endedAtMs : Date.now()
}

import { copyFinder, noteReplacement } from '../../compose/replacements.ts'
import { isStopped } from '../../state/stops.ts'
import type { Adopt } from '../outside-stops.ts'
import type { RunnerContext, SetFacts, StartObstacle } from '../runner-context.ts'
import { endPredecessors } from './compose-obstacle.ts'
import { undoFailedReplacement } from './failed-replacement.ts'
import { completeFailedStart } from './failed-start.ts'
import type { SignerStart } from './key-check-program.ts'
import { findHold, findStartObstacle } from './start-obstacle.ts'
import { findGuardObstacle } from './vote-guard.ts'

/** Asks the guards that come before the preparation of a program, in their order. A manual run of a job ignores a stop. */
export async function findFirstObstacle(
  context: RunnerContext,
  start: SignerStart & { readonly set: SetFacts },
  { isManual, adopt }: { readonly isManual: boolean; readonly adopt: Adopt },
): Promise<StartObstacle | undefined> {
  const { home, running, powerCut } = context
  const { set, wanted } = start
  const copies = isStopped(home, wanted.name) ? copyFinder(home)(wanted) : []
  noteReplacement(copies, wanted)
  completeFailedStart(context, set, wanted)
  await undoFailedReplacement(home, { id: set.id, wanted, copies })
  return (
    (await findHold(home, wanted, { ignoresStop: isManual, adopt })) ??
    findGuardObstacle(home, set.id, wanted) ??
    (await endPredecessors(home, set.id, wanted)) ??
    (await findStartObstacle(home, wanted, running)) ??
    powerCut.findObstacle(start)
  )
}

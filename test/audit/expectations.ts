import type { Said } from './machine.ts'
import type { Operator } from './operator.ts'

/** How a command has ended. One that `succeeds` has exited with 0, verified or not. */
type Outcome = 'succeeds' | 'is rolled back' | 'fails' | 'is refused' | 'is killed'

/** A move with its expected outcome on a sound system. On any other, only the claims of Windlass are checked. */
export interface Move {
  /** Returns what its deciding command has said, if it has one. */
  readonly play: (operator: Operator) => Promise<Said | undefined> | Promise<void>
  /** The outcomes that this command may have. */
  readonly expects?: readonly Outcome[]
  /** What the auditor finds afterwards. Parts that were stopped with `windlass stop` are no problem. */
  readonly leaves: 'no problem' | 'a problem' | 'either'
}

/** Plays a move and checks its outcome and the health, adding to the operator's findings. Returns whether all is well. */
export async function playMove(operator: Operator, { play, expects, leaves }: Move): Promise<boolean> {
  const wasSound = operator.isSound
  const said = await play(operator)
  const isWell = await operator.checkHealth()
  if (!wasSound) return isWell
  if (said && expects && !expects.includes(outcomeOf(said)))
    operator.findings.push(`the command ${outcomeOf(said)}, expected: ${expects.join(' or ')}\n${said.output}`)
  if (leaves === 'either') return isWell
  if (leaves === 'no problem' && !isWell) await operator.awaitRecovery([])
  const { problems } = await operator.look()
  if (problems.length > 0 !== (leaves === 'a problem'))
    operator.findings.push(`the move should leave ${leaves}, but ${problems.join(', ') || 'all is well'}`)
  return isWell
}

function outcomeOf({ exitCode, verdict }: Said): Outcome {
  if (exitCode === undefined) return 'is killed'
  if (exitCode === 0) return 'succeeds'
  if (verdict === undefined) return 'is refused'
  return verdict.left === 'rolled-back' ? 'is rolled back' : 'fails'
}

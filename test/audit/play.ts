import { freePortRange } from '../../packages/interfaces/testing/free-ports.ts'
import { playMove } from './expectations.ts'
import { Machine } from './machine.ts'
import { type MoveName, moves } from './moves.ts'
import { Operator } from './operator.ts'

interface Game {
  /** The file of the command that is audited. */
  readonly entry: string
  /** Whether that is the command of another version. */
  readonly isOtherVersion: boolean
  readonly seed: number
  /** The number of steps that the seed chooses, or the names of their moves. */
  readonly steps: number | readonly string[]
  readonly log: (line: string) => void
}

/** Plays an audit, and returns every disagreement between Windlass and the auditor. */
export async function play({ entry, isOtherVersion, seed, steps, log }: Game): Promise<readonly string[]> {
  await using machine = new Machine(entry, await freePortRange(20))
  const operator = new Operator(machine, seed, log)
  // Earlier releases may be unable to back up a compose service.
  if (isOtherVersion) machine.files.hasBackups = (await machine.windlass(['check'])).exitCode === 0
  // Earlier releases cannot route to a compose service, so the auditor asks its published port.
  if (isOtherVersion) machine.files.routesToStore = (await machine.windlass(['check'])).exitCode === 0
  const first = await operator.up()
  if (first.exitCode !== 0) throw new Error(`The audited system does not start: ${first.output}`)
  const findings: string[] = []
  const disturbances = Object.keys(moves).filter((name) => name !== 'repair')
  let isWell = await operator.checkHealth()
  for (let step = 1; step <= (typeof steps === 'number' ? steps : steps.length); step++) {
    const repairs = (!isWell || operator.stopped.size > 0) && operator.pick([true, false])
    const drawn = repairs ? 'repair' : operator.pick(disturbances)
    const name = typeof steps === 'number' ? drawn : (steps[step - 1] ?? '')
    if (!isMove(name)) throw new Error(`There is no move ${name}. Choose from ${Object.keys(moves).join(', ')}.`)
    log(`step ${step}: ${name}${operator.isSound ? '' : ', on a disturbed system'}`)
    isWell = await playMove(operator, moves[name])
    for (const finding of operator.findings.splice(0)) {
      log(`  FINDING: ${finding}`)
      findings.push(`step ${step} (${name}): ${finding}`)
    }
  }
  return findings
}

function isMove(name: string): name is MoveName {
  return Object.hasOwn(moves, name)
}

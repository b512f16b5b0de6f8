import { reserveShare } from '@windlass/local/disk-reserve'
import { type CommandContext, type CommandResult, exitCode } from '../command.ts'
import { fullDisk } from '../target/full-disk.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** With less of the reserve, a command could come to wait for a status that the supervisor cannot write. */
const shareForRecords = 0.25

interface Stop {
  readonly target: OpenedTarget
  /** Stops in the usual way, with all records. */
  readonly recorded: () => Promise<CommandResult>
  /** Names the replicas to end, or throws a refusal. By default, all are ended. */
  readonly choose?: () => Promise<readonly string[]>
  /** What to do once the disk has room. */
  readonly sequel: string
  /** What else the command was asked for, and cannot do without records. */
  readonly undone?: string | undefined
}

/** Runs `stop` or `down`. If the disk of a local release has no room for their records, it ends the programs all the same. */
export async function stopEvenOnFullDisk(stop: Stop, context: CommandContext): Promise<CommandResult> {
  const { target, recorded } = stop
  if (target.place !== undefined) return recorded()
  const signal = context.interruption.drain
  const isSpent = () => reserveShare(context.home) < shareForRecords
  const isFree = async () => !signal.aborted && (await target.lock.inspect({ signal })) === undefined
  if (isSpent() && (await isFree())) return stopUnrecorded(stop, context)
  try {
    const result = await recorded()
    if (result.exitCode !== exitCode.failed || !isSpent()) return result
  } catch (error) {
    if (!fullDisk(error, context.home) && !(isSpent() && (await isFree()))) throw error
  }
  return stopUnrecorded(stop, context)
}

async function stopUnrecorded({ target, choose, sequel, undone }: Stop, { home }: CommandContext) {
  const { stopDirectly } = await import('@windlass/local/stop-directly')
  const { stopped, unmarked } = await stopDirectly(home, await choose?.())
  const unrecorded = [
    `The disk of ${home} is full, so the history does not record this command.`,
    ...(unmarked.length > 0
      ? [
          `The stop of ${unmarked.join(', ')} could not be stored, so the supervisor was ended too. The next supervisor undoes that stop: free some space, and repeat the command.`,
        ]
      : []),
    ...(undone ? [undone] : []),
  ]
  return {
    exitCode: unmarked.length > 0 || undone ? exitCode.failed : exitCode.done,
    data: { target: target.description, state: 'unrecorded', stopped, notes: unrecorded },
    lines: [
      stopped.length > 0 ? `stopped ${stopped.join(', ')}` : 'nothing was running',
      ...unrecorded.map((line) => `warning: ${line}`),
      ...(unmarked.length > 0 ? [] : [sequel]),
    ],
  }
}

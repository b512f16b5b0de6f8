import { longestAcknowledgementDays } from '@windlass/interfaces/watcher-report'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { acknowledgeAlarm, openAlarms } from '../operate/call-watcher.ts'
import { procedureOf } from '../operate/procedure.ts'
import { alarmLine } from '../reporters/alarm-line.ts'

interface AcknowledgeFlags extends RunningFlags {
  /** The id of an alarm, or a part of its title. */
  readonly alarm?: string | undefined
  /** The end, in milliseconds from now. */
  readonly until: number
}

/** Lets the watcher hold back the messages about one alarm. */
export async function acknowledge(flags: AcknowledgeFlags, context: CommandContext): Promise<CommandResult> {
  const { alarm: name = '', until: forMs } = flags
  if (forMs > longestAcknowledgementDays * 86_400_000)
    throw usageError(`--until is more than ${longestAcknowledgementDays} days ahead.`, 'Pass an earlier time.')
  await using target = await openRunningTarget(flags, context)
  const signal = context.interruption.drain
  const open = await openAlarms(target, signal)
  if (open.length === 0) throw usageError('No alarm is open.', '`windlass events` lists the past ones.')
  const [chosen, other] = open.filter(
    ({ id, title }) => id === name || title.toLowerCase().includes(name.toLowerCase()),
  )
  if (chosen === undefined || other !== undefined)
    throw usageError(
      other ? 'Several alarms could be meant.' : `No open alarm matches \`${name}\`.`,
      ['Name one by its id:', ...open.map(alarmLine)].join('\n  '),
    )
  const { holder: by } = procedureOf('acknowledge', target, context, { emit: () => undefined })
  const alarm = await acknowledgeAlarm(target, { id: chosen.id, forMs, by }, signal)
  const lines = alarm ? [alarmLine(alarm), 'It returns earlier if it gets worse.'] : ['That alarm has just ended.']
  return done({ target: target.description, alarm }, lines)
}

import { keptHours } from '@windlass/interfaces/watcher-report'
import { type CommandContext, type CommandResult, done, exitCode } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { testReceivers, watchReport } from '../operate/call-watcher.ts'
import { alarmLine } from '../reporters/alarm-line.ts'

interface EventsFlags extends RunningFlags {
  readonly hours: number | undefined
  readonly sendTest: boolean
}

/** Lists what the watcher has seen, or lets it send a test. */
export async function events(options: EventsFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context, 'events')
  if (options.sendTest) {
    const receivers = await testReceivers(target, context.interruption.drain)
    const lines = receivers.map(({ receiver, problem }) => `${receiver}: ${problem ?? 'accepted'}`)
    const hasFailed = receivers.length === 0 || receivers.some(({ problem }) => problem !== undefined)
    return {
      exitCode: hasFailed ? exitCode.failed : exitCode.done,
      data: { target: target.description, receivers },
      lines: lines.length > 0 ? lines : ['The watcher has no receivers: add one under `notify`.'],
    }
  }
  const { hours = keptHours } = options
  const { events: listed, open, alarms, notes } = await watchReport(target, hours, context)
  const lines = listed.flatMap(({ atMs, type, title, text }) => [
    `${new Date(atMs).toISOString().slice(0, 19)}Z  ${type.padEnd(7)}  ${title}`,
    ...(text === '' ? [] : text.split('\n').map((line) => `    ${line}`)),
  ])
  const remarks = [
    ...(alarms?.map(alarmLine) ?? open).map((title) => `not over: ${title}`),
    ...notes.map((note) => `note: ${note}`),
  ]
  return done({ target: target.description, events: listed, open, alarms, notes }, [
    ...(lines.length > 0 ? lines : [`no events in the last ${hours} hours`]),
    ...(remarks.length > 0 ? ['', ...remarks] : []),
  ])
}

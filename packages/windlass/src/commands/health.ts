import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { systemClock } from '@windlass/facts/clock'
import type { CommandWords } from '@windlass/rollout/advice'
import { bytesText, cpuText } from '@windlass/rollout/container-advice'
import { healthOf, type ReleaseHealth, stateWithoutExternal, unseenHealth } from '@windlass/rollout/health'
import { openRestores } from '@windlass/rollout/restore-record'
import { checksBesideProblems, openChecksIn } from '@windlass/rollout/shown-checks'
import { unverifiedLine, withCommandWords } from '@windlass/rollout/unverified'
import { nextStepLine } from '@windlass/rollout/verdict-schema'
import { isStandby } from '@windlass/stack/failover'
import { drillText, readDrills } from '../backups/drills.ts'
import { type CommandContext, type CommandResult, exitCode } from '../command.ts'
import { exitCodeOf } from '../error-report.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags, stackOfRunning } from '../load/running-release.ts'
import { healthLines } from '../reporters/status-details.ts'
import { tableLines } from '../reporters/text-layout.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

interface HealthFlags extends RunningFlags {
  /** The time limit in seconds. */
  readonly timeout: number
  readonly verbose: boolean
  readonly ignoreExternal?: boolean | undefined
}

const exitCodes = {
  healthy: exitCode.done,
  degraded: exitCode.failed,
  unhealthy: exitCode.unhealthy,
  unknown: exitCode.failed,
} as const

/** Reports the health of the running release with every reason; the exit code is the state. */
export async function health(options: HealthFlags, context: CommandContext): Promise<CommandResult> {
  let target: OpenedTarget
  try {
    target = await openRunningTarget(options, context, 'health')
  } catch (error) {
    // A usage error or an interruption says nothing about the release.
    if (context.interruption.drain.aborted || exitCodeOf(error) !== exitCode.failed) throw error
    const why = `cannot reach the release: ${describeError(error).message}`
    return judgement(unseenHealth(systemClock.nowMs(), why), options, context)
  }
  await using opened = target
  const signal = context.interruption.drain
  const report = await healthOf({
    target: opened,
    clock: systemClock,
    signal,
    withinMs: options.timeout * 1_000,
    readChecks: openChecksIn,
  })
  const drills =
    report.state === 'unknown' ? [] : await readDrills(opened.records, signal).catch(mayFail({ fallback: [] }))
  // Only a cluster of an environment can be a standby.
  const isCluster = options.env?.includes('/') && report.state !== 'unknown'
  const stack = isCluster ? await stackOfRunning({}, opened, context) : undefined
  const notes = [
    ...report.notes,
    ...(stack && isStandby(stack) ? [`this is a standby; ${stack.failover?.active} is the active cluster`] : []),
    ...(await restoreNotes(opened, report, signal)),
    ...drills.map(
      (drill) => `${drill.component}: ${drillText(drill)}, on ${new Date(drill.atMs).toISOString().slice(0, 10)}`,
    ),
  ]
  return judgement({ target: opened.description, ...report, notes }, options, context)
}

/** Names the unfinished restores and resyncs, which hold up deploys, backups and prepared upgrades. */
export async function restoreNotes(target: OpenedTarget, { state, openChange }: ReleaseHealth, signal: AbortSignal) {
  if (state === 'unknown' || openChange?.isIndivisible) return []
  const open = await openRestores(target, signal).catch(mayFail({ fallback: [] }))
  return open.map(({ message, hint }) => `${message} ${hint}`)
}

function judgement(
  report: ReleaseHealth & { readonly target?: string },
  flags: HealthFlags,
  context: CommandContext,
): CommandResult {
  const lines = reportLines(report, flags.verbose, commandWords(flags, undefined, context))
  return { exitCode: healthExitCode(report, flags), data: report, lines }
}

export function healthExitCode(
  report: ReleaseHealth,
  { ignoreExternal }: Pick<HealthFlags, 'ignoreExternal'>,
): CommandResult['exitCode'] {
  return exitCodes[ignoreExternal ? stateWithoutExternal(report) : report.state]
}

/** The health of the release with every reason and note; `verbose` adds each part and the usage per component. */
function reportLines(report: ReleaseHealth, verbose: boolean, { windlass }: CommandWords): readonly string[] {
  const areas = report.areas.map(({ area, state, detail }) => [area, state, detail])
  return [
    ...healthLines(report),
    ...(report.next ?? []).map((step) => `  ${nextStepLine(step, windlass)}`),
    ...report.notes.map((note) => `  note: ${note}`),
    ...checksBesideProblems(report).map((check) => `  ${withCommandWords(unverifiedLine(check), windlass)}`),
    ...(verbose ? ['', ...tableLines([['PART', 'STATE', 'FOUND'], ...areas]), ...useLines(report)] : []),
  ]
}

function useLines({ survey, endpoints }: ReleaseHealth): readonly string[] {
  if (survey === undefined || survey.containers.length === 0) return []
  const rows = [...Map.groupBy(survey.containers, ({ component }) => component)].map(([component, containers]) => {
    const sum = (column: 'used' | 'requests' | 'limits', amount: 'cpuMillis' | 'memoryBytes') => {
      const amounts = containers.map((container) => container[column][amount])
      const isSet = amounts.some((value) => value !== undefined)
      return isSet ? amounts.reduce<number>((total, value) => total + (value ?? 0), 0) : undefined
    }
    const asked = (endpoints?.asked ?? []).filter((endpoint) => endpoint.component === component)
    const replicas = new Set(containers.map(({ replica }) => replica)).size
    return [
      component,
      String(replicas),
      asked.length === 0 ? '-' : `${asked.filter(({ answers }) => answers).length} of ${asked.length}`,
      ...(['used', 'requests', 'limits'] as const).map((column) => cell(sum(column, 'cpuMillis'), cpuText)),
      ...(['used', 'requests', 'limits'] as const).map((column) => cell(sum(column, 'memoryBytes'), bytesText)),
    ]
  })
  const header = ['COMPONENT', 'REPLICAS', 'ANSWER', 'CPU', 'REQUESTED', 'LIMIT', 'MEMORY', 'REQUESTED', 'LIMIT']
  return ['', ...tableLines([header, ...rows])]
}

function cell(value: number | undefined, text: (value: number) => string): string {
  return value === undefined ? '-' : text(value)
}

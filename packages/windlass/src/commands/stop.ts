import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { startAllIntent, startIntent, stopIntent, stoppedOrStarted } from '@windlass/rollout/replica-intents'
import { stopRemoved } from '@windlass/rollout/stop-removed'
import { type CommandContext, type CommandResult, done, exitCode } from '../command.ts'
import { refuseMovedData } from '../deploy/moved-data.ts'
import { noEdits, undeployedEdits } from '../deploy/undeployed-edits.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { actionResult, throwFailure, withOutcome } from '../operate/action-result.ts'
import { awaitRescues } from '../operate/await-rescues.ts'
import { procedureOf } from '../operate/procedure.ts'
import { stopEvenOnFullDisk } from '../operate/stop-on-full-disk.ts'
import { servingLine, startLine } from '../reporters/outcome-lines.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import { undeployedLines } from '../reporters/status-lines.ts'
import { sayLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { replicaSelection } from './restart.ts'

interface StopFlags extends RunningFlags {
  readonly component: readonly string[]
  readonly dryRun: boolean
  readonly yes?: boolean
  readonly acceptQuorumLoss?: boolean
  readonly acceptConsensusRisk?: boolean
  readonly acceptDoubleSigning?: boolean
}

/** Stops a component or a replica until `start`. */
export async function stop(options: StopFlags, context: CommandContext): Promise<CommandResult> {
  const { component: named } = options
  await using target = await openRunningTarget(options, context, 'stop', ...named)
  await awaitRescues(target, options, context)
  const recorded = () => stopOrStart('stop', target, options, context)
  if (options.dryRun) return await recorded()
  const choose = async () => {
    const procedure = procedureOf('stop', target, context, { emit: () => undefined })
    const rehearsal = { consents: consentsOf(options), isDryRun: true }
    return stoppedOrStarted((await change(procedure, stopIntent(named, replicaSelection), rehearsal)).plan)
  }
  const again = commandWords(options, undefined, context).windlass(`start ${named.join(' ')}`)
  const sequel = `The stop persists across deploys and reboots. To undo it, free some space and run: ${again}`
  return await stopEvenOnFullDisk({ target, recorded, choose, sequel }, context)
}

/** Starts what was stopped, and waits for its gates. Without a name it starts all that cannot sign. */
export async function start(options: StopFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context, 'start', ...options.component)
  return await stopOrStart('start', target, options, context)
}

const commands = {
  stop: { intentOf: stopIntent, outcome: 'stopped', unchanged: 'is stopped already' },
  start: { intentOf: startIntent, outcome: 'started', unchanged: 'is not stopped' },
} as const

async function stopOrStart(
  command: keyof typeof commands,
  target: OpenedTarget,
  options: StopFlags,
  context: CommandContext,
) {
  const { component: named, dryRun: isDryRun } = options
  const { intentOf, outcome, unchanged } = commands[command]
  using reporter = chooseReporter(context)
  const procedure = procedureOf(command, target, context, reporter)
  const removed =
    command === 'stop' && (await stopRemoved(procedure, { names: named, select: replicaSelection, isDryRun }))
  if (removed) {
    const line = `The stack is down, and its next start ${isDryRun ? 'would leave' : 'leaves'} ${removed.join(', ')} stopped.`
    return done({ target: target.description, stopped: isDryRun ? [] : removed }, [line])
  }
  let held: ReadonlyMap<string, string> = new Map()
  const intent =
    command === 'start' && named.length === 0
      ? startAllIntent(procedure, (found) => {
          held = found
        })
      : intentOf(named, replicaSelection)
  if (command === 'start')
    await refuseMovedData(target, context, async () => {
      const silent = procedureOf(command, target, context, { emit: () => undefined })
      return stoppedOrStarted((await change(silent, intent, { consents: consentsOf(options), isDryRun: true })).plan)
    })
  const result = await change(procedure, intent, { consents: consentsOf(options), isDryRun })
  throwFailure(result)
  const names = stoppedOrStarted(result.plan)
  const words = commandWords(options, undefined, context)
  const signal = context.interruption.drain
  const isStart = command === 'start' && !isDryRun
  if (isStart && names.length === 0 && !target.place && (await target.observe({ signal })).isAllStopped) {
    const lines = ['Nothing was started: the whole stack is down, as after a reboot.', startLine(words.windlass, false)]
    return { exitCode: exitCode.failed, data: { target: target.description, started: [], outcome: 'failed' }, lines }
  }
  if (isStart && result.state === 'done') sayLines((await target.clearPredecessors?.(signal)) ?? [], context)
  const edits = isStart && result.state === 'done' ? await undeployedEdits(options, target, context) : noEdits
  const idle = named.map((name) => `${name} ${unchanged}`).join('; ') || 'nothing was started'
  const summary = names.length === 0 ? idle : `${outcome} ${names.join(', ')}`
  const others = (target.keys?.secondInstances() ?? [])
    .filter(({ service }) =>
      [...named, ...names].some((one) => one === service || one.replace(/-\d+$/, '') === service),
    )
    .map(({ service, container }) => ({
      what: `the container ${container} runs ${service} outside Windlass`,
      command: 'windlass health',
      kind: 'outside-change' as const,
    }))
  const again = words.windlass(`start ${named.join(' ')}`)
  const serving = result.state === 'done' ? [servingLine(result.verdict)] : []
  const lasting = `The stop persists across deploys and reboots. To undo it: ${again}`
  const next = command === 'stop' ? [...serving, lasting] : undeployedLines(edits, words)
  const left = [...held].map(([replica, why]) => ({
    what: `${replica} stays stopped, because ${why}`,
    command: `windlass start ${replica}`,
    kind: 'left-stopped' as const,
  }))
  const shown = done(
    {
      target: target.description,
      [outcome]: names,
      notes: result.plan.notes?.length ? result.plan.notes : undefined,
      undeployed: edits.files.length > 0 ? edits.files : undefined,
    },
    [summary, ...(result.plan.notes ?? []), ...next],
  )
  return withOutcome(actionResult(result, target, { ...shown, unverifiedChecks: [...left, ...others] }), result)
}

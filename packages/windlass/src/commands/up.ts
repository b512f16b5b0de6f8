import { resolve } from 'node:path'
import type { CodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import { type MonitorStatus, notAskedYet } from '@windlass/interfaces/stream-status'
import { commandOf } from '@windlass/rollout/command'
import { statusOf } from '@windlass/rollout/status'
import type { Omissions } from '@windlass/stack/load-stack'
import { openPorts } from '@windlass/stack/open-ports'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import { type CommandContext, type CommandResult, exitCode, shownLines, usageError } from '../command.ts'
import { installAskedUnit } from '../compose/start-at-boot.ts'
import { deployFile } from '../deploy/deploy-file.ts'
import type { DeployFlags } from '../deploy/deploy-options.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import type { UpgradingResult } from '../deploy/upgrade/deploy-upgrade.ts'
import { commandWords } from '../load/command-words.ts'
import { chooseFreePorts } from '../load/port-offset.ts'
import { readRunning } from '../load/running-release.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { loadDescribed, loadWanted, runningStack, sayWarnings } from '../load/wanted-stack.ts'
import { nextStepLines, nextSteps, peerPortLines } from '../operate/next-steps.ts'
import { removeStack } from '../operate/remove-stack.ts'
import { serviceAddresses, serviceAddressLines } from '../operate/service-addresses.ts'
import { outputLines, runningOutputs } from '../operate/shown-outputs.ts'
import { monitorLines } from '../reporters/monitor-lines.ts'
import { servingLine } from '../reporters/outcome-lines.ts'
import { withVerdictShown } from '../reporters/verdict-report.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import type { ServedPage } from './dashboard/serve-page.ts'
import { stayInForeground } from './up/foreground.ts'
import { verifyRunning } from './verify.ts'

interface UpFlags extends DeployFlags {
  readonly file: string | undefined
  readonly detach: boolean
  readonly allowChanges: boolean
  readonly freePorts?: boolean
  readonly boot?: boolean
}

/**
 * Deploys, then shows the status until Ctrl-C drains the release. A second Ctrl-C kills the processes that still run.
 *
 * With `detach` it returns once the gates have passed and leaves the release running.
 */
export async function up(flags: UpFlags, context: CommandContext): Promise<CommandResult> {
  const { interruption, terminal, format } = context
  const options = { ...flags, detach: flags.detach || flags.boot === true }
  const { openLocal } = await import('../target/open-local.ts')
  if (options.freePorts === true) {
    const described = await loadDescribed(options, context)
    if (described) await chooseFreePorts(described.stack, openLocal(context), interruption.drain)
  }
  const file = options.file ?? stackFileHere(context)
  const { stack, warnings, omissions } = await loadWanted({ ...options, isToDeploy: true }, context)
  if (stack.target !== 'local') throw notHere(stack)
  await using target = openLocal(context, stack.timeouts)
  const watchCode = async () => (options.watch ? target.watchCode(file && resolve(context.directory, file)) : undefined)
  const untilChanged = await watchCode()
  sayTarget(target, context, 'up', file ?? stack.name)
  sayWarnings(warnings, context)
  const firstUnit = options.boot
    ? await target.startAtBoot({ stack: stack.name, signal: interruption.drain })
    : undefined
  const hasPage = !options.detach && format !== 'json'
  let opening: Promise<ServedPage> | undefined
  // The web server is loaded on demand, because loading it at once would delay the deploy.
  const page = () => (opening ??= openPage(options, target, context))
  await using _ = {
    [Symbol.asyncDispose]: async () => opening?.then((served) => served[Symbol.asyncDispose](), failsLater),
  }
  const result = await deployFile({
    stack,
    target,
    command: 'up',
    intent: { kind: 'deploy' },
    flags: options,
    repeatedBy: commandOf(
      'up',
      options.boot ? '--boot' : options.detach && '--detach',
      options.boot === false && '--boot=false',
      options.watch && '--watch',
      options.keepOutputs && '--keep-outputs',
    ),
    context,
    meanwhile: hasPage ? (say) => void page().then(({ url }) => say(`dashboard: ${url}`), failsLater) : undefined,
  })
  const outcome = await outcomeOf(result, target, context)
  // The addresses follow the verdict, and `--strict` must not end a release that stays in the foreground.
  const { windlass } = commandWords(options, undefined, context)
  const shown = withVerdictShown(outcome, windlass, context.verification?.isStrict)
  const killAtSecondInterrupt = () => interruption.force.addEventListener('abort', () => target.kill(), { once: true })
  if (outcome.exitCode === exitCode.interrupted && !options.detach) {
    killAtSecondInterrupt()
    return await drain(shown, { stack, target, context })
  }
  if (outcome.exitCode !== exitCode.done) return shown

  const running = (await runningStack(target.records, interruption.drain)) ?? stack
  const unit = firstUnit ?? (await installAskedUnit({ stack: running, target, flags: options }, context))
  const started = await withStartedStack(shown, { stack, running, omissions, unit, result }, target, context)
  if (options.detach)
    return { ...started, lines: [...started.lines, '`windlass status` shows it, `windlass down` stops it'] }
  killAtSecondInterrupt()
  if (hasPage)
    terminal.stdout.write(`${[...shownLines(started, context), `dashboard: ${(await page()).url}`].join('\n')}\n`)
  await stayInForeground({ flags: { ...options, file }, untilChanged, watchCode }, target, context)
  if (!interruption.drain.aborted)
    return { ...started, details: [], lines: ['another command has stopped the release'] }
  return await drain(started, { stack, target, context })
}

/** Describes a deploy. If it changed nothing, a verification replaces what the release had left open. */
async function outcomeOf(
  result: UpgradingResult,
  target: OpenedTarget,
  context: CommandContext,
): Promise<CommandResult> {
  const outcome = deployResult(result, target)
  if (result.state !== 'unchanged') return outcome
  const verification = await verifyRunning(target, context)
  const { data } = verification.exitCode === exitCode.done ? outcome : verification
  return { ...verification, data, lines: [...outcome.lines, ...verification.lines] }
}

/** Stops the release after Ctrl-C, and keeps its data. If that succeeds, the command ends as its deploy did. */
async function drain(
  deployed: CommandResult,
  {
    stack,
    target,
    context,
  }: { readonly stack: Stack; readonly target: OpenedTarget; readonly context: CommandContext },
): Promise<CommandResult> {
  if (context.format === 'text') context.terminal.stderr.write('\nstopping; press Ctrl-C again to stop at once\n')
  const drained = await removeStack({
    target,
    command: 'up',
    environment: stack.environment,
    volumes: 'keep',
    signal: context.interruption.force,
    context,
  })
  return drained.exitCode === exitCode.done ? { ...deployed, details: [], lines: drained.lines } : drained
}

/** The page is opened again after the deploy, where the same error ends the command. */
function failsLater(): void {}

async function openPage(
  { file, env, allowChanges }: UpFlags,
  target: OpenedTarget,
  context: CommandContext,
): Promise<ServedPage> {
  const { servePage } = await import('./dashboard/serve-page.ts')
  const flags = { running: {}, described: { file, env }, allowChanges }
  return servePage({ target, flags, authorization: {}, port: 0, context })
}

function notHere({ environment }: Stack): CodedError {
  return usageError(
    `\`up\` only runs on this machine, but environment ${environment} does not.`,
    'Use `windlass deploy`, then `windlass status`; a release on a cluster runs without a command.',
  )
}

interface Start {
  readonly stack: Stack
  /** The stack of the release, with the services of its compose projects. */
  readonly running: Stack
  readonly omissions: Omissions | undefined
  /** The systemd unit that starts the stack at a boot. */
  readonly unit: string | undefined
  readonly result: UpgradingResult
}

/** Adds to the result of `up` what a user needs to work with the stack: its addresses, outputs, monitors and open ports. */
async function withStartedStack(
  outcome: CommandResult,
  { stack, running, omissions, unit, result }: Start,
  target: OpenedTarget,
  { interruption }: CommandContext,
): Promise<CommandResult> {
  const signal = interruption.drain
  const { resources } = await target.observe({ signal })
  const next = await nextSteps(stack, resources, signal)
  const monitors = await startedMonitors(stack, target, signal)
  const services = serviceAddresses(stack, resources)
  const { outputs } = await runningOutputs(await readRunning(target, signal), signal)
  const open = openPorts(running)
  const lines = [
    ...outcome.lines,
    ...(result.state === 'deployed' && services.length === 0 ? [servingLine(result.verdict)] : []),
    ...serviceAddressLines(services),
    ...outputLines(outputs),
    ...nextStepLines(next),
    ...peerPortLines(stack),
    ...monitorLines(monitors ?? []),
    ...(open.length === 0 ? [] : ['open to the network:', ...open.map((line) => `  ${line}`)]),
    ...omissionLines(stack, omissions),
    ...(unit ? [`${unit} continues it after a reboot`] : []),
  ]
  const data = { next, monitors, services, outputs, openPorts: open, unit, omitted: omissions?.components }
  return { ...outcome, data: { ...outcome.data, ...data }, lines }
}

/** Describes what an environment lacks if it runs only a part of the system. */
function omissionLines({ environment }: Stack, omissions: Omissions | undefined): readonly string[] {
  if (omissions === undefined || omissions.components.length === 0) return []
  return [`The environment ${environment} leaves out ${omissions.components.join(', ')}.`, ...omissions.notes]
}

const patienceMs = 10_000
const pollMs = 500

/** Returns what the monitors of a release see, after a short wait for the first answers of their nodes. */
async function startedMonitors(
  stack: Stack,
  target: Target,
  signal: AbortSignal,
): Promise<readonly MonitorStatus[] | undefined> {
  if (!Object.values(stack.components).some((one) => one.kind === 'detector' && one.config.monitors?.length))
    return undefined
  const endMs = clock.nowMs() + patienceMs
  while (true) {
    const { monitors } = await statusOf({ target, clock, signal })
    if (clock.nowMs() >= endMs || !monitors?.some(({ unchecked }) => unchecked === notAskedYet)) return monitors
    await clock.sleep({ ms: pollMs, signal })
  }
}

import { resolve } from 'node:path'
import type { CodedError } from '@windlass/errors/coded-error'
import { commandOf } from '@windlass/rollout/command'
import type { Omissions } from '@windlass/stack/load-stack'
import { openPorts } from '@windlass/stack/open-ports'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { deployFile } from '../deploy/deploy-file.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import type { DeployFlags } from '../deploy/deploy-stack.ts'
import { errorLines } from '../error-report.ts'
import { commandWords } from '../load/command-words.ts'
import { chooseFreePorts } from '../load/port-offset.ts'
import { readRunning } from '../load/running-release.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { loadDescribed, loadWanted, runningStack, sayWarnings } from '../load/wanted-stack.ts'
import { nextStepLines, nextSteps, peerPortLines } from '../operate/next-steps.ts'
import { removeStack } from '../operate/remove-stack.ts'
import { serviceAddresses, serviceAddressLines } from '../operate/service-addresses.ts'
import { showUntil } from '../operate/show-until.ts'
import { outputLines, runningOutputs } from '../operate/shown-outputs.ts'
import { startedMonitors } from '../operate/started-monitors.ts'
import { servingLine } from '../reporters/brief-result.ts'
import { monitorLines } from '../reporters/monitor-lines.ts'
import { withVerdictShown } from '../reporters/verdict-report.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import type { ServedPage } from './dashboard/serve-page.ts'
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
  const { stack, warnings, omissions } = await loadWanted(options, context)
  if (stack.target !== 'local') throw notHere(stack)
  await using target = openLocal(context, stack.timeouts)
  const watchCode = async () => (options.watch ? target.watchCode(file && resolve(context.directory, file)) : undefined)
  let untilChanged = await watchCode()
  sayTarget(target, context, 'up', file ?? stack.name)
  sayWarnings(warnings, context)
  const unit = options.boot ? await target.startAtBoot({ stack: stack.name, signal: interruption.drain }) : undefined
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
      options.watch && '--watch',
      options.keepOutputs && '--keep-outputs',
    ),
    context,
    meanwhile: hasPage ? (say) => void page().then(({ url }) => say(`dashboard: ${url}`), failsLater) : undefined,
  })
  let outcome = deployResult(result, target, context)
  if (result.state === 'unchanged') {
    // The verification replaces what the release had left open.
    const verification = await verifyRunning(target, context)
    const { data } = verification.exitCode === exitCode.done ? outcome : verification
    outcome = { ...verification, data, lines: [...outcome.lines, ...verification.lines] }
  }
  // The addresses follow the verdict, and `--strict` must not end a release that stays in the foreground.
  const { windlass } = commandWords(options, undefined, context)
  const { exitCode: finalCode, ...shown } = withVerdictShown(outcome, windlass, context.verification?.isStrict)
  const { exitCode: code } = outcome
  outcome = { ...shown, exitCode: finalCode }
  if (code === exitCode.done) {
    const signal = interruption.drain
    const { resources } = await target.observe({ signal })
    const next = await nextSteps(stack, resources, signal)
    const monitors = await startedMonitors(stack, target, signal)
    const services = serviceAddresses(stack, resources)
    const { outputs } = await runningOutputs(await readRunning(target, signal), signal)
    const open = openPorts((await runningStack(target.records, signal)) ?? stack)
    const openLines = open.length === 0 ? [] : ['open to the network:', ...open.map((line) => `  ${line}`)]
    const gap = context.isBrief ? [] : ['']
    const lines = [
      ...outcome.lines,
      ...gap,
      ...(context.isBrief && result.state === 'deployed' && services.length === 0 ? [servingLine(result.verdict)] : []),
      ...serviceAddressLines(services),
      ...outputLines(outputs),
      ...nextStepLines(next),
      ...peerPortLines(stack),
      ...monitorLines(monitors ?? []),
      ...openLines,
      ...omissionLines(stack, omissions),
      ...(unit ? [`${unit} continues it after a reboot`] : []),
      ...gap,
    ]
    outcome = {
      ...outcome,
      data: {
        ...outcome.data,
        next,
        monitors,
        services,
        outputs,
        openPorts: open,
        unit,
        omitted: omissions?.components,
      },
      lines,
    }
    if (options.detach) return { ...outcome, lines: [...lines, '`windlass status` shows it, `windlass down` stops it'] }
  }
  if (options.detach || (code !== exitCode.done && code !== exitCode.interrupted)) return outcome

  interruption.force.addEventListener('abort', () => target.kill(), { once: true })
  if (code === exitCode.done) {
    if (hasPage) terminal.stdout.write(`${[...outcome.lines, `dashboard: ${(await page()).url}`].join('\n')}\n`)
    let hasNewerEdit = false
    while (hasNewerEdit || (await showUntilChanged(target, context, untilChanged)) === 'changed') {
      untilChanged = await watchCode()
      using watched = untilNextEdit(target, context, untilChanged)
      const lines = await deployChanges({ ...options, file }, watched.target, watched.context)
      terminal.stdout.write(`${lines.join('\n')}\n`)
      hasNewerEdit = watched.context.verification?.cutShort?.aborted === true && !interruption.drain.aborted
    }
    if (!interruption.drain.aborted) return { ...outcome, lines: ['another command has stopped the release'] }
  }
  if (format === 'text') terminal.stderr.write('\nstopping; press Ctrl-C again to stop at once\n')
  const drained = await removeStack({
    target,
    command: 'up',
    environment: stack.environment,
    volumes: 'keep',
    signal: interruption.force,
    context,
  })
  return drained.exitCode === exitCode.done ? { ...outcome, lines: drained.lines } : drained
}

/** Describes what an environment lacks if it runs only a part of the system. */
function omissionLines({ environment }: Stack, omissions: Omissions | undefined): readonly string[] {
  if (omissions === undefined || omissions.components.length === 0) return []
  return [`The environment ${environment} leaves out ${omissions.components.join(', ')}.`, ...omissions.notes]
}

/** Shows the status until Ctrl-C, until another command stops the release, or until `untilChanged` resolves. */
async function showUntilChanged(
  target: OpenedTarget,
  context: CommandContext,
  untilChanged: ((signal: AbortSignal) => Promise<void>) | undefined,
): Promise<'changed' | 'ended'> {
  const { interruption, terminal } = context
  const over = new AbortController()
  const signal = AbortSignal.any([interruption.drain, over.signal])
  let isChanged = false
  const watching = untilChanged?.(signal).then(
    () => {
      isChanged = true
      over.abort()
    },
    (error: unknown) => {
      if (!signal.aborted)
        terminal.stderr.write(`${['files are no longer watched:', ...errorLines(error)].join('\n')}\n`)
    },
  )
  const ending = 'press Ctrl-C to stop everything; the data is kept'
  try {
    await showUntil({ target, context, signal, output: terminal.stderr, ending, supervising: true })
  } finally {
    over.abort()
    await watching
  }
  return isChanged && !interruption.drain.aborted ? 'changed' : 'ended'
}

/**
 * Returns the target and the context for a deploy whose observation ends at the next edit. A new watch begins with each
 * release that is prepared, because that release includes the edits before it. Disposal ends the watch.
 */
function untilNextEdit(
  target: OpenedTarget,
  context: CommandContext,
  untilChanged: ((signal: AbortSignal) => Promise<void>) | undefined,
): Disposable & { readonly target: OpenedTarget; readonly context: CommandContext } {
  let watch = new AbortController()
  let edited = new AbortController()
  const prepare: OpenedTarget['prepare'] = async (rendered, options) => {
    watch.abort()
    const prepared = await target.prepare(rendered, options)
    const edit = new AbortController()
    edited = edit
    watch = new AbortController()
    // If the files cannot be watched, the status that follows the deploy says so.
    untilChanged?.(watch.signal).then(
      () => edit.abort(),
      () => undefined,
    )
    return prepared
  }
  const verification = {
    ...context.verification,
    get cutShort() {
      return edited.signal
    },
  }
  return {
    target: { ...target, prepare },
    context: { ...context, verification },
    [Symbol.dispose]: () => watch.abort(),
  }
}

/** Deploys what has changed on disk. A file that is being edited may be wrong for a moment. */
async function deployChanges(
  options: UpFlags,
  target: OpenedTarget,
  context: CommandContext,
): Promise<readonly string[]> {
  try {
    const { stack } = await loadWanted(options, context)
    const intent = { kind: 'deploy' } as const
    const result = await deployFile({ stack, target, command: 'up', intent, flags: options, context })
    const isOvertaken =
      result.state === 'deployed' && context.verification?.cutShort?.aborted && !result.remarks?.length
    if (context.isBrief && isOvertaken && result.verdict.unverified.every(({ kind }) => kind === 'unobserved'))
      return [`Release ${result.release.number} runs, and a newer edit follows.`]
    return withVerdictShown(deployResult(result, target, context), commandWords(options, undefined, context).windlass)
      .lines
  } catch (error) {
    return context.interruption.drain.aborted ? [] : errorLines(error)
  }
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

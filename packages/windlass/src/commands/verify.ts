import { systemClock } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import { externalProblems } from '@windlass/rollout/external-problems'
import { heldPodsOf } from '@windlass/rollout/unused-changes'
import { failed, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { type VerifyOptions, verifyRelease } from '@windlass/rollout/verify-release'
import { type CommandContext, type CommandResult, done, exitCode } from '../command.ts'
import { gatesLine } from '../deploy/gates-line.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { procedureOf } from '../operate/procedure.ts'
import { successLines } from '../reporters/outcome-lines.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

interface VerifyFlags extends RunningFlags {
  /** The time limit in seconds. */
  readonly timeout?: number
  readonly checked?: readonly string[]
}

/** Runs every gate of the current release again, as at the end of a deploy. */
export async function verify(options: VerifyFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context, 'verify')
  return await verifyRunning(target, context, {
    timeoutMs: options.timeout && options.timeout * 1_000,
    checked: options.checked,
  })
}

/** Runs every gate of the running release again, showing the progress. See {@link verifyRelease}. */
export async function verifyRunning(
  target: OpenedTarget,
  context: CommandContext,
  options: Pick<VerifyOptions, 'timeoutMs' | 'after' | 'checked'> & {
    readonly unverifiedChecks?: readonly Unverified[]
  } = {},
): Promise<CommandResult> {
  using reporter = chooseReporter(context)
  const startedMs = systemClock.nowMs()
  const {
    release,
    result,
    verdict: ofGates,
  } = await verifyRelease({
    ...procedureOf('verify', target, context, reporter),
    ...options,
  })
  const verdict = options.unverifiedChecks ? withUnverifiedChecks(ofGates, options.unverifiedChecks) : ofGates
  const { number } = release
  const data = { target: target.description, release: number, ...result }
  const tookMs = systemClock.nowMs() - startedMs
  switch (result.state) {
    case 'completed': {
      const signal = context.interruption.drain
      const problems = await externalProblems({ target, clock: systemClock, signal }, release.rendered)
      if (problems.length > 0)
        return { exitCode: exitCode.failed, data: { ...data, problems }, lines: problems, verdict: failed }
      const held = await heldPodsOf(release.rendered, target, signal)
      const lines = successLines(`Release ${number}`, verdict, { tookMs })
      return {
        ...done({ ...data, heldPods: held.length > 0 ? held : undefined }, lines),
        details: [gatesLine(`release ${number} runs on ${target.description}`, verdict, { tookMs, heldPods: held })],
        verdict,
        statesOutcome: true,
      }
    }
    case 'interrupted':
      return { exitCode: exitCode.interrupted, data, lines: [`the verification of release ${number} was interrupted`] }
    case 'failed': {
      const { component, detail } = result.failure
      const reason = component === undefined ? detail : `${component}: ${detail}`
      const lines = [`release ${number} does not pass its gates: ${reason}`]
      return { exitCode: exitCode.failed, data, lines, verdict }
    }
  }
}

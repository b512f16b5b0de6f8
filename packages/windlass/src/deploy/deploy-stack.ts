import { resolve } from 'node:path'
import { type Command, commandOf } from '@windlass/rollout/command'
import { consentsOf } from '@windlass/rollout/consent'
import type { DeployResult } from '@windlass/rollout/release-context'
import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import { runRelease } from '@windlass/rollout/run-release'
import type { Stack } from '@windlass/stack/stack'
import { confirmTakeover } from '../compose/compose-takeover.ts'
import { commandWords } from '../load/command-words.ts'
import { commitAround } from '../load/git-commit.ts'
import { helmRecordWarnings } from '../load/helm-records.ts'
import { readRunning } from '../load/running-release.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { loadCurrentFile } from '../load/wanted-stack.ts'
import { procedureOf } from '../operate/procedure.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import type { RolloutReporter } from '../reporters/rollout/rollout-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { checkoutStanding, confirmOlderCheckout } from './checkout-standing.ts'
import type { DeployFlags, DeployOptions } from './deploy-options.ts'
import { keepingOutputs } from './outputs/kept-outputs.ts'
import { prepareRelease } from './prepare-release.ts'
import { releaseOn, withTargetNotes } from './release-on.ts'
import { confirmRepeatedMigrations } from './repeated-migrations.ts'
import { confirmSameHistory } from './same-history.ts'

/** Renders a stack and deploys it to `target`, showing the progress. */
export async function deployStack(options: DeployOptions): Promise<DeployResult> {
  const { target, command, intent, flags, context } = options
  const signal = context.interruption.drain
  const { stack, prepared, only, composeFiles, isWholeFile, warnings, unusedVariables } = await prepareRelease(options)
  await confirmTakeover({ target, stack }, flags, context)
  const file = intent.kind === 'deploy' ? (flags.file ?? stackFileHere(context)) : undefined
  const checkout = intent.kind === 'deploy' ? (file ?? composeFiles[0]) : undefined
  const commit = await commitAround(checkout, context)
  const standing = commit && (await checkoutStanding(checkout, await readRunning(target, signal), context))
  using reporter = chooseReporter(context)
  const wanted = {
    rendered: prepared,
    description: stack,
    fileDescription: isWholeFile ? undefined : await loadCurrentFile(flags.file, stack, context),
    warnings: [...(await helmRecordWarnings(stack, target, signal)), ...warnings],
    followsRunning: standing?.relation === 'included',
    only,
    file: file && resolve(context.directory, file),
    details: { startedAtMs: options.startedAtMs, commit, isFirstPart: options.isFirstPart, unusedVariables },
    environment: stack.environment,
    intent,
  }
  const release = await releaseOn({ target, context, flags, say: reporter.say }, wanted)
  const changedTarget = keepingOutputs(fundingBeforeJobs(target, stack), prepared.workloads)
  const changeContext = procedureOf(command, changedTarget, context, { emit: emitterOf(reporter, options.meanwhile) })
  const asking = { commit, yes: Boolean(flags.yes || flags.watch), words: commandWords(flags, stack, context) }
  const deploy = release({
    confirmations: [
      ...(options.seen ? [confirmSameHistory(options.seen)] : []),
      ...(standing ? [confirmOlderCheckout(standing, asking, context)] : []),
      confirmRepeatedMigrations(asking.yes, context),
    ],
    command: options.repeatedBy,
    continues: stack.target === 'local' ? ({ description }) => description?.name === stack.name : undefined,
    resumes: (command === 'up' || target.takeover?.() !== undefined) && flags.component === undefined,
    until: flags.wait === false && !flags.dryRun ? 'applied' : 'verified',
    keepsOutputs: flags.keepOutputs,
    revertedJobs: options.revertedJobs,
    rollbackOnFailure: flags.rollback ?? true,
    timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1_000,
  })
  const result = await runRelease({ ...changeContext, hold: options.hold }, deploy, {
    consents: consentsOf(flags),
    isDryRun: flags.dryRun,
  })
  return await withTargetNotes(result, target, context)
}

/** Passes events to the reporter, and calls `meanwhile` at the first wait. */
function emitterOf(reporter: RolloutReporter, meanwhile: DeployOptions['meanwhile']): (event: RolloutEvent) => void {
  let hasWaited = false
  return (event) => {
    reporter.emit(event)
    if (hasWaited || event.type !== 'operation-progress') return
    hasWaited = true
    meanwhile?.(reporter.say)
  }
}

/** Returns the command that deploys the same stack again. */
export function deployCommand(
  {
    image = [],
    component = [],
    updateImages,
    atHalt,
    backup,
    rollback,
    keepOutputs,
    reuseValues,
    resetValues,
  }: DeployFlags,
  envFiles: readonly string[] = [],
): Command {
  return commandOf(
    'deploy',
    ...image.flatMap((reference) => ['--image', reference]),
    ...component.flatMap((name) => ['--component', name]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
    updateImages && '--update-images',
    keepOutputs && '--keep-outputs',
    reuseValues && '--reuse-values',
    resetValues && '--reset-values',
    atHalt && '--at-halt',
    backup === false && '--no-backup',
    rollback === false && '--no-rollback',
  )
}

/** This is well below the time limit of an apply, because a slow chain must not fail the release. */
const fundingMs = 30_000

/**
 * The target, which funds the accounts of the mnemonic before it starts a job that needs a chain on this machine: scripts that
 * deploy contracts use them.
 */
function fundingBeforeJobs(target: OpenedTarget, stack: Stack): OpenedTarget {
  const { components } = stack
  if (stack.target !== 'local') return target
  return {
    ...target,
    async apply(request) {
      const component = components[request.resource.component]
      if (component?.kind === 'job' && component.needs.some((name) => components[name]?.kind === 'chain')) {
        const { nextSteps } = await import('../operate/next-steps.ts')
        const { resources } = await target.observe({ signal: request.signal })
        await nextSteps(stack, resources, AbortSignal.any([request.signal, AbortSignal.timeout(fundingMs)]))
      }
      return target.apply(request)
    },
  }
}

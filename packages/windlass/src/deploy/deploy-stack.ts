import { resolve } from 'node:path'
import { dependsOnRunning, renderStack } from '@windlass/render/render-stack'
import { change } from '@windlass/rollout/change'
import type { Hold } from '@windlass/rollout/change-context'
import { type Command, commandOf } from '@windlass/rollout/command'
import { type ConsentFlags, consentsOf } from '@windlass/rollout/consent'
import { expectedRelease, latestRelease, readUsableReleases } from '@windlass/rollout/history'
import type { ReleasePurpose } from '@windlass/rollout/plan'
import type { DeployResult } from '@windlass/rollout/release-context'
import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { confirmTakeover, sayLines } from '../compose/compose-takeover.ts'
import { codeOptionsOf } from '../load/code-options.ts'
import { commandWords } from '../load/command-words.ts'
import { readComposeProjects } from '../load/compose-projects.ts'
import { commitAround } from '../load/git-commit.ts'
import { helmRecordWarnings } from '../load/helm-records.ts'
import { readSources } from '../load/read-sources.ts'
import { readRunning } from '../load/running-release.ts'
import type { SetValueFlags } from '../load/set-values.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { loadCurrentFile, sayWarnings } from '../load/wanted-stack.ts'
import { procedureOf } from '../operate/procedure.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import type { RolloutReporter } from '../reporters/rollout/rollout-reporter.ts'
import { secretVariables } from '../target/env-files.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { checkControllerPods } from './check-controller-pods.ts'
import { checkoutStanding, confirmOlderCheckout } from './checkout-standing.ts'
import { keepClientDefaults } from './client-defaults.ts'
import { fundingBeforeJobs } from './fund-before-jobs.ts'
import { sayWarningLines } from './loss-warnings.ts'
import { outdatedCaches } from './outdated-pods.ts'
import { keepingOutputs } from './outputs/kept-outputs.ts'
import { releaseOn, withTargetNotes } from './release-on.ts'
import { confirmRepeatedMigrations } from './repeated-migrations.ts'
import { withRunningSecrets } from './running-secrets.ts'
import { startRulesOf } from './start-rules.ts'
import { unreadSecretsWarning } from './unread-secrets.ts'

/** Flags of `plan`, `deploy`, `up` and `set`; a flag that is not given is undefined. */
export interface DeployFlags extends ConsentFlags, SetValueFlags {
  /** The stack file that is deployed. */
  readonly file?: string | undefined
  readonly env?: string | undefined
  readonly dryRun?: boolean
  /** Whether to leave an upgrade at a halt height to the watcher. */
  readonly atHalt?: boolean
  /** Agrees to take over the containers of compose, and to replace the outputs of jobs. */
  readonly yes?: boolean
  /** Whether changed jobs keep their outputs instead of running again. */
  readonly keepOutputs?: boolean
  /** Whether to back up data that the release may migrate. */
  readonly backup?: boolean
  /** The only components to change. */
  readonly component?: readonly string[]
  readonly image?: readonly string[]
  readonly watch?: boolean
  readonly updateImages?: boolean
  /** Whether to verify that the applied release runs. */
  readonly wait?: boolean
  readonly rollback?: boolean
  /** The time limit in seconds. */
  readonly timeout?: number
}

export interface DeployOptions {
  readonly stack: Stack
  readonly target: OpenedTarget
  readonly command: string
  readonly intent: ReleasePurpose
  readonly flags: DeployFlags
  readonly context: CommandContext
  /** The components that `set` names. */
  readonly only?: readonly string[]
  /** The jobs that return to the version whose outputs are in use. */
  readonly revertedJobs?: readonly string[]
  /** The lock of the enclosing change, if this deploy is a part of one. */
  readonly hold?: Hold
  /** When the whole deploy began, with its builds and earlier releases. */
  readonly startedAtMs?: number
  /** Whether the release only runs the jobs of a first deploy. */
  readonly isFirstPart?: true | undefined
  /** The command that repeats the whole deploy. */
  readonly repeatedBy?: Command | undefined
  /** Called once, when the release begins to wait for its new replicas. */
  readonly meanwhile?: ((say: RolloutReporter['say']) => void) | undefined
}

/** Renders a stack and deploys it to `target`, showing the progress. */
export async function deployStack(options: DeployOptions): Promise<DeployResult> {
  const { target, command, intent, flags, context } = options

  const signal = context.interruption.drain
  const isLocal = options.stack.target === 'local'
  const { releases } = dependsOnRunning(options.stack)
    ? await readUsableReleases({ records: target.records, signal })
    : { releases: [] }
  const read = await readComposeProjects(options.stack, context, target.hide)
  sayLines(read.warnings, context)
  const stack = await readSources(await keepClientDefaults(read.stack, target, context), {
    former: latestRelease(releases)?.description,
    capabilities: target.capabilities,
    cluster: target,
    valueFlags: flags,
    say: (notes) => sayLines(notes, context),
    warn: (warnings) => sayWarningLines(warnings, context),
    signal,
  })
  const file = intent.kind === 'deploy' ? (flags.file ?? stackFileHere(context)) : undefined
  const running = expectedRelease(releases)
  const outdated = running && flags.updateImages ? outdatedCaches(running).map(({ name }) => name) : []
  const updated = outdated.filter((name) => flags.component?.includes(name) ?? true)
  const rendered = await renderStack(stack, running && { ...running, updated }, latestRelease(releases))
  sayWarnings(await checkControllerPods({ stack, rendered, running }, target.place, signal), context)
  let { meanwhile } = options
  const isWholeFile = intent.kind === 'deploy' && flags.component === undefined
  const unread =
    isWholeFile && flags.dryRun
      ? unreadSecretsWarning(stack, secretVariables(context, isLocal ? 'local' : 'cluster'))
      : undefined
  const missing = isWholeFile && unread === undefined ? 'refuse' : 'keep'
  const stackFile = flags.file ?? stackFileHere(context)
  const changing = intent.kind === 'deploy' ? flags.component : []
  const ofFiles = codeOptionsOf(stack, stackFile && resolve(context.directory, stackFile), changing)
  const code = {
    ...ofFiles,
    projects: read.projects,
    projectFiles: read.paths,
    startRules: isLocal ? startRulesOf({ rendered, description: stack }, read.startedNeeds, target) : undefined,
    isPlanned: flags.dryRun,
    dropsWrites: flags.forceConflicts,
  }
  const prepared = withRunningSecrets(
    await target.prepare(rendered, { missing, code, only: options.only, signal }),
    running?.rendered,
  )
  await confirmTakeover({ target, stack }, flags, context)
  const checkout = intent.kind === 'deploy' ? (file ?? read.paths[0]) : undefined
  const commit = await commitAround(checkout, context)
  const standing = commit && (await checkoutStanding(checkout, await readRunning(target, signal), context))
  using reporter = await chooseReporter(context)
  const emit = (event: RolloutEvent) => {
    reporter.emit(event)
    if (event.type !== 'operation-progress') return
    meanwhile?.(reporter.say)
    meanwhile = undefined
  }
  const wanted = {
    rendered: prepared,
    description: stack,
    fileDescription: isWholeFile ? undefined : await loadCurrentFile(flags.file, stack, context),
    warnings: [...(await helmRecordWarnings(stack, target, signal)), ...(unread ? [unread] : [])],
    followsRunning: standing?.relation === 'included',
    only: options.only,
    file: file && resolve(context.directory, file),
    details: { startedAtMs: options.startedAtMs, commit, isFirstPart: options.isFirstPart },
    environment: stack.environment,
    intent,
  }
  const release = await releaseOn({ target, context, flags, say: reporter.say }, wanted)
  const changeContext = procedureOf(
    command,
    keepingOutputs(fundingBeforeJobs(target, stack), prepared.workloads),
    context,
    {
      emit,
    },
  )
  const asking = { commit, yes: Boolean(flags.yes || flags.watch), words: commandWords(flags, stack, context) }
  const deploy = release({
    confirmations: [
      ...(standing ? [confirmOlderCheckout(standing, asking, context)] : []),
      confirmRepeatedMigrations(asking.yes, context),
    ],
    command: options.repeatedBy,
    continues: isLocal ? ({ description }) => Object(description).name === stack.name : undefined,
    resumes: (command === 'up' || (target.takeover?.() ?? []).length > 0) && flags.component === undefined,
    until: flags.wait === false && !flags.dryRun ? 'applied' : 'verified',
    keepsOutputs: flags.keepOutputs,
    revertedJobs: options.revertedJobs,
    rollbackOnFailure: flags.rollback ?? true,
    timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1_000,
  })
  const result = await change({ ...changeContext, hold: options.hold }, deploy, {
    consents: consentsOf(flags),
    isDryRun: flags.dryRun,
  })
  return await withTargetNotes(result, target, context)
}

/** Returns the command that deploys the same stack again. */
export function deployCommand(
  { image = [], component = [], updateImages, atHalt, backup, rollback, keepOutputs, resetValues }: DeployFlags,
  envFiles: readonly string[] = [],
): Command {
  return commandOf(
    'deploy',
    ...image.flatMap((reference) => ['--image', reference]),
    ...component.flatMap((name) => ['--component', name]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
    updateImages && '--update-images',
    keepOutputs && '--keep-outputs',
    resetValues && '--reset-values',
    atHalt && '--at-halt',
    backup === false && '--no-backup',
    rollback === false && '--no-rollback',
  )
}

import { resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { dependsOnRunning, renderStack } from '@windlass/render/render-stack'
import { systemClock } from '@windlass/rollout/clock'
import { consentsOf } from '@windlass/rollout/consent'
import { awaitHaltHeights } from '@windlass/rollout/halt-height'
import {
  currentRelease,
  expectedRelease,
  latestRelease,
  readRecentReleases,
  readUsableReleases,
} from '@windlass/rollout/history'
import type { Intent } from '@windlass/rollout/plan'
import type { DeployResult, Precondition, ProcedureOptions } from '@windlass/rollout/release-context'
import { type RollOutOptions, rollOut, type WantedRelease } from '@windlass/rollout/roll-out'
import { loginPrecondition, restorePrecondition } from '@windlass/rollout/target-preconditions'
import { heldPodsOf } from '@windlass/rollout/unused-changes'
import { unverifiedIn, withUnverified } from '@windlass/rollout/unverified'
import { parseStack, type Stack, stackSchema } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import type { CommandContext } from '../command.ts'
import { backupFirst, backupsFor, restoreOffer } from '../migrations/release-backups.ts'
import { chooseReporter } from '../reporters/choose-reporter.ts'
import type { RolloutReporter } from '../reporters/rollout-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { rulesPrecondition } from './adopt/guest-rules.ts'
import { helmRecordWarnings } from './adopt/helm-records.ts'
import { readSources } from './adopt/read-sources.ts'
import { keepClientDefaults } from './client-defaults.ts'
import { kindPrecondition, permissionPrecondition } from './cluster-preconditions.ts'
import { rolePrecondition } from './clusters.ts'
import { codeOptionsOf } from './code-options.ts'
import { commandWords } from './command-words.ts'
import { readComposeProjects } from './compose-projects.ts'
import { confirmTakeover, sayLines } from './compose-takeover.ts'
import { consensusPrecondition, keepRules } from './consensus-rules.ts'
import { accessPrecondition, addressPrecondition } from './copies-preconditions.ts'
import { checkNewPrograms, upgradedProgramPrecondition } from './custom-chains.ts'
import { fundingBeforeJobs } from './fund-before-jobs.ts'
import { genesisPrecondition } from './genesis-precondition.ts'
import { heldPodsInWords } from './held-pods.ts'
import { keepingOutputs } from './kept-outputs.ts'
import { lossWarnings, sayWarningLines } from './loss-warnings.ts'
import { procedureOf } from './procedure.ts'
import { renamePrecondition } from './renames.ts'
import { stackFileHere } from './stack-file.ts'

/** Flags of `plan`, `deploy`, `up` and `set`; a flag that is not given is undefined. */
export interface DeployFlags {
  /** The stack file that is deployed. */
  readonly file?: string | undefined
  readonly env?: string | undefined
  readonly dryRun?: boolean
  /** Whether to leave an upgrade at a halt height to the watcher. */
  readonly atHalt?: boolean
  readonly cancelUpgrade?: boolean
  /** Agrees to take over the containers of compose. */
  readonly yes?: boolean
  /** Whether to back up data that the release may migrate. */
  readonly backup?: boolean
  /** The only components to change. */
  readonly component?: readonly string[]
  /** Whether to verify that the applied release runs. */
  readonly wait?: boolean
  readonly rollback?: boolean
  /** Seconds. */
  readonly timeout?: number
  readonly acceptConsensusRisk?: boolean
  readonly acceptDoubleSigning?: boolean
  readonly acceptQuorumLoss?: boolean
  readonly acceptStalledNetwork?: boolean
  readonly forceConflicts?: boolean
}

export interface DeployOptions {
  readonly stack: Stack
  readonly target: OpenedTarget
  readonly command: string
  readonly intent: Intent
  readonly flags: DeployFlags
  readonly context: CommandContext
  /** This is called once, when the release first waits for what it has started. */
  readonly meanwhile?: ((say: RolloutReporter['say']) => void) | undefined
}

/** Renders a stack and deploys it to `target`, showing the progress. */
export async function deployStack(options: DeployOptions): Promise<DeployResult> {
  const { target, command, intent, flags, context } = options
  const acceptConsensusRisk = flags.acceptConsensusRisk ?? false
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
    signal,
  })
  const file = intent.kind === 'deploy' ? (flags.file ?? stackFileHere(context)) : undefined
  const rendered = await renderStack(stack, expectedRelease(releases), latestRelease(releases))
  let { meanwhile } = options
  const missing = intent.kind === 'deploy' && flags.component === undefined ? 'refuse' : 'keep'
  const stackFile = flags.file ?? stackFileHere(context)
  const changing = intent.kind === 'deploy' ? flags.component : []
  const ofFiles = codeOptionsOf(stack, stackFile && resolve(context.directory, stackFile), changing)
  const code = {
    ...ofFiles,
    projects: read.projects,
    projectFiles: read.paths,
    isPlanned: flags.dryRun,
    dropsWrites: flags.forceConflicts,
  }
  const prepared = await target.prepare(rendered, { missing, code, signal })
  await confirmTakeover(target, flags, context)
  using reporter = await chooseReporter(context)
  const result = await deployRendered(prepared, {
    target: fundingBeforeJobs(target, stack),
    command,
    context,
    description: stack,
    warnings: await helmRecordWarnings(stack, target, signal),
    imposing: stack,
    file: file && resolve(context.directory, file),
    environment: stack.environment,
    intent,
    emit(event) {
      reporter.emit(event)
      if (event.type !== 'operation-progress') return
      meanwhile?.(reporter.say)
      meanwhile = undefined
    },
    continues: isLocal ? ({ description }) => Object(description).name === stack.name : undefined,
    until: flags.dryRun ? 'planned' : flags.wait === false ? 'applied' : 'verified',
    rollbackOnFailure: flags.rollback ?? true,
    timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1_000,
    say: reporter.say,
    backup: flags.backup === false ? undefined : { stack, say: reporter.say },
    consents: consentsOf(flags),
    preconditions: [
      sameStackPrecondition(stack),
      renamePrecondition(stack),
      ...(acceptConsensusRisk
        ? []
        : [consensusPrecondition(stack), genesisPrecondition(stack), upgradedProgramPrecondition(stack)]),
      () => checkNewPrograms(stack),
      addressPrecondition(stack),
    ],
  })
  if (!('evidence' in result)) return result
  const former = await readRecentReleases({ records: target.records, signal }).then(currentRelease, () => undefined)
  if (former === undefined) return result
  const taken = await backupsFor(former.number, target.records, signal).catch(() => [])
  const { windlass } = commandWords({ file: file ?? flags.file, env: flags.env }, undefined, context)
  const offer = restoreOffer(taken, windlass(`rollback ${former.number} --restore`))
  return { ...result, release: { ...result.release, paragraph: [result.release.paragraph, ...offer].join('\n') } }
}

/**
 * Deploys a release that is already rendered. Leaves out the namespace, its quota and its limits if others manage them.
 * If the cluster does not support a kind of object, or the user lacks permissions, a plan warns of it, and a deploy is
 * refused.
 */
export async function deployRendered(
  rendered: Rendered,
  options: Omit<WantedRelease & RollOutOptions, 'rendered' | 'keepRules'> & {
    readonly target: OpenedTarget
    readonly environment: string
    readonly emit: ProcedureOptions['emit']
    readonly command: string
    readonly context: CommandContext
    /** Shows what the release waits for before it begins. */
    readonly say?: RolloutReporter['say'] | undefined
    /** The stack whose rules must not hit the pods of others unasked. */
    readonly imposing?: Stack
    /** Backs up the data that this stack may migrate, once nothing else refuses the release. */
    readonly backup?: { readonly stack: Stack; readonly say: RolloutReporter['say'] } | undefined
  },
): Promise<DeployResult> {
  const { target, command, context, environment, backup, warnings = [], preconditions = [] } = options
  const signal = context.interruption.drain
  const permitted = await target.leaveForeignBounds?.(rendered, signal)
  const missing: string[] = []
  const report = options.until === 'planned' ? (text: string) => void missing.push(text) : undefined
  const warn = report ?? ((text: string) => sayWarningLines([text], context))
  const stack = stackSchema.safeParse(options.description).data
  const first = backup && { ...backup, target, signal, isPlanned: !!report, say: report ?? backup.say }
  const result = await rollOut(
    { ...procedureOf(command, keepingOutputs(target, rendered.workloads), context, options), environment },
    { ...options, rendered: permitted?.rendered ?? rendered, warnings: [...warnings, ...(permitted?.warnings ?? [])] },
    {
      ...options,
      keepRules,
      preconditions: [
        ...preconditions,
        // A plan knows the roles from all clusters, but records nothing in this one.
        ...(report ? [] : [rolePrecondition(options.description, target, signal)]),
        ...(options.imposing ? [rulesPrecondition({ stack: options.imposing, target, report, signal })] : []),
        kindPrecondition(target, signal, report),
        permissionPrecondition(target, signal, report),
        loginPrecondition(target),
        restorePrecondition(target, signal, report),
        awaitHaltHeights({
          target,
          clock: systemClock,
          signal,
          isPlanned: !!report,
          acceptsRisk: options.consents?.has('consensus-risk') ?? false,
          say: report ?? options.say ?? (() => undefined),
        }),
        ...(stack ? [lossWarnings(stack, warn)] : []),
        ...(first ? [accessPrecondition(first), backupFirst(first)] : []),
      ],
    },
  )
  // A deploy with changes starts a supervisor. If nothing changes, a killed supervisor must still be replaced.
  if (result.state === 'unchanged') await target.supervise({ signal })
  const givenBack = ['failed', 'rolled-back', 'rollback-failed'].includes(result.state) ? target.giveBack?.() : []
  const notes = [...(givenBack ?? []), ...(target.notes?.(context.directory) ?? [])]
  const hasPassed = result.state === 'deployed' || result.state === 'unchanged'
  const held = hasPassed ? await heldPodsOf(rendered, target, signal) : []
  const plan = held.length > 0 ? { ...result.plan, heldPods: held } : result.plan
  if (result.state !== 'planned' && result.state !== 'unchanged') {
    if (notes.length === 0) return { ...result, plan }
    const paragraph = [result.release.paragraph ?? [], notes.join('\n')].flat().join('\n\n')
    return { ...result, plan, release: { ...result.release, paragraph } }
  }
  const remarks = [...(target.remarks?.() ?? []), ...notes, ...(held.length > 0 ? [heldPodsInWords(held)] : [])]
  const warned = { ...plan, warnings: [...missing, ...plan.warnings, ...remarks] }
  if (result.state === 'planned') return { ...result, plan: warned }
  // A file that no release holds may have changed, although the plan is empty.
  const files = (await target.unverifiedFiles?.({})) ?? []
  const paragraph = withUnverified(result.release.paragraph, [...unverifiedIn(result.release.paragraph), ...files])
  return { ...result, plan: warned, release: { ...result.release, paragraph } }
}

/** Refuses to replace a running stack by one with another name: a target holds only one release. */
function sameStackPrecondition(next: Stack): Precondition {
  return ({ current }) => {
    if (current === undefined || current.description === null) return
    const running = parseStack(current.description)
    if (running.name === next.name) return
    throw new CodedError('WINDLASS_OTHER_STACK', `The stack ${running.name} is running here, not ${next.name}.`, {
      hint: 'Stop it with `windlass down` first, or choose another directory for this one with --home.',
    })
  }
}

import { isDeepStrictEqual } from 'node:util'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { parseOutputs, writtenOutputs } from '@windlass/interfaces/job-outputs'
import { commandText } from '@windlass/rollout/command'
import { expectedRelease, latestRelease, readRecentReleases } from '@windlass/rollout/history'
import { holdLocks } from '@windlass/rollout/hold-locks'
import { readJobRuns, runsJob } from '@windlass/rollout/job-runs'
import type { Plan } from '@windlass/rollout/plan'
import { refuseMissingPrograms } from '@windlass/rollout/program-rule'
import { readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { Release } from '@windlass/rollout/release'
import type { DeployResult } from '@windlass/rollout/release-context'
import { withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { componentSchema } from '@windlass/stack/component'
import { nameIn } from '@windlass/stack/former-name'
import { jobsUsedBy, outputNamesOf, usedOutputs, withOutputs } from '@windlass/stack/job-outputs'
import { parseStack, type Stack } from '@windlass/stack/stack'
import { hasSecretVariables } from '../../load/compose-flags.ts'
import { runningStack } from '../../load/wanted-stack.ts'
import { delayReporter, procedureOf } from '../../operate/procedure.ts'
import { type DeployOptions, deployCommand, deployStack } from '../deploy-stack.ts'
import { sayWarningLines } from '../loss-warnings.ts'
import { deployAroundUpgrade, type UpgradingResult } from '../upgrade/deploy-upgrade.ts'
import { stageOfJobs } from './job-stage.ts'
import {
  type Outputs,
  outputsOfRelease,
  pendingReplacements,
  settleOutputs,
  withReplacements,
} from './present-outputs.ts'
import { choosesToKeep, sameContractRemarks } from './replace-outputs.ts'
import { findRevertedJobs } from './reverted-jobs.ts'

type Deployed = Exclude<DeployResult, { state: 'planned' }>

/**
 * Deploys a stack whose components may use the outputs of jobs. A release is rendered before it runs, so a job that runs again
 * gets a release of its own, in which those that use its outputs stay as they are. The next release gives them the new outputs.
 */
export function deployWithOutputs(options: DeployOptions): Promise<UpgradingResult> {
  const envFiles = hasSecretVariables(options.stack) ? options.context.envFiles : undefined
  // The arguments of `set` may be secret.
  const repeatedBy = options.intent.kind === 'deploy' ? deployCommand(options.flags, envFiles) : undefined
  return deployAroundUpgrade({ repeatedBy, ...options }, deployAsOneChange)
}

/** Asks before it replaces outputs, and holds the lock from the first build to the last release. */
async function deployAsOneChange(given: DeployOptions): Promise<UpgradingResult> {
  const { stack, target, flags, command, context, hold } = given
  if (flags.dryRun) return deployInStages(given)
  if (Object.values(stack.components).every((component) => outputNamesOf(component).length === 0)) {
    const startedAtMs = Date.now()
    return { ...(await deployStack({ ...given, startedAtMs })), startedAtMs }
  }
  const signal = context.interruption.drain
  const latest = latestRelease(await readRecentReleases({ records: target.records, signal }))
  const planned = latest && (await deployInStages({ ...given, flags: { ...flags, dryRun: true } }))
  const replaced = planned?.plan.replacedOutputs ?? []
  const announced = new Set<string>()
  const announce = ({ replacedOutputs = [] }: Plan) => {
    for (const { component, warning } of replacedOutputs) {
      if (!announced.has(component)) sayWarningLines([warning], context)
      announced.add(component)
    }
  }
  if (planned) announce(planned.plan)
  const keepOutputs = await choosesToKeep(replaced, given)
  const options = { ...(keepOutputs ? withKeptOutputs(given) : given), startedAtMs: Date.now() }
  const { repeatedBy, intent, startedAtMs } = options
  const before = await readPublicOutputs(target, latest, signal)
  const changeContext = { ...procedureOf(command, target, context, delayReporter(context)), hold }
  const heading = { what: repeatedBy ? commandText(repeatedBy) : intent.kind, command: repeatedBy, supersedes: true }
  const result = await holdLocks([changeContext], heading, (held) =>
    deployInStages({ ...options, hold: held }, announce),
  )
  if (result.state !== 'deployed') return result
  const after = await readPublicOutputs(target, result.release, context.interruption.force)
  const remarks = keepOutputs ? [] : sameContractRemarks(stack, replaced, { before, after })
  return { ...result, startedAtMs, remarks: [...(result.remarks ?? []), ...remarks] }
}

/** Applies the user's answer, also to the command that is advised after a failure. */
function withKeptOutputs({ flags, repeatedBy, ...options }: DeployOptions): DeployOptions {
  return {
    ...options,
    flags: { ...flags, keepOutputs: true },
    repeatedBy: repeatedBy && { ...repeatedBy, arguments: [...repeatedBy.arguments, '--keep-outputs'] },
  }
}

/** `announce` gets the plan before each release, because new outputs may run further jobs again. */
async function deployInStages(options: DeployOptions, announce?: (plan: Plan) => void): Promise<DeployResult> {
  const { stack, target, flags, context, revertedJobs = [] } = options
  const { components } = stack
  const usedBy = (name: string) => jobsUsedBy(components[name] ?? {}, (job) => components[job])
  const jobs = [...new Set(Object.keys(components).flatMap(usedBy))]
  if (jobs.length === 0) return deployStack(options)
  const signal = context.interruption.drain
  const releases = await readRecentReleases({ records: target.records, signal })
  const stopped = stack.target === 'local' && !expectedRelease(releases) ? latestRelease(releases) : undefined
  const present = outputsOfRelease(stack, latestRelease(releases))
  const lastWritten = await withWrittenOutputs(options, jobs, recordedOutputs(stack, releases))
  const pending = pendingReplacements(stack, present, lastWritten)
  const keepable = pending.filter(({ canKeep }) => canKeep).map(({ component }) => component)
  const kept = new Set(keepable.filter((job) => flags.keepOutputs || revertedJobs.includes(job)))
  const replaced = pending.filter(({ component }) => !kept.has(component))
  let outputs = { ...lastWritten, ...pick(present, kept) }
  const planFor = async (wanted: Stack) =>
    withReplacements(await deployStack({ ...options, stack: wanted, flags: { ...flags, dryRun: true } }), replaced)
  const done = new Set<string>()
  /** The releases that this deploy has made for jobs. */
  const stages: Deployed[] = []
  const deployNext = async (next: Pick<DeployOptions, 'stack' | 'flags'>) => {
    const completes = stages.at(-1)?.release.number
    const intent = completes === undefined ? options.intent : ({ kind: 'deploy', completes } as const)
    const result = await deployStack({ ...options, ...next, intent }).catch((error: unknown) => {
      const stays = earlierStages(stages)
      if (stays === undefined || !isCodedError(error)) throw error
      const { code, message, hint, details, cause } = error
      throw new CodedError(code, message, { hint: `${hint} ${stays}`, details, cause })
    })
    return withStages(result, stages)
  }
  const deployLast = async () => {
    const result = await deployNext({ stack: checked({ ...stack, outputs }), flags })
    if (stopped === undefined || result.state !== 'deployed') return result
    // A finished job runs after all if the data that it needs is gone.
    const read = await withWrittenOutputs(options, jobs, outputs)
    const declined = [...kept].filter((job) => isDeepStrictEqual(read[job], lastWritten[job]))
    const written = { ...read, ...pick(outputs, new Set(declined)) }
    if (isDeepStrictEqual(written, outputs)) return result
    stages.push(result)
    return deployNext({ stack: checked({ ...stack, outputs: written }), flags })
  }
  for (;;) {
    const wanted = { ...stack, outputs }
    const planned = await planFor(wanted)
    const reverted =
      done.size === 0 ? await findRevertedJobs(planned.plan, { stack, target, signal, releases, pending }) : []
    if (reverted.some((job) => !revertedJobs.includes(job)))
      return deployInStages({ ...options, revertedJobs: [...revertedJobs, ...reverted] }, announce)
    announce?.(planned.plan)
    const open = jobs.filter(
      (job) => !done.has(job) && (runsJob(planned.plan, job, releases) || outputs[job] === undefined),
    )
    const users = Object.keys(components).filter((name) => usedBy(name).some((job) => open.includes(job)))
    const announcement = `${open.join(', ')} ${open.length === 1 ? 'runs first, in a release of its own. If its' : 'run first. If their'} outputs change, these restart: ${users.join(', ')}.`
    if (open.length === 0 && flags.dryRun) return planned
    if (open.length === 0) {
      const last = await deployLast()
      settleOutputs(target, last, [...kept])
      return lastChange(last, stages)
    }
    const running = await runningStack(target.records, signal)
    if (flags.dryRun) {
      // These jobs will run again before their latest outputs are used, so the plan shows the outputs of the running
      // release.
      const shown = { ...outputs, ...pick(running?.outputs ?? {}, new Set(open)) }
      const result = isDeepStrictEqual(shown, outputs) ? planned : await planFor({ ...stack, outputs: shown })
      return { ...result, plan: { ...result.plan, warnings: [...result.plan.warnings, announcement] } }
    }
    if (done.size === 0 && target.missingPrograms) {
      const observation = await target.observe({ isQuick: true, signal })
      refuseMissingPrograms({ target, plan: planned.plan, stack, observation, releases })
    }
    const { first, taken } = stageOfJobs({ running, wanted, open }, users)
    const stage = { ...taken, outputs: { ...outputs, ...running?.outputs, ...pick(outputs, done) } }
    const component = first.filter((name) => flags.component?.includes(name) ?? true)
    const result = await deployNext({ stack: stage, flags: { ...flags, component, wait: true } })
    if (result.state !== 'deployed' && result.state !== 'unchanged') return result
    if (result.state === 'deployed') stages.push(result)
    const ran = open.filter((job) => first.includes(job))
    outputs = await withWrittenOutputs(options, ran, outputs)
    for (const job of ran) done.add(job)
    refuseExpanded({ ...stack, outputs: pick(outputs, done) })
    const lost = ran.find((job) => outputs[job] === undefined)
    if (lost !== undefined)
      throw unusable(`The outputs of ${lost} are gone.`, `Run it again with \`windlass restart ${lost}\`.`)
  }
}

/**
 * Returns the outputs of the jobs of the latest release. If a deploy made two releases, the outputs of the first are
 * recorded only in the second, even if the second failed.
 */
function recordedOutputs(stack: Stack, releases: readonly Release[]): Outputs {
  const latest = latestRelease(releases)
  if (latest === undefined) return {}
  const second = releases.findLast(({ intent }) => intent.kind === 'deploy' && intent.completes === latest.number)
  return outputsOfRelease(stack, second ?? latest)
}

/** Adds to a failure what the earlier releases of the same deploy have changed: they stay. */
function withStages(result: DeployResult, stages: readonly Deployed[]): DeployResult {
  const stays = earlierStages(stages)
  if (result.state !== 'rolled-back' || stays === undefined) return result
  return { ...result, remarks: [...(result.remarks ?? []), stays], verdict: { ...result.verdict, left: 'partial' } }
}

function earlierStages(stages: readonly Deployed[]): string | undefined {
  const last = stages.at(-1)
  if (last === undefined) return undefined
  const changes = stages.flatMap(({ plan }) => plan.operations).filter(({ kind }) => kind !== 'gate')
  const changed = [...new Set(changes.map(({ component }) => component))].join(', ')
  return `Release ${last.release.number} is the first part of this deploy, so its changes to ${changed} stay. \`windlass history\` lists the releases before it.`
}

/** Returns the release of the jobs if their outputs stayed the same, so that no further release was needed. */
function lastChange(result: DeployResult, stages: readonly Deployed[]): DeployResult {
  const last = stages.at(-1)
  if (result.state !== 'unchanged' || last === undefined) return result
  return { ...last, verdict: withUnverifiedChecks(last.verdict, result.verdict.unverified) }
}

function pick(outputs: Outputs, jobs: ReadonlySet<string>): Outputs {
  return Object.fromEntries(Object.entries(outputs).filter(([job]) => jobs.has(job)))
}

/** The outputs with those that these jobs have written last, where the target still has them. */
async function withWrittenOutputs(
  { stack, target, context }: DeployOptions,
  jobs: readonly string[],
  known: Outputs,
): Promise<Outputs> {
  const outputs = { ...known }
  const signal = context.interruption.drain
  const latest = latestRelease(await readRecentReleases({ records: target.records, signal }))
  const released = latest?.description ? parseStack(latest.description) : stack
  const runs = await readJobRuns(target.records, signal)
  for (const name of jobs) {
    const job = stack.components[name]
    const component = nameIn(released, stack, name) ?? name
    const resource = latest?.rendered.workloads.find((workload) => workload.component === component)?.resource
    const text = resource && (await target.readOutputs?.({ component, resource, signal }))
    // If the pod is gone, the last run may be a restart, which no release knows.
    const lastRun = runs.findLast((run) => run.resource === resource)
    const parsed = parseOutputs(text ?? lastRun?.text, outputNamesOf(job))
    if ('problem' in parsed || job?.kind !== 'job') continue
    const kept = (key: string, value: string) =>
      job.secretOutputs?.includes(key) ? (target.hide?.(value) ?? '') : value
    // A value that an earlier version stored with its quotes or comment stays, because a change would restart its users.
    const verbatim = writtenOutputs(text ?? lastRun?.text, outputNamesOf(job), { isVerbatim: true }).values
    const values = Object.entries(parsed.values).map(([key, value]) => {
      const stored = known[name]?.[key]
      const isUnchanged = stored !== undefined && stored === kept(key, verbatim.get(key) ?? value)
      return [key, isUnchanged ? stored : kept(key, value)]
    })
    outputs[name] = Object.fromEntries(values)
  }
  return outputs
}

/** Throws `WINDLASS_OUTPUT_UNUSABLE` if an output does not fit the setting that uses it. */
function checked(stack: Stack): Stack {
  refuseExpanded(stack)
  for (const [name, component] of Object.entries(withOutputs(stack).components)) {
    const [issue] = componentSchema.safeParse(component).error?.issues ?? []
    if (issue)
      throw unusable(`An output does not fit ${[name, ...issue.path].join('.')}: ${issue.message}.`, 'Correct the job.')
  }
  return stack
}

/** Both targets replace `$(NAME)` in variables and arguments, and Kubernetes `$$` too, so such an output would arrive changed. */
function refuseExpanded({ components, outputs = {} }: Stack): void {
  for (const { job, name, path } of Object.values(components).flatMap(usedOutputs))
    if (path[0] !== 'config' && /\$\$|\$\(\w+\)/.test(outputs[job]?.[name] ?? ''))
      throw unusable(
        `The output ${name} of ${job} contains $$ or $(NAME), which would be replaced in \`${path[0]}\`.`,
        'Let the job encode it, for example as base64.',
      )
}

function unusable(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_OUTPUT_UNUSABLE', message, { hint: `Those that use it are unchanged. ${hint}` })
}

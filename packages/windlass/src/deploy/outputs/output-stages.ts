import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { parseOutputs } from '@windlass/interfaces/job-outputs'
import { outputsAsStored } from '@windlass/interfaces/quoted-outputs'
import { expectedRelease, latestRelease, readHistory, readIntactReleases } from '@windlass/rollout/history'
import { readJobRuns, runsJob } from '@windlass/rollout/job-runs'
import type { OutputReplacement, Plan } from '@windlass/rollout/plan'
import { readPresentRelease } from '@windlass/rollout/present-release'
import { refuseMissingPrograms } from '@windlass/rollout/program-rule'
import type { Release } from '@windlass/rollout/release'
import type { DeployResult } from '@windlass/rollout/release-context'
import { componentSchema } from '@windlass/stack/component'
import { nameIn } from '@windlass/stack/former-name'
import { jobsUsedBy, outputNamesOf, usedOutputs, withOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import type { DeployOptions } from '../deploy-options.ts'
import { deployStack } from '../deploy-stack.ts'
import { stageOfJobs } from './job-stage.ts'
import { type Outputs, outputsOfRelease, pendingReplacements, withReplacements } from './present-outputs.ts'

/** A release in which jobs run, while the components that use their outputs stay as they are. */
interface JobRelease extends DeployOptions {
  readonly jobs: readonly string[]
}

/** The state of the outputs before the deploy. */
interface EarlierOutputs {
  readonly releases: readonly Release[]
  /** The outputs that the components use. */
  readonly present: Outputs
  readonly lastWritten: Outputs
  readonly pending: readonly OutputReplacement[]
}

function jobsUsedIn({ components }: Stack, component: string): readonly string[] {
  return jobsUsedBy(components[component] ?? {}, (job) => components[job])
}

/** Names the jobs whose outputs any component uses. */
export function usedJobs(stack: Stack): readonly string[] {
  return [...new Set(Object.keys(stack.components).flatMap((name) => jobsUsedIn(stack, name)))]
}

/** Divides a deploy into releases, and keeps track of the outputs between them. It plans and reads, but runs no release. */
export class OutputStages {
  readonly #earlier: EarlierOutputs
  /** The outputs of the jobs that have run in this deploy. */
  #fresh: Outputs = {}
  #options: DeployOptions

  static async read(options: DeployOptions): Promise<OutputStages> {
    const { stack, target, context } = options
    const releases = await readIntactReleases({ records: target.records, signal: context.interruption.drain })
    const present = outputsOfRelease(stack, latestRelease(releases))
    const lastWritten = await withWrittenOutputs(options, usedJobs(stack), recordedOutputs(stack, releases))
    const pending = pendingReplacements(stack, present, lastWritten)
    return new OutputStages(options, { releases, present, lastWritten, pending })
  }

  private constructor(options: DeployOptions, earlier: EarlierOutputs) {
    this.#options = options
    this.#earlier = earlier
  }

  /** The jobs whose outputs in use stay, although their last run has written others. */
  get keptJobs(): readonly string[] {
    const { flags, revertedJobs } = this.#options
    const keepable = this.#earlier.pending.filter(({ canKeep }) => canKeep).map(({ component }) => component)
    return keepable.filter((job) => flags.keepOutputs || revertedJobs?.includes(job))
  }

  /** Plans the whole deploy, and says which jobs run first. */
  async preview(): Promise<DeployResult> {
    const planned = await this.#planRest()
    const { open, users } = this.#openJobs(planned.plan)
    if (open.length === 0) return planned
    // These jobs run again before their latest outputs are used, so the plan shows those of the running release.
    const shown = { ...this.#outputs, ...pick((await this.#runningStack())?.outputs ?? {}, open) }
    const result = isDeepStrictEqual(shown, this.#outputs) ? planned : await this.#plan(shown)
    const order = open.length === 1 ? 'runs first, in a release of its own. If its' : 'run first. If their'
    const announcement = `${open.join(', ')} ${order} outputs change, these restart: ${users.join(', ')}.`
    return { ...result, plan: { ...result.plan, warnings: [...result.plan.warnings, announcement] } }
  }

  /** Yields a release for as long as jobs have to run. `announce` gets each plan, because new outputs may run further jobs. */
  async *jobReleases(announce: (plan: Plan) => void): AsyncGenerator<JobRelease> {
    const { stack, target, flags, context } = this.#options
    for (;;) {
      const { plan } = await this.#planRest()
      announce(plan)
      const { open, users } = this.#openJobs(plan)
      if (open.length === 0) return
      if (!this.#hasRunJobs && target.programs) {
        const observation = await target.observe({ isQuick: true, signal: context.interruption.drain })
        refuseMissingPrograms({ target, plan, stack, observation, releases: this.#earlier.releases })
      }
      const running = await this.#runningStack()
      const { first, taken } = stageOfJobs({ running, wanted: { ...stack, outputs: this.#outputs }, open }, users)
      const component = first.filter((name) => flags.component?.includes(name) ?? true)
      yield {
        ...this.#options,
        stack: { ...taken, outputs: { ...this.#outputs, ...running?.outputs, ...this.#fresh } },
        flags: { ...flags, component, wait: true },
        jobs: open.filter((job) => first.includes(job)),
        isFirstPart: running === undefined || undefined,
      }
    }
  }

  /** Reads the outputs of jobs that have just run. Throws `WINDLASS_OUTPUT_UNUSABLE`. */
  async collectOutputs(jobs: readonly string[]): Promise<void> {
    this.#fresh = { ...this.#fresh, ...pick(await withWrittenOutputs(this.#options, jobs, this.#outputs), jobs) }
    refuseExpanded({ ...this.#options.stack, outputs: this.#fresh })
    const lost = jobs.find((job) => this.#fresh[job] === undefined)
    if (lost !== undefined)
      throw unusableOutput(`The outputs of ${lost} are gone.`, `Run it again with \`windlass restart ${lost}\`.`)
  }

  /** Returns the release of the whole stack. */
  finalRelease(outputs = this.#outputs): DeployOptions {
    return { ...this.#options, stack: checkOutputs({ ...this.#options.stack, outputs }) }
  }

  /** Returns a further release if a finished job has run after all, because its data vanished while the stack was down. */
  async releaseAfterRerun(): Promise<DeployOptions | undefined> {
    const { stack } = this.#options
    const { releases, lastWritten } = this.#earlier
    const wasDown = stack.target === 'local' && !expectedRelease(releases) && latestRelease(releases) !== undefined
    if (!wasDown) return undefined
    const read = await withWrittenOutputs(this.#options, usedJobs(stack), this.#outputs)
    const declined = this.keptJobs.filter((job) => isDeepStrictEqual(read[job], lastWritten[job]))
    const written = { ...read, ...pick(this.#outputs, declined) }
    return isDeepStrictEqual(written, this.#outputs) ? undefined : this.finalRelease(written)
  }

  get #outputs(): Outputs {
    const { lastWritten, present } = this.#earlier
    return { ...lastWritten, ...pick(present, this.keptJobs), ...this.#fresh }
  }

  get #hasRunJobs(): boolean {
    return Object.keys(this.#fresh).length > 0
  }

  /** Plans what is left of the deploy. A job that only returns to the version whose outputs are in use does not run. */
  async #planRest(): Promise<DeployResult> {
    const { stack, target, context, revertedJobs = [] } = this.#options
    const planned = await this.#plan(this.#outputs)
    const search = { ...this.#earlier, stack, target, signal: context.interruption.drain }
    const reverted = this.#hasRunJobs ? [] : await findRevertedJobs(planned.plan, search)
    if (reverted.every((job) => revertedJobs.includes(job))) return planned
    this.#options = { ...this.#options, revertedJobs: [...revertedJobs, ...reverted] }
    return this.#planRest()
  }

  async #plan(outputs: Outputs): Promise<DeployResult> {
    const { stack, flags } = this.#options
    const planned = await deployStack({
      ...this.#options,
      stack: { ...stack, outputs },
      flags: { ...flags, dryRun: true },
    })
    const replaced = this.#earlier.pending.filter(({ component }) => !this.keptJobs.includes(component))
    return withReplacements(planned, replaced)
  }

  /** Names the jobs that still have to run, and the components that use their outputs. */
  #openJobs(plan: Plan): Record<'open' | 'users', readonly string[]> {
    const { stack } = this.#options
    const mustRun = (job: string) => runsJob(plan, job, this.#earlier.releases) || this.#outputs[job] === undefined
    const open = usedJobs(stack).filter((job) => !Object.hasOwn(this.#fresh, job) && mustRun(job))
    const users = Object.keys(stack.components).filter((name) =>
      jobsUsedIn(stack, name).some((job) => open.includes(job)),
    )
    return { open, users }
  }

  async #runningStack(): Promise<Stack | undefined> {
    const { target, context, only } = this.#options
    const signal = context.interruption.drain
    const present = only && (await readPresentRelease({ target, signal }, only))
    const release = present ?? expectedRelease(await readIntactReleases({ records: target.records, signal }))
    return release?.description
  }
}

function pick(outputs: Outputs, jobs: readonly string[]): Outputs {
  return Object.fromEntries(Object.entries(outputs).filter(([job]) => jobs.includes(job)))
}

/** Throws `WINDLASS_OUTPUT_UNUSABLE` if an output does not fit the setting that uses it. */
function checkOutputs(stack: Stack): Stack {
  refuseExpanded(stack)
  for (const [name, component] of Object.entries(withOutputs(stack).components)) {
    const [issue] = componentSchema.safeParse(component).error?.issues ?? []
    if (issue)
      throw unusableOutput(
        `An output does not fit ${[name, ...issue.path].join('.')}: ${issue.message}.`,
        'Correct the job.',
      )
  }
  return stack
}

/** Both targets replace `$(NAME)` in variables and arguments, and Kubernetes `$$` too, so such an output would arrive changed. */
function refuseExpanded({ components, outputs = {} }: Stack): void {
  for (const { job, name, path } of Object.values(components).flatMap(usedOutputs))
    if (path[0] !== 'config' && /\$\$|\$\(\w+\)/.test(outputs[job]?.[name] ?? ''))
      throw unusableOutput(
        `The output ${name} of ${job} contains $$ or $(NAME), which would be replaced in \`${path[0]}\`.`,
        'Let the job encode it, for example as base64.',
      )
}

function unusableOutput(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_OUTPUT_UNUSABLE', message, { hint: `Those that use it are unchanged. ${hint}` })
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

/** Adds the outputs that these jobs have written last, where the target still has them. */
async function withWrittenOutputs(
  { stack, target, context }: DeployOptions,
  jobs: readonly string[],
  known: Outputs,
): Promise<Outputs> {
  const outputs = { ...known }
  const signal = context.interruption.drain
  const latest = latestRelease(await readIntactReleases({ records: target.records, signal }))
  const released = latest?.description ?? stack
  const runs = await readJobRuns(target.records, signal)
  for (const name of jobs) {
    const job = stack.components[name]
    const component = nameIn(released, stack, name) ?? name
    const resource = latest?.rendered.workloads.find((workload) => workload.component === component)?.resource
    const text = resource && (await target.readOutputs({ component, resource, signal }))
    // If the pod is gone, the last run may be a restart, which no release knows.
    const lastRun = runs.findLast((run) => run.resource === resource)
    const parsed = parseOutputs(text ?? lastRun?.text, outputNamesOf(job))
    if ('problem' in parsed || job?.kind !== 'job') continue
    const kept = (key: string, value: string) =>
      job.secretOutputs?.includes(key) ? (target.hide?.(value) ?? '') : value
    const names = Object.keys(parsed.values)
    const values = outputsAsStored(
      text ?? lastRun?.text,
      names,
      (key, value) => known[name]?.[key] === kept(key, value),
    )
    outputs[name] = Object.fromEntries(names.map((key) => [key, kept(key, values.get(key) ?? '')]))
  }
  return outputs
}

/* After a failed deploy or a rollback, the applied version of a job may be newer than the one whose outputs are in use. */

interface RevertSearch {
  readonly stack: Stack
  readonly target: Target
  readonly signal: AbortSignal
  readonly releases: readonly Release[]
  /** The jobs whose last run has written other outputs than those in use. */
  readonly pending: readonly OutputReplacement[]
}

/** Names the jobs that a plan would run, although they only return to the version whose outputs are in use. */
async function findRevertedJobs(plan: Plan, search: RevertSearch): Promise<readonly string[]> {
  const { target, signal, releases: known } = search
  const { resources: desired, workloads } = plan.rendered
  const replaced = (plan.replacedOutputs ?? []).filter((job) => job.canKeep && runsJob(plan, job.component, known))
  if (replaced.length === 0 || target.jobRuns === undefined) return []
  const { releases } = await readHistory({ records: target.records, signal, known })
  const reverted: string[] = []
  for (const { component, resource } of workloads) {
    if (!replaced.some((job) => job.component === component)) continue
    const previous = servingRelease(component, resource, { ...search, releases })?.rendered.resources
    const causes = previous && (await target.jobRuns.rerunCauses(resource, { previous, desired }))
    if (causes?.files.length === 0 && causes.settings.length === 0) reverted.push(component)
  }
  return reverted
}

/** Returns the last release whose version of a job belongs to the outputs in use, unless that version is still applied. */
function servingRelease(job: string, id: string, { stack, releases, pending }: RevertSearch): Release | undefined {
  const latest = latestRelease(releases)
  const present = outputsOfRelease(stack, latest)[job]
  if (latest === undefined || present === undefined) return undefined
  const versionIn = ({ rendered }: Release) => rendered.resources.find((one) => one.id === id)?.digest
  const hasPresentOutputs = (release: Release) => isDeepStrictEqual(outputsOfRelease(stack, release)[job], present)
  const candidates = releases.filter(hasPresentOutputs)

  // A deploy has two releases. The first has the new version of the job, but still the former outputs; the second has the new ones.
  const firstHalves = releases.flatMap((release) =>
    release.intent.kind === 'deploy' && !hasPresentOutputs(release) ? (release.intent.completes ?? []) : [],
  )
  const versionsOfOtherOutputs = new Set(candidates.filter(({ number }) => firstHalves.includes(number)).map(versionIn))
  if (pending.some(({ component }) => component === job)) versionsOfOtherOutputs.add(versionIn(latest))
  const wroteOtherOutputs = (release: Release) => versionsOfOtherOutputs.has(versionIn(release))

  if (!wroteOtherOutputs(latest)) return undefined
  return candidates.findLast((release) => release.status === 'deployed' && !wroteOtherOutputs(release))
}

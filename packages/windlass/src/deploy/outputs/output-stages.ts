import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { expectedRelease, latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { runsJob } from '@windlass/rollout/job-runs'
import type { OutputReplacement, Plan } from '@windlass/rollout/plan'
import { refuseMissingPrograms } from '@windlass/rollout/program-rule'
import type { Release } from '@windlass/rollout/release'
import type { DeployResult } from '@windlass/rollout/release-context'
import { componentSchema } from '@windlass/stack/component'
import { jobsUsedBy, usedOutputs, withOutputs } from '@windlass/stack/job-outputs'
import { parseStack, type Stack } from '@windlass/stack/stack'
import type { DeployOptions } from '../deploy-options.ts'
import { deployStack } from '../deploy-stack.ts'
import { stageOfJobs } from './job-stage.ts'
import { type Outputs, outputsOfRelease, pendingReplacements, withReplacements } from './present-outputs.ts'
import { recordedOutputs, withWrittenOutputs } from './read-outputs.ts'
import { findRevertedJobs } from './reverted-jobs.ts'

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
    const { target, context } = this.#options
    const release = expectedRelease(
      await readIntactReleases({ records: target.records, signal: context.interruption.drain }),
    )
    return release?.description ? parseStack(release.description) : undefined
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

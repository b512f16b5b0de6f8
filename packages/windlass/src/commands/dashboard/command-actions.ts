import { createHash } from 'node:crypto'
import type { Action, PlannedChange } from '@windlass/dashboard/answers'
import type { Task } from '@windlass/dashboard/dashboard-state'
import { plannedComponents } from '@windlass/dashboard/read-releases'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { RunnablePlan } from '@windlass/rollout/action-operation'
import { consentsAmong, flagOf } from '@windlass/rollout/consent'
import type { PlanDescription } from '@windlass/rollout/describe-plan'
import { readHistory } from '@windlass/rollout/history'
import { releaseChanges } from '@windlass/rollout/release-changes'
import { isRisk } from '@windlass/rollout/unverified'
import type { RecordStore } from '@windlass/target/record-store'
import { type CommandContext, type CommandResult, exitCode } from '../../command.ts'
import { aboutRelease, errorLines } from '../../error-report.ts'
import type { RunningFlags } from '../../load/running-release.ts'
import { withVerdictShown } from '../../reporters/verdict-report.ts'

/** The page was started with these flags, which decide what its actions apply to. */
export interface PageFlags {
  /** Selects the running release. */
  readonly running: RunningFlags
  /** Selects the description that a deploy takes; without `file` the one that `windlass deploy` would take. */
  readonly described: RunningFlags
  readonly allowChanges: boolean
}

interface ActionOptions {
  readonly flags: PageFlags
  readonly context: CommandContext
  readonly words: (command: string) => string
  readonly records: RecordStore
}

/** Makes plans and runs actions by the commands of the same names, so that plan, checks and lock are theirs. */
export class CommandActions implements AsyncDisposable {
  readonly #flags: PageFlags
  readonly #context: CommandContext
  readonly #words: (command: string) => string
  readonly #records: RecordStore
  readonly #say: (lines: readonly string[]) => void
  #task: Task | null = null
  #running: Promise<void> = Promise.resolve()

  constructor({ flags, context, words, records }: ActionOptions) {
    this.#records = records
    this.#flags = flags
    this.#context = { ...context, format: 'text', terminal: silentTerminal(context) }
    this.#words = words
    this.#say = (lines) => context.terminal.stderr.write(`${lines.join('\n')}\n`)
  }

  get task(): Task | null {
    return this.#task
  }

  /** Plans an action. Changes nothing. */
  async plan(action: Action): Promise<PlannedChange> {
    const command = this.#words(commandOf(action))
    const look = looks[action.kind]
    if (look !== undefined) return { ...nothingPlanned, headline: look, command }
    const { actionPlan, releasePlan: plan } = await this.#dryRun(action)
    if (actionPlan !== undefined) return { ...plannedAction(actionPlan), command }
    if (plan === undefined) throw new Error(`The dry run of \`${command}\` returned no plan.`)
    const { headline, empty, obstacles, warnings, safety } = plan
    return {
      headline,
      summary: 'release' in action ? await this.#changesOfRollback(action.release, plan) : undefined,
      isEmpty: empty,
      obstacles: obstacles.map(({ why, hint }) =>
        this.#followable(aboutRelease(`${why}. ${hint}`, this.#words), action),
      ),
      warnings,
      safety,
      components: plannedComponents(plan),
      digest: digestOf(plan),
      command,
    }
  }

  /** Starts an action, if its plan is still the one that was shown. Returns once it has begun. */
  async start(action: Action, shownPlan: string | undefined): Promise<void> {
    if (action.kind !== 'diagnose') this.refuseUnlessAllowed()
    if (this.#task !== null && this.#task.outcome === undefined)
      throw new CodedError('WINDLASS_PAGE_BUSY', `This page is still busy: ${this.#task.what}.`, {
        hint: 'Wait until it has finished.',
      })
    const task: Task = { what: commandOf(action), startedAtMs: Date.now() }
    this.#task = task
    try {
      if ((await this.plan(action)).digest !== (shownPlan ?? ''))
        throw new CodedError('WINDLASS_PLAN_CHANGED', 'The release has changed since this plan was made.', {
          hint: 'Open the plan again, and read it before you start it.',
        })
    } catch (error) {
      this.#task = null
      throw error
    }
    this.#running = this.#run(action, task)
  }

  /** Throws `WINDLASS_PAGE_READ_ONLY`. */
  refuseUnlessAllowed(): void {
    if (this.#flags.allowChanges) return
    throw new CodedError('WINDLASS_PAGE_READ_ONLY', 'This page only reads.', {
      hint: 'Start it again with `--allow-changes`.',
    })
  }

  /** Waits for the action in progress, which the interruption of the command ends in order. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running
  }

  /** Says what a rollback would change, in the words of the history. */
  async #changesOfRollback(to: number, { operations }: PlanDescription): Promise<readonly string[] | undefined> {
    const { releases } = await readHistory({ records: this.#records, signal: this.#context.interruption.drain })
    const destination = releases.find(({ number }) => number === to)
    const number = (releases.at(-1)?.number ?? 0) + 1
    const changes = operations.filter((one) => one.kind !== 'back-up')
    return destination && releaseChanges({ ...destination, number, operations: changes }, releases)
  }

  /** Runs an action and keeps its outcome. Ctrl-C also ends the page, so the terminal then says what has become of it. */
  async #run(action: Action, task: Task): Promise<void> {
    const { drain } = this.#context.interruption
    const sayInterrupted = () => this.#say([`interrupting \`${task.what}\`, which the page has started`])
    drain.addEventListener('abort', sayInterrupted, { once: true })
    const outcome = await this.#execute(action, false)
      .then((result) => ({
        news: newsOf(action, result),
        lines: withVerdictShown(result, this.#words).lines,
        isAdvice: action.kind === 'diagnose',
      }))
      .catch((error: unknown) => ({ news: 'bad' as const, lines: errorLines(error), isAdvice: true }))
    drain.removeEventListener('abort', sayInterrupted)
    const lines = this.#followable(outcome.lines.join('\n'), action).split('\n')
    this.#task = { ...task, outcome: { ...outcome, lines, endedAtMs: Date.now() } }
    if (drain.aborted) this.#say(outcome.lines)
  }

  /** The page cannot give a consent, so advice to pass one gets the whole command. */
  #followable(advice: string, action: Action): string {
    const passed = advice.match(/\bpass `?--.*/gi)?.flatMap((rest) => rest.match(/--[a-z-]+/g) ?? []) ?? []
    const flags = consentsAmong(passed).map(flagOf)
    if (flags.length === 0) return advice
    const command = [this.#words(commandOf(action)), ...flags].join(' ')
    return `${advice}\nOnly the command line accepts this risk: \`${command}\``
  }

  /** Runs the dry run of an action. Its refusal has advice that can be followed from the page. */
  async #dryRun(action: Action): Promise<CommandResult> {
    try {
      return await this.#execute(action, true)
    } catch (error) {
      if (!isCodedError(error) || error.hint === undefined) throw error
      const hint = this.#followable(aboutRelease(error.hint, this.#words), action)
      throw new CodedError(error.code, error.message, { hint, details: error.details, cause: error.cause })
    }
  }

  /** Loads the command only now, so that `windlass up` does not load all of them before it deploys. */
  async #execute(action: Action, dryRun: boolean): Promise<CommandResult> {
    const { running, described } = this.#flags
    const context = this.#context
    switch (action.kind) {
      case 'rollback': {
        const { rollback } = await import('../rollback.ts')
        const careful = { emergency: false, acceptConsensusRisk: false, forceConflicts: false }
        return rollback({ ...running, ...careful, release: action.release, dryRun }, context)
      }
      case 'scale': {
        const { setReplicas } = await import('../set.ts')
        return setReplicas({ ...running, component: action.component, count: action.replicas, dryRun }, context)
      }
      case 'restart': {
        const { restart } = await import('../restart.ts')
        return restart({ ...running, component: [action.name], acceptQuorumLoss: false, dryRun }, context)
      }
      case 'stop':
      case 'start':
        return (await import('../stop.ts'))[action.kind]({ ...running, component: [action.name], dryRun }, context)
      case 'deploy': {
        const { deploy } = await import('../deploy.ts')
        return deploy({ file: undefined, ...described, dryRun }, context)
      }
      case 'verify': {
        const { verify } = await import('../verify.ts')
        return verify(running, context)
      }
      case 'diagnose': {
        const { diagnose } = await import('../diagnose.ts')
        return diagnose({ ...running, component: undefined, timeout: diagnosisSeconds }, context)
      }
    }
  }
}

const diagnosisSeconds = 20

const nothingPlanned = {
  isEmpty: false,
  obstacles: [],
  warnings: [],
  safety: 'reversible',
  components: [],
  digest: '',
} as const

/** Actions without a plan, because they change nothing that runs. */
const looks: Partial<Record<Action['kind'], string>> = {
  verify: 'Runs every gate again, as at the end of a deploy. Nothing that runs is changed.',
  diagnose: 'Looks for problems, and says what to do about each. Nothing is changed.',
}

/** A command that has worked may still have bad news. `diagnose` fails if the stack is degraded. */
function newsOf({ kind }: Action, { exitCode: code, verdict }: CommandResult): NonNullable<Task['outcome']>['news'] {
  if (kind === 'diagnose' && code === exitCode.failed) return 'warn'
  if (code !== exitCode.done || verdict?.outcome === 'failed') return 'bad'
  return verdict?.unverified.some(isRisk) ? 'warn' : 'good'
}

/** Describes the plan of a change that makes no release. */
function plannedAction({ operations, warnings }: RunnablePlan): Omit<PlannedChange, 'command'> {
  const components = [...Map.groupBy(operations, ({ component }) => component)].map(([component, own]) => ({
    component,
    phase: own[0]?.phase ?? '',
    changes: own.flatMap(({ kind, reason }) => (kind === 'gate' ? [] : { reason, fields: [] })),
    gates: own.flatMap(({ kind, reason }) => (kind === 'gate' ? reason : [])),
  }))
  const isEmpty = operations.length === 0
  const plan = { ...nothingPlanned, isEmpty, warnings, components }
  return {
    ...plan,
    headline: isEmpty ? 'There is nothing to do.' : 'The release stays the same.',
    digest: digestOf(plan),
  }
}

function commandOf(action: Action): string {
  if ('name' in action) return `${action.kind} ${action.name}`
  if (action.kind === 'rollback') return `rollback ${action.release}`
  return action.kind === 'scale' ? `scale ${action.component} ${action.replicas}` : action.kind
}

/** Changes if anything in the plan does that a person has to agree to. */
function digestOf({
  components,
  warnings,
  obstacles,
}: Record<'components' | 'warnings' | 'obstacles', unknown>): string {
  return createHash('sha256')
    .update(JSON.stringify([components, warnings, obstacles]))
    .digest('hex')
}

/** Commands started from the page print nothing: the page shows their result. */
function silentTerminal({ terminal }: CommandContext): CommandContext['terminal'] {
  const silent = { isTerminal: false, write: () => undefined }
  return {
    stdout: { ...terminal.stdout, ...silent },
    stderr: { ...terminal.stderr, ...silent },
    style: (_, text) => text,
    ask: async () => undefined,
  }
}

import { createHash } from 'node:crypto'
import type { Action, PlannedChange } from '@windlass/dashboard/answers'
import type { Task } from '@windlass/dashboard/dashboard-state'
import { plannedComponents } from '@windlass/dashboard/read-releases'
import { CodedError } from '@windlass/errors/coded-error'
import type { RunnablePlan } from '@windlass/rollout/action-operation'
import type { PlanDescription } from '@windlass/rollout/describe-plan'
import { readHistory } from '@windlass/rollout/history'
import { releaseChanges } from '@windlass/rollout/release-changes'
import type { RecordStore } from '@windlass/target/record-store'
import { type CommandContext, type CommandResult, exitCode } from '../../command.ts'
import { errorLines } from '../../error-report.ts'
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
  #task: Task | null = null
  #running: Promise<void> = Promise.resolve()

  constructor({ flags, context, words, records }: ActionOptions) {
    this.#records = records
    this.#flags = flags
    this.#context = { ...context, format: 'text', terminal: silentTerminal(context) }
    this.#words = words
  }

  get task(): Task | null {
    return this.#task
  }

  /** Plans an action. Changes nothing. */
  async plan(action: Action): Promise<PlannedChange> {
    const command = this.#words(commandOf(action))
    const look = looks[action.kind]
    if (look !== undefined) return { ...nothingPlanned, headline: look, command }
    const { actionPlan, releasePlan: plan } = await this.#execute(action, true)
    if (actionPlan !== undefined) return { ...plannedAction(actionPlan), command }
    if (plan === undefined) throw new Error(`The dry run of \`${command}\` returned no plan.`)
    const { headline, empty, obstacles, warnings, safety } = plan
    return {
      headline,
      summary: 'release' in action ? await this.#changesOfRollback(action.release, plan) : undefined,
      isEmpty: empty,
      obstacles: obstacles.map(({ why, hint }) => `${why}. ${hint}`),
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
    this.#running = this.#execute(action, false)
      .then((result) => withVerdictShown(result, this.#words))
      .then(
        ({ exitCode: code, lines }) =>
          this.#end(task, { isGood: code === exitCode.done || action.kind === 'diagnose', lines }),
        (error) => this.#end(task, { isGood: false, lines: errorLines(error) }),
      )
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

  #end(task: Task, outcome: NonNullable<Task['outcome']>): void {
    this.#task = { ...task, outcome }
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
        const { set } = await import('../set.ts')
        const { component, replicas } = action
        return set({ ...running, changes: [{ kind: 'replicas', component, replicas }], dryRun }, context)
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

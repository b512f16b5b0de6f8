import { CodedError } from '@windlass/errors/coded-error'
import type { RunnablePlan } from '@windlass/rollout/action-operation'
import type { PlanDescription } from '@windlass/rollout/describe-plan'
import type { Verdict } from '@windlass/rollout/verdict-schema'
import type { Interruption } from './interruption.ts'
import type { Terminal } from './terminal.ts'

/** Exit codes of all commands, for shells and pipelines; stable, and listed in docs/reference/commands.md. */
export const exitCode = {
  /** Done, or healthy. */
  done: 0,
  /** Failed, degraded or unknown. */
  failed: 1,
  unhealthy: 2,
  rolledBack: 3,
  locked: 4,
  rollbackFailed: 5,
  /** A scan has raised an alert. */
  found: 6,
  /** Wrong usage, or an invalid description. */
  usage: 64,
  interrupted: 130,
} as const

export type ExitCode = (typeof exitCode)[keyof typeof exitCode]

/** Everything that a command needs from outside, passed in besides its own options. */
export interface CommandContext {
  /** Base directory of relative paths. */
  readonly directory: string
  readonly environment: NodeJS.ProcessEnv
  readonly home: string
  readonly format: 'text' | 'json'
  /** Whether the text also has the steps and the details. */
  readonly isVerbose?: boolean | undefined
  /** The stack file that the command names. */
  readonly stackFile?: string | undefined
  /** The values of `--env-file`. */
  readonly envFiles?: readonly string[] | undefined
  /** The value of `--env`. */
  readonly stackEnvironment?: string | undefined
  /** The value of `--timeout`. */
  readonly timeoutSeconds?: number | undefined
  readonly terminal: Terminal
  /** A command that stays in the foreground disposes of this, because it then waits for nothing. */
  readonly signsOfLife?: Disposable | undefined
  readonly interruption: Interruption
  /** The options `--observe` and `--strict`, and a signal that ends the time of observation early. */
  readonly verification?: {
    readonly observeSeconds?: number | undefined
    readonly isStrict?: boolean | undefined
    readonly cutShort?: AbortSignal | undefined
  }
}

/** The document that `--json` prints. A command that streams its output has none. */
export type CommandData = object | undefined

/** The result of a command. The caller prints it. */
export interface CommandResult<Data extends CommandData = CommandData> {
  readonly exitCode: ExitCode
  /** The result as plain JSON, for `--json`. */
  readonly data: Data
  /** The result in words, line by line. */
  readonly lines: readonly string[]
  /** The lines that `--verbose` adds before these. Scripts may read them, so their words stay. */
  readonly details?: readonly string[] | undefined
  /** A change or a verification has a verdict, from which `withVerdictShown` completes the other fields. */
  readonly verdict?: Verdict | undefined
  /** The plan of a command that makes a release. The dashboard shows it. */
  readonly releasePlan?: PlanDescription | undefined
  /** The plan from the dry run of an action, such as a restart. The dashboard shows it. */
  readonly actionPlan?: RunnablePlan | undefined
  /** Whether the lines state the outcome, so that only the risks of the verdict follow them. */
  readonly statesOutcome?: boolean | undefined
  /** The commands that tell more about a failure, such as `history 3`. */
  readonly detailCommands?: readonly string[] | undefined
}

/** The result of a command that has succeeded. */
export function done<Data extends CommandData>(data: Data, lines: readonly string[] = []): CommandResult<Data> {
  return { exitCode: exitCode.done, data, lines }
}

/** Returns the text of a result, with its details if they are wanted. */
export function shownLines(
  { lines, details = [] }: Pick<CommandResult, 'lines' | 'details'>,
  { isVerbose }: Pick<CommandContext, 'isVerbose'>,
): readonly string[] {
  return isVerbose ? [...details, ...lines] : lines
}

/** Runs a command with its options. */
export type Execute<Options, Data extends CommandData = CommandData> = (
  options: Options,
  context: CommandContext,
) => CommandResult<Data> | Promise<CommandResult<Data>>

/** The error of a command that was called in a wrong way. */
export function usageError(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_USAGE', message, { hint })
}

/** The error of an action that has begun and failed, unlike that of one that was refused. */
export class FailedAction extends CodedError {
  verdict: Verdict | undefined
}

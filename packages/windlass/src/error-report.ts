import { CodedError } from '@windlass/errors/coded-error'
import { describeError, type ErrorDescription } from '@windlass/errors/describe-error'
import { type CommandContext, type ExitCode, exitCode } from './command.ts'

const exitCodes: Readonly<Record<string, ExitCode>> = {
  STACK_INVALID: exitCode.usage,
  STACK_UNREADABLE: exitCode.usage,
  STACK_COMPOSE_UNSUPPORTED: exitCode.usage,
  STACK_COMPONENT_UNKNOWN: exitCode.usage,
  STACK_IMAGE_UNUSED: exitCode.usage,
  STACK_CONSENSUS_UNSCHEDULED: exitCode.usage,
  STACK_AUTOSCALED: exitCode.usage,
  STACK_QUORUM: exitCode.usage,
  RENDER_NO_CLUSTER_FORM: exitCode.usage,
  RENDER_WORKFLOW_IMPOSSIBLE: exitCode.usage,
  RENDER_PATCH_IMPOSSIBLE: exitCode.usage,
  WINDLASS_CHART_UNUSABLE: exitCode.usage,
  WINDLASS_DIRECTORY_TAKEN: exitCode.usage,
  DETECT_NODE_ADDRESS: exitCode.usage,
  WINDLASS_USAGE: exitCode.usage,
  WINDLASS_INTERRUPTED: exitCode.interrupted,
  ROLLOUT_LOCKED: exitCode.locked,
}

/** The exit code of a command that ended with `error`. */
export function exitCodeOf(error: unknown): ExitCode {
  return (error instanceof CodedError && exitCodes[error.code]) || exitCode.failed
}

/** An error in words: what happened and why, what to do next, where to read on. */
export function errorLines(error: unknown): readonly string[] {
  const description = describeError(error)
  const docs = error instanceof CodedError ? ` (windlass explain ${error.code})` : ''
  return [
    `error: ${description.message}`,
    ...causes(description)
      .filter((cause) => !description.message.endsWith(cause))
      .map((cause) => `because: ${cause}`),
    ...(description.hint === undefined ? [] : [`hint: ${description.hint}`]),
    `code: ${description.code}${docs}`,
  ]
}

function causes(description: ErrorDescription): string[] {
  const { cause } = description
  return cause === undefined ? [] : [cause.message, ...causes(cause)]
}

const releaseCommand =
  /`(windlass (?:deploy|rollback|restore|resync|restart|stop|start|down|status|health|verify|logs|diagnose|history)\b[^`]*)`/g

/** Gives the commands that an error advises the options that select the release, unless they select one themselves. */
export function aboutRelease(text: string, windlass: (command: string) => string): string {
  return text.replaceAll(releaseCommand, (whole, command: string) =>
    /--env|--file|FILE|\.ya?ml/.test(command) ? whole : `\`${windlass(command.replace('windlass ', ''))}\``,
  )
}

/** Adds `--env` to the commands that the text of an error advises. Without it, they would act on another release. */
export function inEnvironment(
  text: string,
  { stackEnvironment, format }: Pick<CommandContext, 'stackEnvironment' | 'format'>,
): string {
  if (stackEnvironment === undefined || format === 'json') return text
  return text.replaceAll(releaseCommand, (whole, command: string) =>
    command.includes('--env') ? whole : `\`${command} --env ${stackEnvironment}\``,
  )
}

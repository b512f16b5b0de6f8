import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { CodedError } from '@windlass/errors/coded-error'
import { runCommand } from '../run-command.ts'

/**
 * Runs a program of this host to its end and returns its output.
 *
 * Throws `LOCAL_PROGRAM_MISSING` if there is no such program, and `LOCAL_PROGRAM_FAILED`, with the end of its error
 * output, if it fails.
 */
export async function runProgram(options: {
  readonly program: string
  readonly args: readonly string[]
  /** The error message names this purpose: `render the chart`. */
  readonly purpose: string
  /** Written to its standard input. */
  readonly input: string
  /** The default is the environment of this process. */
  readonly env?: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}): Promise<string> {
  const { program, args, purpose, input, env, signal } = options
  const { state, stdout, stderr, ending } = await runCommand([program, ...args], { env, input, signal })
  if (state === 'succeeded') return stdout
  if (state === 'missing') throw missing(program)
  const reason = stderr.trim().slice(-2_000) || `it ${ending}.`
  throw new CodedError('LOCAL_PROGRAM_FAILED', `\`${program}\` cannot ${purpose}: ${reason}`, {
    hint: 'Correct the reported problem, then run the command again.',
  })
}

export interface AttachedCommand {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd?: string
}

/** Runs a program with the input and output of this process, and returns its exit code as a shell would. */
export function runAttached({ command: [program = '', ...words], env, cwd }: AttachedCommand): Promise<number> {
  return new Promise((resolve, reject) => {
    spawn(program, words, { env, cwd, stdio: 'inherit' })
      .on('error', (error) => reject(missing(program, error)))
      .on('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']))
  })
}

/** The options with which Docker, Podman and kubectl pass on the input, and the terminal if there is one. */
export function terminalOptions(): readonly string[] {
  return [process.stdin.isTTY && process.stdout.isTTY ? '-it' : '-i']
}

function missing(program: string, cause?: Error): CodedError {
  const hint = `Install \`${program}\`, or add its directory to PATH.`
  return new CodedError('LOCAL_PROGRAM_MISSING', `The program \`${program}\` is not installed on this machine.`, {
    hint,
    cause,
  })
}

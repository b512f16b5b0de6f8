import { execFile, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { CodedError } from '@windlass/errors/coded-error'

const maxOutputBytes = 64 * 2 ** 20

/**
 * Runs a program of this host to its end and returns its output.
 *
 * Throws `LOCAL_PROGRAM_MISSING` if there is no such program, and `LOCAL_PROGRAM_FAILED`, with the end of its error
 * output, if it fails.
 */
export function runProgram(options: {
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
  return new Promise((resolve, reject) => {
    const child = execFile(program, [...args], { env, signal, maxBuffer: maxOutputBytes }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout)
      else if (signal.aborted) reject(signal.reason)
      else if (error.code === 'ENOENT') reject(missing(program, error))
      else reject(failed(`\`${program}\` cannot ${purpose}`, stderr.trim(), error))
    })
    // If a program ends without reading its input, only its exit code counts.
    child.stdin?.on('error', () => undefined).end(input)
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

function missing(program: string, cause: Error): CodedError {
  const hint = `Install \`${program}\`, or add its directory to PATH.`
  return new CodedError('LOCAL_PROGRAM_MISSING', `The program \`${program}\` is not installed on this machine.`, {
    hint,
    cause,
  })
}

function failed(what: string, stderr: string, cause: Error): CodedError {
  const hint = 'Correct the reported problem, then run the command again.'
  // The message of the cause repeats the error output.
  return stderr === ''
    ? new CodedError('LOCAL_PROGRAM_FAILED', `${what}.`, { hint, cause })
    : new CodedError('LOCAL_PROGRAM_FAILED', `${what}: ${stderr.slice(-2_000)}`, { hint })
}

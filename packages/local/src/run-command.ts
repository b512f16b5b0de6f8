import { execFile, spawnSync } from 'node:child_process'
import { systemCode } from '@windlass/errors/describe-error'

/*
 * Runs the commands that end by themselves. A command that reaches its time limit gets SIGTERM, after which some exit with 0, as
 * Docker's client does. So only `state` says whether a command has succeeded.
 */

export interface CommandOptions {
  /** There is no limit by default. */
  readonly timeoutMs?: number | undefined
  /** The default is the environment of this process. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  readonly cwd?: string | undefined
  readonly input?: string | Buffer | undefined
}

export interface CommandEnd {
  /** `missing` means that there is no such program. */
  readonly state: 'succeeded' | 'failed' | 'timed-out' | 'missing'
  readonly stdout: string
  readonly stderr: string
  /** How it has ended, as a clause: `exited with code 2`. It never has the arguments, which may be secret. */
  readonly ending: string
}

const maxBuffer = 2 ** 28

/** Runs a command to its end. Rejects only with the reason of the `signal`. */
export function runCommand(
  [program = '', ...words]: readonly string[],
  { timeoutMs, env, cwd, input, signal }: CommandOptions & { readonly signal?: AbortSignal | undefined } = {},
): Promise<CommandEnd> {
  return new Promise((resolve, reject) => {
    const options = { timeout: timeoutMs, env, cwd, signal, maxBuffer }
    const child = execFile(program, words, options, (error, stdout, stderr) => {
      if (signal?.aborted) return reject(signal.reason)
      // Apart from the time limit and the signal, only too much output ends a command, and that has a code.
      const errorCode = systemCode(error) ?? (child.killed ? 'ETIMEDOUT' : undefined)
      resolve({
        stdout,
        stderr,
        ...stateOf({ status: child.exitCode, signal: child.signalCode, errorCode }, timeoutMs),
      })
    })
    // If a program ends without reading its input, only its exit code counts.
    child.stdin?.on('error', () => undefined).end(input)
  })
}

/** Works like {@link runCommand}, but blocks. With `showsProgress`, the command writes to the error output of this process. */
export function runCommandSync(
  [program = '', ...words]: readonly string[],
  { timeoutMs, env, cwd, input, showsProgress }: CommandOptions & { readonly showsProgress?: boolean } = {},
): CommandEnd {
  const { status, signal, error, stdout, stderr } = spawnSync(program, words, {
    timeout: timeoutMs,
    env,
    cwd,
    input,
    maxBuffer,
    encoding: 'utf8',
    stdio: showsProgress ? ['ignore', 2, 2] : 'pipe',
  })
  const state = stateOf({ status, signal, errorCode: systemCode(error) }, timeoutMs)
  return { stdout: stdout ?? '', stderr: stderr ?? '', ...state }
}

/** Returns the trimmed output of a command that has succeeded, and `undefined` for any other. */
export function outputOf({ state, stdout }: CommandEnd): string | undefined {
  return state === 'succeeded' ? stdout.trim() : undefined
}

interface Exit {
  readonly status: number | null
  readonly signal: string | null
  readonly errorCode: string | undefined
}

function stateOf({ status, signal, errorCode }: Exit, timeoutMs = 0): Pick<CommandEnd, 'state' | 'ending'> {
  if (errorCode === 'ETIMEDOUT') return { state: 'timed-out', ending: `took more than ${timeoutMs / 1_000} s` }
  if (errorCode === 'ENOENT') return { state: 'missing', ending: 'is not installed' }
  if (errorCode !== undefined) return { state: 'failed', ending: `could not run (${errorCode})` }
  const ending = signal === null ? `exited with code ${status}` : `was ended by ${signal}`
  return { state: status === 0 ? 'succeeded' : 'failed', ending }
}

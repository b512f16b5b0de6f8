import { execFile, spawnSync } from 'node:child_process'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { z } from 'zod'

export const containerRuntimeSchema = z.enum(['docker', 'podman'])

export type ContainerRuntime = z.infer<typeof containerRuntimeSchema>

/** An engine that takes longer for a mere question hangs. */
export const answerMs = 30_000
/** A removal that is killed would leave rules behind, by which the ports of the next container lead nowhere. */
const commandMs = 120_000

/** Finds the program that runs containers. Throws `LOCAL_NO_CONTAINERS` if none works. */
export function findContainerRuntime(purpose: string): ContainerRuntime {
  const problems: string[] = []
  for (const runtime of containerRuntimeSchema.options) {
    const { error, status, stderr } = spawnSync(runtime, ['ps', '--quiet'], { encoding: 'utf8', timeout: answerMs })
    if (status === 0) return runtime
    if (systemCode(error) === 'ENOENT') problems.push(`${runtime} is not installed`)
    else if (systemCode(error) === 'ETIMEDOUT') problems.push(`\`${runtime} ps\` took more than ${answerMs / 1_000} s`)
    else
      problems.push(
        `${runtime} does not work: ${
          stderr
            ?.trim()
            .split('\n')
            .find((line) => !line.includes('level=warning')) ||
          (error?.message ?? 'no reason given')
        }`,
      )
  }
  throw new CodedError(
    'LOCAL_NO_CONTAINERS',
    `${purpose}, but this machine cannot run containers: ${problems.join('; ')}.`,
    {
      hint: 'Install Docker or Podman and start it, or set a program of this machine for this environment.',
    },
  )
}

/** Runs a command of the runtime to its end; returns its output, or `undefined` if it fails. */
export function askRuntime(
  runtime: ContainerRuntime,
  words: readonly string[],
  timeoutMs = commandMs,
): string | undefined {
  const { status, stdout } = spawnSync(runtime, [...words], { encoding: 'utf8', timeout: timeoutMs })
  return status === 0 ? stdout.trim() : undefined
}

/** Works like {@link askRuntime}, but does not block, because the supervisor must go on meanwhile. */
export function askRuntimeLater(
  runtime: ContainerRuntime,
  words: readonly string[],
  { extraMs = 0, input }: { readonly extraMs?: number; readonly input?: Buffer } = {},
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const child = execFile(runtime, [...words], { timeout: commandMs + extraMs }, (error, stdout) =>
      resolve(error ? undefined : stdout.trim()),
    )
    child.stdin?.on('error', () => undefined).end(input)
  })
}

/** Runs a command of the runtime that must succeed, by default in the environment of this process. Rejects with `LOCAL_PROGRAM_FAILED` and its reason. */
export function commandRuntime(
  runtime: ContainerRuntime,
  words: readonly string[],
  { extraMs = 0, env }: { readonly extraMs?: number; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { timeout: commandMs + extraMs, env }
    execFile(runtime, [...words], options, (error, _, stderr) => {
      if (error === null) return resolve()
      // The message of the error has all arguments, which may be secret.
      const reason = stderr.trim().split('\n').slice(-3).join(' ') || `it ended with ${error.signal ?? error.code}`
      const hint = `Correct what ${runtime} reports.`
      reject(new CodedError('LOCAL_PROGRAM_FAILED', `\`${runtime} ${words[0]}\` failed: ${reason}`, { hint }))
    })
  })
}

/** Deletes a volume if it exists. Throws `LOCAL_PROGRAM_FAILED` unless the engine then confirms that it is gone. */
export function deleteVolume(runtime: ContainerRuntime, name: string, options: readonly string[] = []): void {
  const { status, stderr, error } = spawnSync(runtime, ['volume', 'rm', ...options, name], {
    encoding: 'utf8',
    timeout: commandMs,
  })
  if (status === 0) return
  const remaining = askRuntime(runtime, ['volume', 'ls', '--quiet'])?.split('\n')
  if (remaining !== undefined && !remaining.includes(name)) return
  throw new CodedError(
    'LOCAL_PROGRAM_FAILED',
    `${runtime} did not delete the volume ${name}: ${error?.message ?? stderr.trim()}`,
    {
      hint: 'Its data is still there. Start the engine, or remove the container that uses the volume, and run the command again.',
      cause: error,
    },
  )
}

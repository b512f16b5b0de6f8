import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { outputOf, runCommand, runCommandSync } from '../run-command.ts'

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
    const { state, stderr, ending } = runCommandSync([runtime, 'ps', '--quiet'], { timeoutMs: answerMs })
    if (state === 'succeeded') return runtime
    const reason = stderr.split('\n').find((line) => line !== '' && !line.includes('level=warning'))
    if (state === 'missing') problems.push(`${runtime} ${ending}`)
    else
      problems.push(
        state === 'failed' && reason ? `${runtime} does not work: ${reason}` : `\`${runtime} ps\` ${ending}`,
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
  return outputOf(runCommandSync([runtime, ...words], { timeoutMs }))
}

/** Works like {@link askRuntime}, but does not block, because the supervisor must go on meanwhile. */
export async function askRuntimeLater(
  runtime: ContainerRuntime,
  words: readonly string[],
  { extraMs = 0, input }: { readonly extraMs?: number; readonly input?: Buffer } = {},
): Promise<string | undefined> {
  return outputOf(await runCommand([runtime, ...words], { timeoutMs: commandMs + extraMs, input }))
}

/** Runs a command of the runtime that must succeed, by default in the environment of this process. Rejects with `LOCAL_PROGRAM_FAILED` and its reason. */
export async function commandRuntime(
  runtime: ContainerRuntime,
  words: readonly string[],
  { extraMs = 0, env }: { readonly extraMs?: number; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<void> {
  const { state, stderr, ending } = await runCommand([runtime, ...words], { timeoutMs: commandMs + extraMs, env })
  if (state === 'succeeded') return
  const reason = (state === 'failed' && stderr.trim().split('\n').slice(-3).join(' ')) || `it ${ending}`
  throw new CodedError('LOCAL_PROGRAM_FAILED', `\`${runtime} ${words[0]}\` failed: ${reason}`, {
    hint: `Correct what ${runtime} reports.`,
  })
}

/** Deletes a volume if it exists. Throws `LOCAL_PROGRAM_FAILED` unless the engine then confirms that it is gone. */
export function deleteVolume(runtime: ContainerRuntime, name: string, options: readonly string[] = []): void {
  const { state, stderr, ending } = runCommandSync([runtime, 'volume', 'rm', ...options, name], {
    timeoutMs: commandMs,
  })
  if (state === 'succeeded') return
  const remaining = askRuntime(runtime, ['volume', 'ls', '--quiet'])?.split('\n')
  if (remaining !== undefined && !remaining.includes(name)) return
  throw new CodedError(
    'LOCAL_PROGRAM_FAILED',
    `${runtime} did not delete the volume ${name}: ${stderr.trim() || `it ${ending}`}`,
    {
      hint: 'Its data is still there. Start the engine, or remove the container that uses the volume, and run the command again.',
    },
  )
}

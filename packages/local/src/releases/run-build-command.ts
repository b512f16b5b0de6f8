import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { systemCode } from '@windlass/errors/describe-error'
import { runOnKill } from '../backups/run-on-kill.ts'
import { signalGroup } from '../processes/process-identity.ts'
import { isNodeProgram } from '../state/render-desired.ts'

interface BuildCommand {
  readonly command: readonly string[]
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  /** Receives the output in whole lines. */
  readonly log: (lines: string) => void
  readonly signal: AbortSignal
}

const drainMs = 2_000

/**
 * Runs one command of a build, and returns how it has failed, or `undefined` if it has succeeded. Its process group ends with it,
 * when `signal` aborts, and when this process is killed.
 */
export async function runBuildCommand({ command, cwd, env, log, signal }: BuildCommand): Promise<string | undefined> {
  signal.throwIfAborted()
  const [file = '', ...words] = isNodeProgram(command[0] ?? '') ? [process.execPath, ...command] : command
  const child = spawn(file, words, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const { pid } = child
  if (pid === undefined) {
    const code = systemCode((await once(child, 'error'))[0])
    return code === 'ENOENT' ? 'was not found' : `could not be started (${code})`
  }
  using _ = runOnKill(['/bin/sh', '-c', `kill -s KILL -- -${pid}`], { env: {} })
  const kill = () => signalGroup(pid, 'SIGKILL')
  signal.addEventListener('abort', kill)
  const streams = [child.stdout, child.stderr]
  const logged = Promise.allSettled(streams.map((stream) => forwardLines(stream, log)))
  const [code, exitSignal] = await once(child, 'exit')
  signal.removeEventListener('abort', kill)
  kill()
  // A daemon that has left the process group may keep the pipes open.
  const timers = streams.map((stream) => setTimeout(() => stream.destroy(), drainMs))
  await logged
  for (const timer of timers) clearTimeout(timer)
  signal.throwIfAborted()
  if (code === 0) return undefined
  return code === null ? `was killed by ${exitSignal}` : `exited with code ${code}`
}

/** Forwards whole lines only, because a secret that is split between two chunks could not be masked. */
async function forwardLines(stream: Readable, log: BuildCommand['log']): Promise<void> {
  let pending = ''
  for await (const chunk of stream.setEncoding('utf8')) {
    const text = pending + String(chunk).replaceAll(/\r\n?/g, '\n')
    const end = text.lastIndexOf('\n') + 1
    if (end > 0) log(text.slice(0, end))
    pending = text.slice(end)
  }
  if (pending !== '') log(`${pending}\n`)
}

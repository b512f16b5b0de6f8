import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { systemCode } from '@windlass/errors/describe-error'
import { runOnKill } from '../backups/run-on-kill.ts'
import { signalGroup } from '../processes/process-identity.ts'
import { isNodeProgram } from '../state/render-desired.ts'

interface BuildCommand {
  readonly command: readonly string[]
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  readonly logPath: string
  readonly signal: AbortSignal
}

/**
 * Runs one command of a build, and returns how it has failed, or `undefined` if it has succeeded. Its process group ends with it,
 * when `signal` aborts, and when this process is killed.
 */
export async function runBuildCommand({
  command,
  cwd,
  env,
  logPath,
  signal,
}: BuildCommand): Promise<string | undefined> {
  signal.throwIfAborted()
  const [file = '', ...words] = isNodeProgram(command[0] ?? '') ? [process.execPath, ...command] : command
  const log = openSync(logPath, 'w', 0o600)
  const child = spawn(file, words, { cwd, env, detached: true, stdio: ['ignore', log, log] })
  closeSync(log)
  const { pid } = child
  if (pid === undefined) {
    const code = systemCode((await once(child, 'error'))[0])
    return code === 'ENOENT' ? 'was not found' : `could not be started (${code})`
  }
  using _ = runOnKill(['/bin/sh', '-c', `kill -s KILL -- -${pid}`], { env: {} })
  const kill = () => signalGroup(pid, 'SIGKILL')
  signal.addEventListener('abort', kill)
  const [code, exitSignal] = await once(child, 'exit')
  signal.removeEventListener('abort', kill)
  kill()
  signal.throwIfAborted()
  if (code === 0) return undefined
  return code === null ? `was killed by ${exitSignal}` : `exited with code ${code}`
}

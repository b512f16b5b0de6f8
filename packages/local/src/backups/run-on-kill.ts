import { spawn } from 'node:child_process'

/** Runs a command if this process is killed before it has disposed of the result. */
export function runOnKill(
  command: readonly string[],
  options: { readonly env: Readonly<Record<string, string | undefined>>; readonly cwd?: string },
): Disposable {
  // The end of this process closes the pipe without a line.
  const waiting = spawn('/bin/sh', ['-c', 'read -r line || exec "$@"', 'sh', ...command], {
    ...options,
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  waiting.on('error', () => undefined)
  waiting.stdin.on('error', () => undefined)
  return { [Symbol.dispose]: () => void waiting.stdin.end('\n') }
}

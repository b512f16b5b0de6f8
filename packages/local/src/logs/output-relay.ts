import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, existsSync, openSync, readlinkSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { withRoom } from '../files/disk-reserve.ts'
import { ifReadable } from '../files/file-facts.ts'
import {
  groupOf,
  identifyProcess,
  isRunning,
  processIds,
  readProc,
  signalGroup,
} from '../processes/process-identity.ts'
import { runCommandSync } from '../run-command.ts'

/*
 * A write to a full disk ends most programs. So a program writes to a pipe, from which a relay copies to its log what fits.
 *
 * - The program has the pipe open for reading too, so a write never fails for lack of a reader.
 * - The relay is `cat` under a shell, in a session of its own. It outlives the supervisor, and ends with the last writer.
 * - The shell replaces a `cat` that has failed or was killed, and the supervisor replaces the shell.
 */

/** Any other status of `cat` means that it cannot be run. */
const relayScript = `trap '' HUP INT TERM
until cat; do status=$?; [ $status = 1 ] || [ $status -gt 128 ] || exit $status; done`

const pipePrefix = 'windlass-output-'
const toolsEnvironment = { PATH: '/usr/bin:/bin' }
const lookMs = 250

/** Where a program that is about to start writes its output. Dispose of it after the start. */
export interface Output extends Disposable {
  /** Standard output and standard error are opened separately, because a program may make either of them non-blocking. */
  readonly descriptors: readonly [number, number]
  /** Resolves when every writer has ended, and the log has all that they wrote. */
  readonly relayed: Promise<void>
}

/** Starts a relay to a log. On a system that cannot make a pipe, the program writes to the log itself. */
export function openOutput(logPath: string): Output {
  const log = openLog(logPath)
  // A write updates the time of the pipe, which can fail on a full disk. So it is in memory if possible.
  const directories = ['/dev/shm', tmpdir(), dirname(logPath)].filter(existsSync).values()
  const pipe = directories.map(createPipe).find((ends) => ends !== undefined)
  const descriptors = pipe?.writers ?? [log, log]
  const relayed = pipe ? keepRelay(pipe.reader, log) : Promise.resolve()
  return { descriptors, relayed, [Symbol.dispose]: () => closeAll(descriptors) }
}

/** Takes over the relay of a program that another supervisor started, or replaces it; only on Linux. Resolves like `relayed`. */
export async function adoptOutput(pid: number, logPath: string): Promise<void> {
  const link = [1, 2].map((descriptor) => linkOf(pid, descriptor)).find((path) => targetOf(path)?.includes(pipePrefix))
  const pipe = link && targetOf(link)
  const ends = link && ifReadable(() => openEnds(link))
  if (!ends) return
  closeAll(ends.writers)
  const relay = processIds().find((other) => targetOf(linkOf(other, 0)) === pipe)
  const group = relay && groupOf(relay)
  const shell = group && identifyProcess(group)
  while (shell && isRunning(shell)) await delay(lookMs, undefined, { ref: false })
  if (group) signalGroup(group, 'SIGKILL')
  await keepRelay(ends.reader, openLog(logPath))
}

const linkOf = (pid: number, descriptor: number) => `/proc/${pid}/fd/${descriptor}`
const targetOf = (link: string) => readProc(() => readlinkSync(link))

/** Opens a log for appending. If even the reserve has no room for the file, the output is dropped. */
export function openLog(path: string): number {
  return ifReadable(() => withRoom(path, () => openSync(path, 'a', 0o600))) ?? openSync(devNull, 'w')
}

/** Node.js offers only sockets, which a program cannot open as /dev/stdout. The pipe has a name only for a moment. */
function createPipe(directory: string) {
  const path = join(directory, `${pipePrefix}${randomUUID()}`)
  runCommandSync(['mkfifo', '-m', '600', path], { env: toolsEnvironment })
  const ends = ifReadable(() => openEnds(path))
  ifReadable(() => deleteOwnEntry(path))
  return ends
}

/** In this order, no call waits for the other end. */
function openEnds(path: string): { readonly writers: Output['descriptors']; readonly reader: number } {
  return { writers: [openSync(path, 'r+'), openSync(path, 'r+')], reader: openSync(path, 'r') }
}

/** Runs relays until one has read the end of the pipe, and then closes both descriptors. */
async function keepRelay(reader: number, log: number): Promise<void> {
  while (!(await runRelay(reader, log).catch(() => false))) await delay(lookMs, undefined, { ref: false })
  closeAll([reader, log])
}

function closeAll(descriptors: readonly number[]): void {
  for (const descriptor of new Set(descriptors)) closeSync(descriptor)
}

/** Resolves with whether the relay has read the end of the pipe. */
function runRelay(reader: number, log: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const shell = spawn('/bin/sh', ['-c', relayScript, 'windlass-log-relay'], {
      cwd: '/',
      env: toolsEnvironment,
      detached: true,
      stdio: [reader, log, 'ignore'],
    })
    shell.once('error', reject).once('exit', (code) => {
      // Two readers would mix up the lines.
      if (code !== 0 && shell.pid !== undefined) signalGroup(shell.pid, 'SIGKILL')
      resolve(code === 0)
    })
    shell.unref()
  })
}

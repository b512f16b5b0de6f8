import { readdirSync, readFileSync } from 'node:fs'
import { z } from 'zod'
import { runCommandSync } from '../run-command.ts'

/** Identifies a process permanently; its PID alone may be reused. */
export const processIdentitySchema = z.strictObject({
  pid: z.int().min(1),
  /** Start time as the system reports it; only used for comparison. */
  started: z.string(),
})

export type ProcessIdentity = z.infer<typeof processIdentitySchema>

/** Identity of the process that currently has this PID; `undefined` if there is none. */
export function identifyProcess(pid: number): ProcessIdentity | undefined {
  const started = process.platform === 'linux' ? startedOnLinux(pid) : startedByPs(pid)
  return started === undefined ? undefined : { pid, started }
}

/** Whether exactly this process still runs. */
export function isRunning(identity: ProcessIdentity): boolean {
  return identifyProcess(identity.pid)?.started === identity.started
}

/** Sends a signal to exactly this process; false if it has ended. */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): boolean {
  return isRunning(identity) && sendSignal(identity.pid, signal)
}

/** Kills exactly this process and the process group that it leads; false if it has ended. */
export function killGroup(identity: ProcessIdentity): boolean {
  return isRunning(identity) && (sendSignal(-identity.pid, 'SIGKILL') || sendSignal(identity.pid, 'SIGKILL'))
}

/** Sends a signal to a process group; false if it is empty. Signal 0 only asks. */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  return sendSignal(-group, signal)
}

function sendSignal(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal)
  } catch {
    return false
  }
}

let bootId: string | undefined

function thisBoot(): string {
  bootId ??= readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  return bootId
}

/** Whether a process was started since the machine booted, as far as its identity tells. */
export function isOfThisBoot({ started }: ProcessIdentity): boolean {
  return process.platform !== 'linux' || !started.includes('/') || started.startsWith(`${thisBoot()}/`)
}

function startedOnLinux(pid: number): string | undefined {
  const fields = statOf(pid)
  if (fields === undefined || hasEnded(fields)) return undefined
  return `${thisBoot()}/${fields.startTicks}`
}

/**
 * A zombie has ended and only waits for its exit code to be read. But while it has other threads, only its first thread
 * has ended and its sockets are still open.
 */
function hasEnded(fields: { state: string; threads: number }): boolean {
  return fields.state === 'X' || (fields.state === 'Z' && fields.threads <= 1)
}

/** All processes; only on Linux. */
export function processIds(): number[] {
  return process.platform === 'linux' ? readdirSync('/proc').map(Number).filter(Number.isInteger) : []
}

/** Process group of a process; only on Linux. */
export function groupOf(pid: number): number | undefined {
  return statOf(pid)?.group
}

/** Linux reports CPU times in hundredths of a second. */
const tickMs = 10

/** CPU time that a process and its children have used since their start; only on Linux. */
export function cpuTimeMs(pid: number): number | undefined {
  return sumOfTree(pid, (one) => (statOf(one)?.cpuTicks ?? 0) * tickMs)
}

/** Adds up a measure of a process and of all that it has started; `undefined` if it has ended, or not on Linux. */
export function sumOfTree(pid: number, measure: (pid: number) => number): number | undefined {
  return readProc(() => childrenOf(pid).reduce((sum, child) => sum + (sumOfTree(child, measure) ?? 0), measure(pid)))
}

export function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number)
}

/** Counts the characters that processes have written to anything, and the bytes of the file pages that they have changed. */
export interface WriteCounts {
  readonly chars: number
  readonly pageBytes: number
}

/** The sums of these processes and of all that they have started; `undefined` if the system does not count for the first. */
export function writeCounts(pids: readonly number[]): WriteCounts | undefined {
  const all = new Set(pids)
  const sums = { chars: 0, pageBytes: 0 }
  for (const pid of all) {
    const counts = /^wchar: (\d+)$[\s\S]*^write_bytes: (\d+)$/m.exec(
      readProc(() => readFileSync(`/proc/${pid}/io`, 'utf8')) ?? '',
    )
    if (counts === null && pid === pids[0]) return undefined
    sums.chars += Number(counts?.[1] ?? 0)
    sums.pageBytes += Number(counts?.[2] ?? 0)
    for (const child of readProc(() => childrenOf(pid)) ?? []) all.add(child)
  }
  return sums
}

/** Reads from `/proc`; `undefined` if the process has ended or belongs to another user, or if the system has no such file. */
export function readProc<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

function statOf(pid: number) {
  const stat = readProc(() => readFileSync(`/proc/${pid}/stat`, 'utf8'))
  if (stat === undefined) return undefined
  // Field 2 is the name in parentheses, which may itself contain spaces and parentheses; `state` is field 3.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return {
    state: fields[0] ?? '',
    group: Number(fields[2]),
    cpuTicks: Number(fields[11]) + Number(fields[12]),
    threads: Number(fields[17]),
    startTicks: fields[19] ?? '',
  }
}

function startedByPs(pid: number): string | undefined {
  // A fixed time zone and language, so that the text is the same for every command.
  const env = { PATH: '/usr/bin:/bin', TZ: 'UTC', LC_ALL: 'C' }
  const { stdout } = runCommandSync(['ps', '-o', 'stat=,lstart=', '-p', String(pid)], { env })
  const [, state, started] = /^\s*(\S+)\s+(.+?)\s*$/.exec(stdout) ?? []
  return state === undefined || state.startsWith('Z') ? undefined : started
}

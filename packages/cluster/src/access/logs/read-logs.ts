import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { LogLine, LogOptions } from '@windlass/target/target'
import type { IPod } from 'kubernetes-models/v1'
import { linesOf } from '../../api/connection/exchange.ts'
import { readObject } from '../../api/live/collection.ts'
import type { Live } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { listReplicaPods, podsPath, type ReplicaPod, readLog, watchReplicaPods } from '../../pods/component-pods.ts'
import { type ContainerRun, containerRuns, runName } from './container-runs.ts'

/**
 * Reads log lines of a stack's pods: the last lines of every container, pod by pod, or new lines as they arrive if
 * `follow` is set. In a pod with several containers, lines are labelled `pod/container`.
 */
export async function* readLogs(scope: NamespaceScope, options: LogOptions): AsyncGenerator<LogLine> {
  const { follow, sinceMs = 0 } = options
  for await (const line of follow ? followLogs(scope, options) : lastLogs(scope, options))
    if (line.timeMs === undefined || line.timeMs >= sinceMs) yield line
}

/** The API takes whole seconds, so it returns some older lines too. */
function sinceSecondsOf({ sinceMs }: LogOptions): number | undefined {
  return sinceMs === undefined ? undefined : Math.max(1, Math.ceil((Date.now() - sinceMs) / 1_000))
}

async function* lastLogs(scope: NamespaceScope, options: LogOptions): AsyncGenerator<LogLine> {
  const { component, replica, tailLines, previous = false, signal } = options
  const pods = await listReplicaPods(scope, { component, foreign: true, signal })
  for (const { component, ordinal, pod, cronJob } of pods) {
    if (replica !== undefined && ordinal !== replica) continue
    for (const run of containerRuns(pod)) {
      if (tailLines === 0 || (previous && !run.hasPrevious)) continue
      const request = { pod: pod.metadata.name, container: run.container, tailLines, signal }
      const read = async (previous: boolean) => {
        const log = await readLog(scope, {
          ...request,
          previous,
          timestamps: true,
          sinceSeconds: sinceSecondsOf(options),
        })
        return log.split('\n').filter((line) => line !== '')
      }
      const earlier = options.sinceMs !== undefined && run.hasPrevious && !previous ? await read(true) : []
      const latest = await read(previous)
      // While a container waits for its restart, both logs are that of the same run.
      const lines = [...(earlier.at(-1) === latest.at(-1) ? [] : earlier), ...latest].slice(-tailLines)
      for (const { stamp, text } of lines.map(parseStamped))
        yield {
          component,
          cronJob,
          replica: runName(pod, run),
          text,
          timeMs: stamp === '' ? undefined : Date.parse(stamp),
        }
    }
  }
}

/** Maximum number of lines to read ahead of the consumer. */
const capacity = 1_000
/** Pause before requesting a log again after it ended. */
const pauseMs = 500

/** Yields log lines as they arrive until `signal` aborts. Runs that start later are read from their beginning. */
async function* followLogs(scope: NamespaceScope, options: LogOptions): AsyncGenerator<LogLine> {
  options.signal.throwIfAborted()
  const stop = new AbortController()
  const signal = AbortSignal.any([options.signal, stop.signal])
  const { readable, writable } = new TransformStream<LogLine, LogLine>({}, {}, { highWaterMark: capacity })
  const writer = writable.getWriter()
  const failures: unknown[] = []
  const fail = (error: unknown) => {
    failures.push(error)
    // Lines that were read before are still delivered. The stream is closed already after an earlier failure.
    writer.close().catch(mayFail())
  }
  followRuns(scope, { ...options, signal }, { writer, fail }).catch(fail)
  try {
    for await (const line of readable) {
      if (options.signal.aborted) return
      yield line
    }
    if (!options.signal.aborted) throw failures[0]
  } finally {
    stop.abort()
  }
}

/** Where the lines of all runs go. Writes wait while the consumer is behind. */
interface Output {
  readonly writer: WritableStreamDefaultWriter<LogLine>
  readonly fail: (error: unknown) => void
}

/** Follows every run of every container as soon as it appears. Ends only with an error. */
async function followRuns(scope: NamespaceScope, options: LogOptions, { writer, fail }: Output): Promise<void> {
  const { component, replica, tailLines, signal } = options
  const followed = new Set<string>()
  let isFirst = true
  for await (const pods of watchReplicaPods(scope, component, signal)) {
    const wanted = pods.filter(({ ordinal }) => ordinal === (replica ?? ordinal))
    for (const { run, one } of wanted.flatMap((one) => containerRuns(one.pod).map((run) => ({ one, run })))) {
      const key = `${run.uid} ${run.container} ${run.restarts}`
      if (followed.has(key)) continue
      followed.add(key)
      const tail = isFirst ? tailLines : undefined
      followRun({
        tailLines: tail,
        sinceSeconds: sinceSecondsOf(options),
        scope,
        replica: one,
        run,
        writer,
        signal,
      }).catch(fail)
    }
    isFirst = false
  }
}

interface FollowedRun extends Pick<Output, 'writer'> {
  readonly scope: NamespaceScope
  readonly replica: ReplicaPod
  readonly run: ContainerRun
  /** If omitted, the log is read from its beginning. */
  readonly tailLines: number | undefined
  readonly sinceSeconds: number | undefined
  readonly signal: AbortSignal
}

/** Follows one run to its end. After a broken connection it continues after the last line received. */
async function followRun(followed: FollowedRun): Promise<void> {
  const { scope, run, tailLines, sinceSeconds, writer, signal } = followed
  const { component, pod, cronJob } = followed.replica
  const replica = runName(pod, run)
  const recent = new RecentStamps()
  do {
    const { since: sinceTime } = recent
    const repeated = recent.repeated()
    try {
      const start = sinceTime === undefined ? { tailLines, sinceSeconds } : { sinceTime }
      const query = { container: run.container, follow: true, timestamps: true, ...start }
      const path = `${podsPath(scope)}/${pod.metadata.name}/log`
      const chunks = await scope.connection.stream({ method: 'GET', path, query, accept: '*/*', signal })
      for await (const line of linesOf(chunks)) {
        const { stamp, text } = parseStamped(line)
        // A line without a timestamp is a message of the node about a missing log, not program output.
        if (stamp === '' || repeated.has(stamp)) continue
        recent.add(stamp)
        await writer.write({ component, cronJob, replica, text, timeMs: Date.parse(stamp) })
      }
    } catch (error) {
      signal.throwIfAborted()
      if (isCodedError(error, 'CLUSTER_FORBIDDEN') || isCodedError(error, 'CLUSTER_UNAUTHENTICATED')) throw error
    }
    await delay(pauseMs, undefined, { signal })
  } while (await goesOn(followed))
}

/** Whether this run still goes on. Its pod name or its container's log may belong to another run by now. */
async function goesOn({ scope, replica, run, signal }: FollowedRun): Promise<boolean> {
  const path = `${podsPath(scope)}/${replica.pod.metadata.name}`
  try {
    const pod = await readObject<Live<IPod>>({ connection: scope.connection, path, signal })
    if (pod === undefined) return false
    const { uid, container, restarts } = run
    return containerRuns(pod).some(
      (now) => now.uid === uid && now.container === container && now.restarts === restarts && now.state === 'running',
    )
  } catch (error) {
    signal.throwIfAborted()
    // An unreachable API server does not mean that the run has ended.
    if (isCodedError(error, 'CLUSTER_UNREACHABLE') || isCodedError(error, 'CLUSTER_UNAVAILABLE')) return true
    throw error
  }
}

/** A log line with the time at which the container runtime read it: `2026-01-31T14:00:00.123456789+02:00 text`. */
interface StampedLine {
  /** In UTC, comparable as text: `2026-01-31T12:00:00.123456789Z`. Empty if the line has no timestamp. */
  readonly stamp: string
  readonly text: string
}

export function parseStamped(line: string): StampedLine {
  const [, local, fraction = '', zone, text = line] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d) (.*)$/s.exec(line) ?? []
  if (local === undefined) return { stamp: '', text }
  // Container runtimes use the time zone of their node.
  const seconds = new Date(`${local}${zone}`).toISOString().slice(0, local.length)
  return { stamp: `${seconds}.${fraction.padEnd(9, '0')}Z`, text }
}

/** stdout and stderr of a container are out of order by less than this; a larger step is a clock that was set back. */
const lateMs = 1_000

/** Timestamps of the last second of a log. The log API resumes at whole seconds, so the server repeats these lines. */
export class RecentStamps {
  #second = ''
  #stamps = new Set<string>()

  /** Time from which to resume the log; `undefined` before the first line. */
  get since(): string | undefined {
    return this.#second === '' ? undefined : `${this.#second}Z`
  }

  add(stamp: string): void {
    const second = stamp.slice(0, '2026-01-31T12:00:00'.length)
    if (second !== this.#second) {
      const behindMs = Date.parse(`${this.#second}Z`) - Date.parse(`${second}Z`)
      // A late line is older than the time from which the log resumes.
      if (behindMs > 0 && behindMs <= lateMs) return
      this.#stamps = new Set()
      this.#second = second
    }
    this.#stamps.add(stamp)
  }

  /** Timestamps of the lines that a new connection repeats. Compare each one: stdout and stderr arrive out of order. */
  repeated(): ReadonlySet<string> {
    return new Set(this.#stamps)
  }
}

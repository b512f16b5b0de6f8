import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Clock } from '@windlass/facts/clock'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'
import type { Deadlines } from '@windlass/target/deadlines'
import type { ObservedReplica } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { CommandWords } from '../findings/advice.ts'
import type { Watch } from '../watch/watch.ts'

/** Every task of the watcher gets this context. */
export interface Watching extends WatchedPlace {
  readonly config: WatcherConfig
  /** The watch has the last snapshot, and takes events, messages and troubles. */
  readonly watch: Watch
  readonly words: CommandWords
  readonly clock: Clock
  readonly logger: { info(line: string): void; warn(fields: object, line: string): void }
  /** Persists the state of `watch`, which also happens after every poll. Never rejects. */
  readonly save: () => Promise<void>
}

/** A periodic task of the watcher. Different tasks run concurrently, but runs of the same task never overlap. */
export interface WatcherTask {
  readonly name: string
  /** Time from the start of one run to the start of the next, unless it takes longer. */
  readonly everyMs: number
  /** If it throws, the error is logged, and it runs again at its next time. `signal` aborts when the watcher stops. */
  run(signal: AbortSignal): Promise<void>
}

/** Runs a task at once, and then at its interval until `stop` aborts. */
export async function repeat(
  task: WatcherTask,
  { clock, logger }: Pick<Watching, 'clock' | 'logger'>,
  stop: AbortSignal,
): Promise<void> {
  let lastProblem: string | undefined
  while (!stop.aborted) {
    const startedMs = performance.now()
    // An AbortSignal retains every signal derived from it, so use a new one for each run.
    const run = new AbortController()
    const abort = () => run.abort(stop.reason)
    stop.addEventListener('abort', abort)
    try {
      await task.run(run.signal)
      lastProblem = undefined
    } catch (error) {
      const { message } = describeError(error)
      if (!stop.aborted && message !== lastProblem) logger.warn({ err: error, task: task.name }, 'a duty failed')
      lastProblem = message
    }
    stop.removeEventListener('abort', abort)
    const ms = Math.max(task.everyMs / 10, startedMs + task.everyMs - performance.now())
    await clock.sleep({ ms, signal: stop }).catch(mayFail())
  }
}

/** The release that a watcher is part of. */
export interface WatchedPlace {
  readonly target: Target & AsyncDisposable
  readonly deadlines: Partial<Deadlines>
  /**
   * When the last backup of a component succeeded, or its backups were scheduled if none has; `undefined` if none is
   * scheduled here. Omitted by targets that keep no backups.
   */
  readonly backedUpAtMs?: ((component: string, signal: AbortSignal) => Promise<number | undefined>) | undefined
  /** Takes a chain node out of rotation, or puts it back. */
  readonly withdraw: (chain: string, node: ObservedReplica, isWithdrawn: boolean, signal: AbortSignal) => Promise<void>
  /** Returns the workload with its volumes resized. Omitted by targets whose volumes have no size. */
  readonly withVolumeSize?: ((resource: Resource, bytes: number) => Resource) | undefined
}

/** Returns the name under which a watcher holds the lock. */
export function lockHolderOf({ name }: Watching['config']): string {
  return `the watcher ${name}`
}

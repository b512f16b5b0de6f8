import { mayFail } from '@windlass/errors/may-fail'
import type { LeaseLock } from '@windlass/target/target'
import { listReleaseRecords } from '../records/history.ts'
import { releaseNumber } from '../records/release.ts'
import { readStandingChange } from '../records/standing-change.ts'
import { isWatcher, withLock } from '../records/with-lock.ts'
import { type Command, commandOf, commandText } from '../store/command.ts'
import { writeOpenChange } from '../store/open-change.ts'
import type { ChangeContext, Hold } from './change-context.ts'
import { removeTestPods } from './remove-test-pods.ts'

/** Describes how a change is locked and recorded while it is in progress. */
export interface ChangeHeading {
  /** The change in words: `restart node-1`. */
  readonly what: string
  /** The command that repeats the change. Omitted if its arguments may be secret. */
  readonly command?: Command | undefined
  /** A separate lock, for a change that does not touch the running release. Such a change is not recorded as open. */
  readonly lock?: LeaseLock | undefined
  /** Whether the change stays open until it calls `close`. */
  readonly isIndivisible?: boolean | undefined
  /** Whether it deploys a stack file or a changed setting, which may take builds and several releases. */
  readonly isDeploy?: boolean | undefined
  /** Whether this change replaces the record of an unfinished indivisible change. By default, that record is kept. */
  readonly supersedes?: boolean | undefined
  /** Whether to wait for the lock of another command. */
  readonly queues?: boolean | undefined
}

/**
 * Runs `task` while holding the locks of all targets, and records the change in each of them. The record remains if the
 * command is killed. Throws `ROLLOUT_LOCKED`.
 */
export function holdLocks<Result>(
  changeContexts: readonly ChangeContext[],
  heading: ChangeHeading,
  task: (hold: Hold) => Promise<Result>,
): Promise<Result> {
  const lockNext = (held: readonly AbortSignal[]): Promise<Result> => {
    const changeContext = changeContexts[held.length]
    if (changeContext === undefined)
      return whileRecorded({ changeContexts, heading, lost: AbortSignal.any([...held]) }, task)
    const { lock, queues } = heading
    return withLock({ ...changeContext, lock, queues, task: (lost) => lockNext([...held, lost]) })
  }
  return changeContexts[0]?.hold ? task(changeContexts[0].hold) : lockNext([])
}

interface Locked {
  readonly changeContexts: readonly ChangeContext[]
  readonly heading: ChangeHeading
  readonly lost: AbortSignal
}

async function whileRecorded<Result>(locked: Locked, task: (hold: Hold) => Promise<Result>): Promise<Result> {
  const { changeContexts, heading, lost } = locked
  const { what, command, isDeploy, isIndivisible = false } = heading
  const [places] = await Promise.all([placesOfRecord(locked), removeLeftTestPods(locked)])
  const continued = places.find(
    ({ earlier }) => earlier?.what === what && earlier.command?.arguments.join() === command?.arguments.join(),
  )?.earlier
  const startedAtMs = continued?.startedAtMs ?? Math.max(...changeContexts.map(({ clock }) => clock.nowMs()))
  let isOpen = false

  async function open(): Promise<void> {
    if (isOpen) return
    isOpen = true
    for (const { stored, by } of places) {
      const names = await listReleaseRecords({ records: stored.records, signal: lost })
      const afterRelease = Math.max(0, ...names.map(releaseNumber))
      const record = { version: 1, what, command, by, startedAtMs, afterRelease, isIndivisible, isDeploy } as const
      const written = writeOpenChange(stored, record)
      // A change with a single plan also appears in the history, so it may proceed if a full disk or quota fails this
      // write.
      await (isIndivisible ? written : written.catch(mayFail({ signal: lost })))
    }
  }

  async function close(): Promise<void> {
    for (const { stored, earlier } of places) if (isOpen || earlier) await writeOpenChange(stored, undefined)
  }

  let hasEnded = false
  try {
    const result = await task({ lost, startedAtMs, open, close })
    hasEnded = true
    return result
  } finally {
    // If the change was refused, keep any earlier change's record. A failure to delete must not hide the result.
    if (!isIndivisible && (isOpen || hasEnded) && !lost.aborted) await close().catch(mayFail())
  }
}

/** Deletes the test pods of a killed command. They end by themselves, so an error does not stop the change. */
async function removeLeftTestPods({ changeContexts, heading, lost }: Locked): Promise<void> {
  // A separate lock does not exclude a deploy.
  if (heading.lock) return
  await Promise.allSettled(changeContexts.map((context) => removeTestPods({ ...context, signal: lost })))
}

/**
 * Lists the targets in which to record the change. The watcher records nothing: it resumes its own changes, and must
 * not overwrite the record of a user's change.
 */
async function placesOfRecord({ changeContexts, heading, lost: signal }: Locked) {
  const recording = heading.lock ? [] : changeContexts.filter((changeContext) => !isWatcher(changeContext))
  const places = recording.map(async ({ target: { records }, holder: by }) => {
    const stored = { records, signal }
    return { stored, by, earlier: await readStandingChange(stored) }
  })
  return (await Promise.all(places)).filter(({ earlier }) => heading.supersedes || !earlier?.isIndivisible)
}

/** Returns the heading of a change that its command describes completely. */
export function headingOf(...words: Parameters<typeof commandOf>): {
  readonly what: string
  readonly command: Command
} {
  const command = commandOf(...words)
  return { what: commandText(command), command }
}

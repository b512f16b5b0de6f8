import { mayFail } from '@windlass/errors/may-fail'
import { firstLine } from '@windlass/interfaces/log-text'
import { checkSummary } from '@windlass/stack/check-summary'
import type { RecordStore } from '@windlass/target/record-store'
import { hasKindName } from '@windlass/target/resource-id'
import type { Action } from '../records/action-history.ts'
import { readUsableReleases, writeRelease } from '../records/history.ts'
import { type Release, recordName, recordPrefixes, watcherIn } from '../records/release.ts'
import { plainVerdict } from '../records/verdicts.ts'
import { checksIn } from '../routes/test-request.ts'
import { isConfined } from './troubles.ts'

/** The records that commands and a watcher exchange where the watcher must not read the history. */
export interface SharedStores {
  /** Written by commands. */
  readonly summary: RecordStore
  /** Written by the watcher. */
  readonly repairs: RecordStore
}

/** The only records that commands take from a watcher. Nothing is ever applied from them. */
const ofWatcher = /^action-(record|journal)-/
/** Records that are copied to the summary besides the releases. */
const copied = /^(action-record-|baseline$|stops$|open-change$|traffic-step$)/

/**
 * Wraps the record store for commands. Once a release with a watcher has been read or written, writes are mirrored to the summary.
 * Reads include the watcher's actions.
 */
export function summarizedRecords(
  records: RecordStore,
  { summary, repairs }: { readonly summary: RecordStore; readonly repairs: RecordStore & Creatable },
): RecordStore & { readonly publish: (signal: AbortSignal) => Promise<void> } {
  let isWatched = false
  const notice = (name: string, value: unknown) => {
    isWatched ||=
      name.startsWith(recordPrefixes.release) &&
      watcherIn((value as Partial<Release> | null | undefined)?.description) !== undefined
  }
  const publish = async (signal: AbortSignal) => {
    if (!isWatched) return
    const { releases } = await readUsableReleases({ records, signal })
    const recent = new Set(releases.map(({ number }) => recordName('release', number)))
    await repairs.create(signal)
    for (const release of releases) await writeRelease({ records: summary, signal, release: summaryOf(release) })
    for (const name of await summary.list({ prefix: recordPrefixes.release, signal }))
      if (!recent.has(name)) await summary.remove({ name, signal })
    // The watcher numbers its actions after the newest one.
    for (const name of (await records.list({ prefix: 'action-record-', signal })).slice(-1))
      await copy(name, await records.read({ name, signal }).catch(mayFail({ fallback: null })), signal)
  }
  const copy = (name: string, value: unknown, signal: AbortSignal) => {
    const plain = name.startsWith('action-') ? summaryOfAction((value ?? {}) as Action) : value
    return summary.write({ name, value: plain, signal })
  }
  return {
    publish,
    async list(request) {
      const names = await records.list(request)
      if (!request.prefix.startsWith('action-')) return names
      return union(
        names,
        (await repairs.list(request)).filter((name) => ofWatcher.test(name)),
      )
    },
    async read(request) {
      const value = await records.read(request)
      notice(request.name, value)
      return value === undefined && ofWatcher.test(request.name) ? repairs.read(request) : value
    },
    async write(request) {
      const { name, value, signal } = request
      await records.write(request)
      notice(name, value)
      if (name.startsWith(recordPrefixes.release)) await publish(signal)
      else if (isWatched && copied.test(name)) await copy(name, value, signal)
    },
    async remove(request) {
      await records.remove(request)
      if (ofWatcher.test(request.name)) await Promise.all([summary.remove(request), repairs.remove(request)])
      else if (isWatched && request.name === 'open-change') await summary.remove(request)
    },
  }
}

interface Creatable {
  create(signal: AbortSignal): Promise<void>
}

/** Returns the watcher's record store, which reads from the summary and writes only the watcher's own actions. */
export function watcherRecords({ summary, repairs }: SharedStores): RecordStore {
  return {
    async list(request) {
      const own = request.prefix.startsWith('action-') ? await repairs.list(request) : []
      return union(await summary.list(request), own)
    },
    async read(request) {
      return (ofWatcher.test(request.name) ? await repairs.read(request) : undefined) ?? summary.read(request)
    },
    // Other records are dropped, because evidence would be too large for the watcher's store.
    write: async (request) => (ofWatcher.test(request.name) ? repairs.write(request) : undefined),
    remove: (request) => repairs.remove(request),
  }
}

function union(some: readonly string[], others: readonly string[]): readonly string[] {
  return [...new Set([...some, ...others])].toSorted()
}

/** Objects that a watcher cannot read, so that it needs nothing but their ids. */
const isUnread = (id: string) => hasKindName(id, 'Secret', 'CustomResourceDefinition')

/** A release without its plan, its evidence and the content of its Secrets. Of its description, only the checks remain. */
function summaryOf(release: Release): Release {
  const { number, status, intent, environment, by, createdAtMs, finishedAtMs, rendered, paragraph, rollback } = release
  const checkedWorkloads = checksIn(release.description)
  const resources = rendered.resources.map((one) => (isUnread(one.id) ? { ...one, body: null } : one))
  return {
    number,
    status,
    intent,
    environment,
    by,
    createdAtMs,
    finishedAtMs,
    description:
      release.description && checkedWorkloads.length > 0
        ? checkSummary(release.description, checkedWorkloads)
        : undefined,
    rendered: { ...rendered, resources },
    operations: [],
    paragraph: paragraph && firstLine(paragraph),
    verdict: plainVerdict(status, release.verdict?.unverified),
    failedChecks: release.failedChecks,
    rollback: rollback && { ...rollback, operations: [] },
  }
}

function summaryOfAction({ failure: _, paragraph: __, verdict: ___, ...action }: Action): Action {
  return isConfined(action) ? action : { ...action, operations: [] }
}

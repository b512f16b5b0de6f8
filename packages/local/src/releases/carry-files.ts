import { dirname, join } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { isSource } from '../code/file-kinds.ts'
import { keepingPlace } from '../code/kept-files.ts'
import { syncDirectory } from '../files/atomic-file.ts'
import { ifReadable, upFrom } from '../files/file-facts.ts'
import { type Home, setNameOf } from '../files/home.ts'
import { readBuiltRelease, releasePath } from '../state/release-directories.ts'
import { readStartRules } from '../state/start-rules.ts'
import { carryDatabase } from './carry-database.ts'
import { authorOf, carryEntry, carryRemoval, isRemovedBy } from './carry-entry.ts'
import type { Exchange, Party } from './exchange.ts'
import { forgetHolder, type Holder, readHolders, recordHolder } from './file-holders.ts'
import { readBuiltFiles } from './inventory.ts'
import { ReleasePaths } from './release-paths.ts'
import { databaseLinkStamp, databaseStamp, journalSuffixes, readWrittenEntries } from './written-entries.ts'

/*
 * Carries what a program has written in its release directory to the releases that run beside it or after it. Only the supervisor does
 * this, and without waiting, so no process starts or is forgotten meanwhile. An interrupted exchange is completed by the next.
 */

interface SetState {
  readonly home: Home
  readonly id: string
  /** The names of the replicas that have a process. */
  readonly running: ReadonlySet<string>
}

/** Gives the release in which a replica is about to start all that its component has written. */
export function carryFilesTo(set: SetState, { replica, content }: { replica: string; content: string }): void {
  const { home, id } = set
  const release = readBuiltRelease(releasePath(home, id, content))
  if (release === undefined) return
  const holders = presentHolders(set)
  if (readStartRules(home)[id]?.leavesFiles) return
  const known = holders.find((one) => one.release.path === release.path)
  const others = holders.filter((one) => one !== known)
  const own: Holder = {
    release,
    phase: others.length === 0 ? 'holding' : (known?.phase ?? 'joining'),
    replicas: [...new Set([...(known?.replicas ?? []), replica])],
    stamps: others.length === 0 ? {} : (known?.stamps ?? {}),
    hasFiles: holders.some(({ hasFiles }) => hasFiles),
  }
  const all = [...others.map((one) => ({ ...one, replicas: one.replicas.filter((name) => name !== replica) })), own]
  for (const holder of all) recordHolder(holder.release.path, holder)
  if (others.length > 0) exchangeAmong(set, all, own)
}

/** Passes on what has changed among the releases of a set. Returns whether several of them run, so that this must be repeated. */
export function exchangeFiles(set: SetState): boolean {
  const holders = presentHolders(set)
  const running = holders.filter((holder) => isRunning(holder, set))
  if (holders.length > 1 && running.length > 0) exchangeAmong(set, holders, undefined)
  return running.length > 1
}

function isRunning({ replicas }: Holder, { running }: SetState): boolean {
  return replicas.some((name) => running.has(name))
}

function presentHolders({ home, id }: SetState): readonly Holder[] {
  for (const holder of readHolders(home, id).filter(({ phase }) => phase === 'retiring')) retire(holder)
  const holders = readHolders(home, id)
  if (holders.length === 0 || !readStartRules(home)[id]?.leavesFiles) return holders
  for (const { release } of holders) forgetHolder(release.path)
  return []
}

function exchangeAmong(set: SetState, holders: readonly Holder[], starting: Holder | undefined): void {
  const isActive = (holder: Holder) => holder === starting || isRunning(holder, set)
  const [newest] = holders.filter(isActive).toSorted((a, b) => b.release.builtAtMs - a.release.builtAtMs)
  if (newest === undefined) return
  const parties = holders.map((holder): Party => {
    const written = readWrittenEntries(holder.release, newest.release.sources.rule)
    const onlyLends = !isActive(holder) && holder.phase === 'joining' && lentDatabases(holder).length > 0
    const entries = onlyLends ? new Map([...written].filter(([, { kind }]) => kind === 'database')) : written
    const built = readBuiltFiles(holder.release)
    return {
      ...holder,
      // Without an inventory no entry is found, but none was deleted.
      stamps: built ? holder.stamps : {},
      isActive: isActive(holder),
      isRunning: isRunning(holder, set),
      paths: new ReleasePaths(holder.release),
      built,
      entries,
      nextStamps: new Map([...entries].map(([name, { stamp }]) => [name, stamp])),
      unpassed: new Set(),
    }
  })
  const keptPlace = keepingPlace(set.home, setNameOf(set.id))
  const exchange: Exchange = { parties, keptPlace, changedDirectories: new Set() }
  const stamps = parties.flatMap((party) => [...Object.entries(party.stamps), ...party.nextStamps])
  const databases = new Set(
    stamps.flatMap(([name, stamp]) => (stamp === databaseStamp || stamp === databaseLinkStamp ? name : [])),
  )
  const isOfDatabase = (name: string) =>
    databases.size > 0 &&
    (upFrom(name).some((above) => databases.has(above)) ||
      journalSuffixes.some((suffix) => name.endsWith(suffix) && databases.has(name.slice(0, -suffix.length))))
  const names = new Set(stamps.map(([name]) => name))
  carryEntries(exchange, [...names].filter((name) => !isOfDatabase(name)).toSorted())
  // A file that is left of a database is not passed on, so it must not be deleted either.
  for (const { entries, unpassed } of parties)
    for (const [name, { kind }] of entries) if (kind !== 'link' && isOfDatabase(name)) unpassed.add(name)
  for (const name of databases) carryDatabase(exchange, name)

  for (const directory of exchange.changedDirectories) ifReadable(() => syncDirectory(directory))
  for (const party of parties.filter(({ isActive }) => isActive)) recordParty(party, 'holding')
  for (const party of parties.filter(({ isActive }) => !isActive)) empty(party)
}

/** These errors say that a program has changed the path meanwhile, or that something of another kind is in the way. */
const obstacles = ['ENOENT', 'ENOTDIR', 'EISDIR', 'EEXIST', 'ENOTEMPTY', 'ELOOP', 'EACCES']

/** Removes before it adds, and a directory after its content. `names` are sorted. */
function carryEntries(exchange: Exchange, names: readonly string[]): void {
  const authored = names.flatMap((name) => {
    const author = authorOf(exchange, name)
    return author ? { name, author, isRemoved: isRemovedBy(author, name) } : []
  })
  const removed = authored.filter(({ isRemoved }) => isRemoved).toReversed()
  for (const { name, author, isRemoved } of [...removed, ...authored.filter((one) => !one.isRemoved)]) {
    try {
      if (isRemoved) carryRemoval(exchange, name, author)
      else carryEntry(exchange, name, author)
    } catch (error) {
      if (!obstacles.includes(systemCode(error) ?? '')) throw error
      author.unpassed.add(name)
    }
  }
}

function recordParty({ release, replicas, nextStamps, hasFiles }: Party, phase: Holder['phase']): Holder {
  const holder = { release, phase, replicas, stamps: Object.fromEntries(nextStamps), hasFiles }
  recordHolder(release.path, holder)
  return holder
}

/** Empties a release that has ended, so that it cannot bring back what its successors delete. */
function empty(party: Party): void {
  for (const [name, stamp] of party.nextStamps) {
    const isOwn = (party.built?.has(name) && isSource(name)) || party.paths.outside(name) !== undefined
    if (stamp !== databaseStamp && (isOwn || party.unpassed.has(name))) party.nextStamps.delete(name)
  }
  retire(recordParty(party, 'retiring'))
}

function lentDatabases({ stamps }: Holder): readonly (readonly [string, string])[] {
  return Object.entries(stamps).filter(([, stamp]) => stamp === databaseStamp)
}

/** A release that still has a database stays on record, but must receive all other files again. */
function retire(holder: Holder): void {
  const { release, stamps } = holder
  const passed = Object.keys(stamps).filter((name) => stamps[name] !== databaseStamp)
  const paths = passed.map((name) => join(release.directory, name))
  for (const path of paths.toSorted().toReversed()) ifReadable(() => deleteOwnEntry(path))
  for (const directory of new Set(paths.map(dirname))) ifReadable(() => syncDirectory(directory))
  const lent = lentDatabases(holder)
  if (lent.length === 0) forgetHolder(release.path)
  else recordHolder(release.path, { phase: 'joining', replicas: [], stamps: Object.fromEntries(lent) })
}

import { lstatSync, mkdirSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { isSource } from '../code/file-kinds.ts'
import { keepFile } from '../code/kept-files.ts'
import { fileAt, ifReadable } from '../files/file-facts.ts'
import { type Exchange, haveSameBuiltFile, type Party } from './exchange.ts'
import { hasSameContent, placeFile, placeLink } from './place-files.ts'
import { identityIn, stampOfFile, unsharedSuffix } from './written-entries.ts'

/* Makes the active releases agree on one file, link or directory, as if all their processes had worked in one folder. */

const pathIn = ({ release }: Party, name: string) => join(release.directory, name)
const stampBefore = ({ stamps }: Party, name: string) => (Object.hasOwn(stamps, name) ? stamps[name] : undefined)
const stampNow = ({ entries }: Party, name: string) => entries.get(name)?.stamp
const isPresent = ({ entries }: Party, name: string) => (entries.get(name)?.kind ?? 'deleted') !== 'deleted'
const hasChanged = (party: Party, name: string) => stampNow(party, name) !== stampBefore(party, name)

/** Returns the release that has the present state of a name. */
export function authorOf({ parties }: Exchange, name: string): Party | undefined {
  const holding = parties.filter(({ phase }) => phase === 'holding')
  // A name that has become shared has left the release without being deleted.
  const changed = holding.filter((party) => hasChanged(party, name) && !party.paths.outside(name))
  // A write through a hard link shows in every release. It came before the deletion or replacement of that file.
  const isSuperseded = (party: Party) => {
    const identity = identityIn(stampNow(party, name))
    return changed.some(
      (other) => identityIn(stampBefore(other, name)) === identity && identityIn(stampNow(other, name)) !== identity,
    )
  }
  const newest = (candidates: readonly Party[]) => {
    const timeOf = ({ entries }: Party) => {
      const entry = entries.get(name)
      return entry?.kind === 'file' ? entry.mtimeMs : 0
    }
    return candidates.filter((party) => isPresent(party, name)).toSorted((a, b) => timeOf(b) - timeOf(a))[0]
  }
  return (
    newest(changed.filter((party) => !isSuperseded(party))) ??
    changed.find((party) => !isPresent(party, name) && stampBefore(party, name) !== undefined) ??
    newest(holding) ??
    holding.find(({ entries }) => entries.has(name)) ??
    newest(parties)
  )
}

/** Whether the author of a name has no file under it. */
export function isRemovedBy(author: Party, name: string): boolean {
  return !isPresent(author, name)
}

/** Removes from the other releases what `author` has deleted or reset. */
export function carryRemoval(exchange: Exchange, name: string, author: Party): void {
  const isReset = author.built?.has(name) === true && !author.entries.has(name)
  // After an interruption, a release that has ended but not retired would bring the file back.
  const affected = exchange.parties.filter((one) => one !== author && (one.isActive || isPresent(one, name)))
  for (const party of affected) {
    if (party.paths.outside(name) || isBuiltCode(party, name) || !isAsRead(party, name)) continue
    const path = pathIn(party, name)
    if (party.phase === 'joining' && party.entries.get(name)?.kind === 'file') keepFile(path, exchange.keptPlace, name)
    if (isReset) {
      if (party.entries.has(name)) giveFile(name, { author, party })
      continue
    }
    const isNews = party.phase === 'joining' || hasChanged(author, name)
    if (!isPresent(party, name) && !(isNews && haveSameBuiltFile(name, author, party))) continue
    deleteOwnEntry(path)
    if (party.entries.get(name)?.kind === 'link') party.paths.forget()
    if (party.built?.has(name)) party.nextStamps.set(name, 'deleted')
    else party.nextStamps.delete(name)
  }
}

/** Gives the active releases the file, link or directory that `author` has. */
export function carryEntry(exchange: Exchange, name: string, author: Party): void {
  for (const party of exchange.parties) {
    if (party === author || stampNow(party, name) === stampNow(author, name)) continue
    // Two releases have each created this file, so neither version is based on the other.
    const isUnrelated = party.phase === 'joining' || stampBefore(party, name) === undefined
    if (isUnrelated && party.entries.get(name)?.kind === 'file')
      keepIfOther(exchange, { name, path: pathIn(party, name), winner: pathIn(author, name) })
    if (party.isActive) carryTo(exchange, name, { author, party })
  }
}

interface Route {
  readonly author: Party
  readonly party: Party
}

function carryTo(exchange: Exchange, name: string, { author, party }: Route): void {
  const [entry, own] = [author.entries.get(name), party.entries.get(name)]
  const destination = pathIn(party, name)
  const isNews = party.phase === 'joining' || hasChanged(author, name)
  const outside = party.paths.outside(name)
  if (outside !== undefined) {
    if (entry?.kind === 'file' && isNews) share(exchange, name, { author, outside })
    return
  }
  // A copy on another file system has a stamp of its own.
  if (!isNews && isPresent(party, name)) return
  if (!party.paths.includes(name) || keepsCode(name, { author, party })) {
    author.unpassed.add(name)
    return
  }
  const present = lstatSync(destination, { throwIfNoEntry: false })
  if (entry?.kind === 'file') {
    if (present && !isAsRead(party, name)) return
    if (present && own === undefined && hasSameContent(pathIn(author, name), destination)) return
    if (own?.kind === 'directory') deleteOwnEntry(destination)
    giveFile(name, { author, party })
  } else if (entry?.kind === 'link') {
    if (present && returnsToShared(name, { author, party })) renameSync(destination, destination + unsharedSuffix)
    else if (own?.kind === 'directory') deleteOwnEntry(destination)
    else if (present && own === undefined) return
    placeLink(entry.target, destination)
    party.nextStamps.set(name, entry.stamp)
  } else if (entry && !present?.isDirectory()) {
    if (isPresent(party, name)) deleteOwnEntry(destination)
    mkdirSync(destination, { recursive: true, mode: lstatSync(pathIn(author, name)).mode })
    party.nextStamps.set(name, entry.stamp)
  }
  if (entry?.kind === 'link' || own?.kind === 'link') party.paths.forget()
  exchange.changedDirectories.add(dirname(destination))
}

function giveFile(name: string, { author, party }: Route): void {
  placeFile(pathIn(author, name), pathIn(party, name))
  const stats = lstatSync(pathIn(party, name))
  const [stamp, original] = [stampOfFile(stats), stampNow(author, name)]
  if (party.built?.isUnchanged(name, stats)) party.nextStamps.delete(name)
  // A hard link takes the stamp that its author had, so that a write since then still counts as a change.
  else party.nextStamps.set(name, original && identityIn(stamp) === identityIn(original) ? original : stamp)
}

/** Whether a rollback starts a release that has its own files at a path that was shared later. */
function returnsToShared(name: string, { author, party }: Route): boolean {
  const isEarlier = party.release.builtAtMs < author.release.builtAtMs
  const isShared = author.paths.outside(name) !== undefined
  return isEarlier && isShared && !party.isRunning && party.entries.get(name)?.kind !== 'link'
}

/** Brings a file to a shared path. */
function share(exchange: Exchange, name: string, { author, outside }: { author: Party; outside: string }): void {
  const file = pathIn(author, name)
  const present = fileAt(outside)
  if (present && hasSameContent(file, outside)) return
  if (present && present.mtimeMs > lstatSync(file).mtimeMs) {
    author.unpassed.add(name)
    return
  }
  // A program that saves a shared file by renaming replaces the link, after it has read the file.
  const hasRead = author.release.sources.rule.shared.includes(name)
  if (present && !hasRead) keepIfOther(exchange, { name, path: outside, winner: file })
  placeFile(file, outside)
  exchange.changedDirectories.add(dirname(outside))
}

function keepIfOther(
  { keptPlace }: Exchange,
  { name, path, winner }: Record<'name' | 'path' | 'winner', string>,
): void {
  if (fileAt(path) && !(fileAt(winner) && hasSameContent(path, winner))) keepFile(path, keptPlace, name)
}

function isBuiltCode({ built }: Party, name: string): boolean {
  return built?.has(name) === true && isSource(name)
}

/** A change to source code reaches only a later build of the same file, so that a rollback always finds its own code. */
function keepsCode(name: string, { author, party }: Route): boolean {
  const isLater = party.release.builtAtMs > author.release.builtAtMs
  return isBuiltCode(party, name) && !(isLater && haveSameBuiltFile(name, author, party))
}

/** Whether a running program has left a file alone since the exchange began. The next exchange sees what it has done. */
function isAsRead(party: Party, name: string): boolean {
  const stats = party.isRunning ? ifReadable(() => lstatSync(pathIn(party, name))) : undefined
  if (!stats?.isFile()) return true
  return stampNow(party, name) === stampOfFile(stats) || party.built?.isUnchanged(name, stats) === true
}

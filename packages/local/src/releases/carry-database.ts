import { cpSync, lstatSync, mkdirSync, readlinkSync, renameSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { deleteOwn, deleteOwnEntry } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { ifReadable } from '../files/file-facts.ts'
import type { Exchange, Party } from './exchange.ts'
import { recordHolder } from './file-holders.ts'
import { partialName, placeFile, placeLink } from './place-files.ts'
import { databaseLinkStamp, databaseStamp, journalSuffixes } from './written-entries.ts'

/*
 * A database is only right under one path, because its journal and its locks are beside it. So it moves as a whole, and only while no
 * process of its component runs. Until then, other releases get a symbolic link, which SQLite resolves before it opens its journal.
 */

const statsAt = (path: string) => ifReadable(() => lstatSync(path))

const pathIn = ({ release }: Party, name: string) => join(release.directory, name)
const hadLink = ({ stamps }: Party, name: string) => stamps[name] === databaseLinkStamp
const hasDeleted = (party: Party, name: string) => hadLink(party, name) && statsAt(pathIn(party, name)) === undefined

function changeTimeOf({ entries }: Party, name: string): number {
  const entry = entries.get(name)
  return entry?.kind === 'database' ? entry.mtimeMs : 0
}

/** Lets the active releases see the database of this name, which is a file or a directory. */
export function carryDatabase(exchange: Exchange, name: string): void {
  const { parties } = exchange
  const isJoining = ({ phase }: Party) => Number(phase === 'joining')
  const [owner, ...rivals] = parties
    .filter(({ entries }) => entries.get(name)?.kind === 'database')
    .toSorted((a, b) => isJoining(a) - isJoining(b) || changeTimeOf(b, name) - changeTimeOf(a, name))
  for (const rival of rivals.filter(({ isRunning }) => !isRunning)) setAside(exchange, name, rival)
  const isDeleted = parties.some((party) => hasDeleted(party, name))
  if (owner === undefined || (isDeleted && !owner.isRunning)) {
    if (owner) setAside(exchange, name, owner)
    // A program would create its next database through the link.
    for (const party of parties.filter((one) => hadLink(one, name) && one.entries.get(name)?.kind === 'link')) {
      deleteOwnEntry(pathIn(party, name))
      party.nextStamps.delete(name)
    }
    return
  }
  const isQuiet = parties.every(({ isRunning }) => !isRunning)
  for (const party of parties.filter((one) => one.isActive && one !== owner)) {
    if (!party.paths.includes(name)) continue
    if (isQuiet) handOver(exchange, name, { owner, party })
    else if (party.paths.outside(name) === undefined) lend(exchange, name, { owner, party })
  }
}

interface Route {
  readonly owner: Party
  readonly party: Party
}

function handOver(exchange: Exchange, name: string, { owner, party }: Route): void {
  const outside = party.paths.outside(name)
  const shared = outside === undefined ? undefined : statsAt(outside)
  if (shared && shared.mtimeMs > changeTimeOf(owner, name)) {
    setAside(exchange, name, owner)
    return
  }
  if (outside && shared) moveDatabase(outside, keptPathOf(exchange, name, 'shared'))
  // After an interruption, the missing link must not look as if the program had deleted it.
  const { [name]: _, ...stamps } = party.stamps
  recordHolder(party.release.path, { ...party, stamps })
  const destination = outside ?? pathIn(party, name)
  deleteDatabase(destination)
  moveDatabase(pathIn(owner, name), destination)
  exchange.changedDirectories.add(dirname(destination))
  owner.nextStamps.delete(name)
  if (outside === undefined) party.nextStamps.set(name, databaseStamp)
}

function lend(exchange: Exchange, name: string, { owner, party }: Route): void {
  const [target, destination] = [pathIn(owner, name), pathIn(party, name)]
  if (ifReadable(() => readlinkSync(destination)) !== target && !hasDeleted(party, name)) {
    // Its process may have opened a database of its own.
    if (party.isRunning && statsAt(destination)) return
    deleteDatabase(destination)
    placeLink(target, destination)
    exchange.changedDirectories.add(dirname(destination))
  }
  party.nextStamps.set(name, databaseLinkStamp)
}

function setAside(exchange: Exchange, name: string, party: Party): void {
  moveDatabase(pathIn(party, name), keptPathOf(exchange, name, basename(party.release.path)))
  party.nextStamps.delete(name)
}

function keptPathOf({ keptPlace }: Exchange, name: string, origin: string): string {
  return join(keptPlace, origin, name.replaceAll('../', ''))
}

/** Deletes a link, or the database of a build, and the journals that must not meet another database. */
function deleteDatabase(path: string): void {
  if (statsAt(path)?.isDirectory()) deleteOwn(path)
  for (const suffix of ['', ...journalSuffixes]) deleteOwnEntry(path + suffix)
}

/** If this is interrupted, one of the two places has the whole database. */
function moveDatabase(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true, mode: 0o700 })
  if (lstatSync(from).isDirectory()) moveDirectory(from, to)
  else for (const suffix of [...journalSuffixes, '']) if (statsAt(from + suffix)) placeFile(from + suffix, to + suffix)
  deleteDatabase(from)
}

function moveDirectory(from: string, to: string): void {
  try {
    renameSync(from, to)
  } catch (error) {
    if (systemCode(error) !== 'EXDEV') throw error
    cpSync(from, to + partialName, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true })
    renameSync(to + partialName, to)
    renameSync(from, from + partialName)
    deleteOwn(from + partialName)
  }
}

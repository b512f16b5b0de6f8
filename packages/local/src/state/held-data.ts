import { existsSync, opendirSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { type ChainHead, chainHeadSchema, ledgerDirectory } from '@windlass/interfaces/block-removal'
import { shellWord } from '@windlass/interfaces/shell-quoted'
import { z } from 'zod'
import { fileAt, ifReadable, upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { firstVersionSchema } from '../files/json-document.ts'
import { defineFile } from '../files/record-file.ts'
import { askRuntimeLater, containerRuntimeSchema } from '../processes/container-runtime.ts'
import { awaitVanishedHead, highestHeadIn, lacksChain, rescueFilesOf } from './chain-head.ts'

/*
 * Where each replica had data when it last ran. Programs and engines create a missing directory or volume without a word, so
 * only this record tells a first start from a loss.
 */

const directorySchema = z.object({
  path: z.string(),
  mountPoint: z.string(),
  identity: z.string(),
  head: chainHeadSchema.optional(),
})

const heldSchema = z.object({
  version: firstVersionSchema,
  directories: z.array(directorySchema),
  volumes: z.array(z.string()),
  runtime: containerRuntimeSchema.optional(),
})

const heldFile = defineFile({
  name: 'volumes/*.held',
  schema: heldSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'Until that replica has run again, a loss of its data is not noticed.',
})

type Held = z.infer<typeof heldSchema>
type HeldDirectory = z.infer<typeof directorySchema>

/** The directories and volumes that a replica may write to. */
export interface DataPlaces extends Omit<Held, 'version' | 'directories'> {
  readonly paths: readonly string[]
}

const recordOf = (home: Home, replica: string) => heldFile.pathIn(home, replica)

function readHeld(home: Home, replica: string): Held {
  return heldFile.read(recordOf(home, replica)) ?? { version: 1, directories: [], volumes: [] }
}

/** Records which places of a replica that runs, or has just ended, hold data. */
export function recordHeldData(home: Home, replica: string, { paths, volumes, runtime }: DataPlaces): void {
  const before = readHeld(home, replica)
  const directories = paths.flatMap((path) => {
    const known = before.directories.find((directory) => directory.path === path)
    const present = directoryAt(path)
    // A program may empty its directory. One that was deleted or unmounted under it stays on record.
    const isSame = present?.identity === known?.identity
    if (known && (isSame ? hasLostLedger(known) : hasVanished(known))) return [known]
    const head = highestHeadIn(path) ?? (isSame ? known?.head : undefined)
    return present && hasEntries(path) ? [{ ...present, head }] : []
  })
  const held: Held = { version: 1, directories, volumes, runtime }
  if (JSON.stringify(held) !== JSON.stringify(before)) heldFile.write(recordOf(home, replica), held)
}

/** The paths and the names of the volumes that held data of a replica and have vanished. */
export async function findLostData(home: Home, replica: string): Promise<string[]> {
  const { directories, volumes, runtime } = readHeld(home, replica)
  // An engine that does not answer has lost nothing, and the start reports it.
  const listed = runtime && volumes.length > 0 ? await askRuntimeLater(runtime, ['volume', 'ls', '--quiet']) : undefined
  return [
    ...directories.filter(hasVanished).map(({ path }) => path),
    ...volumes.filter((name) => listed !== undefined && !listed.split('\n').includes(name)),
  ]
}

/** The head that Windlass's own node had in a directory that has vanished, or whose ledger has. */
export function vanishedHeadOf(home: Home, replica: string, path: string): ChainHead | undefined {
  return readHeld(home, replica).directories.find((one) => one.path === path && hasVanished(one))?.head
}

/** The snapshot that a node has saved, or is saving, of its deleted ledger. */
export interface Rescue {
  readonly writtenAtMs: number
  /** Only a complete snapshot has it. */
  readonly restoreCommand: string | undefined
}

/** Finds the snapshot of the ledger that has vanished from `path`. The record is not written after that, so older ones are of other losses. */
export function rescueOf(home: Home, replica: string, path: string): Rescue | undefined {
  const [newest] = rescueFilesOf(path)
    .map((file) => ({ file, writtenAtMs: fileAt(file)?.mtimeMs ?? 0 }))
    .toSorted((one, other) => other.writtenAtMs - one.writtenAtMs)
  if (newest === undefined || newest.writtenAtMs < (fileAt(recordOf(home, replica))?.mtimeMs ?? 0)) return undefined
  const { file, writtenAtMs } = newest
  const ledger = join(path, ledgerDirectory)
  const steps = [
    ...(existsSync(ledger) ? [['mv', ledger, `${file}.remains`]] : []),
    ['windlass', 'node', 'restore', file, '--data-dir', path],
  ]
  const command = steps.map((words) => words.map(shellWord).join(' ')).join(' && ')
  return { writtenAtMs, restoreCommand: file.endsWith('.part') ? undefined : command }
}

/**
 * Forgets the head of Windlass's own node, before a command takes its ledger away on purpose. If that ledger has vanished, its
 * directory gets the head, so that a node still awaits it there.
 */
export function releaseHead(home: Home, replica: string): void {
  const held = readHeld(home, replica)
  const known = held.directories.find(({ head }) => head !== undefined)
  if (known?.head === undefined) return
  if (hasLostLedger(known) && existsSync(known.path)) awaitVanishedHead(known.path, known.head)
  const directories = held.directories.map((directory) => ({ ...directory, head: undefined }))
  heldFile.write(recordOf(home, replica), { ...held, directories })
}

/** The mount points of the disks that held data of a replica and are not mounted now. */
export function unmountedDisks(home: Home, replica: string): string[] {
  return readHeld(home, replica).directories.flatMap(({ mountPoint }) => (isMounted(mountPoint) ? [] : mountPoint))
}

export function isMounted(mountPoint: string): boolean {
  return directoryAt(mountPoint)?.mountPoint === mountPoint
}

/** Lets the next start of a replica go without what has vanished. */
export function forgetHeldData(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
}

/** Below the mount point of a missing disk there may be other files, from an earlier start without that disk. */
function hasVanished(known: HeldDirectory): boolean {
  const { path, mountPoint } = known
  const present = directoryAt(path)
  if (present === undefined || !hasEntries(path) || hasLostLedger(known)) return true
  return upFrom(mountPoint).slice(1).includes(present.mountPoint)
}

function hasLostLedger({ path, head }: HeldDirectory): boolean {
  return head !== undefined && lacksChain(path)
}

function directoryAt(path: string): HeldDirectory | undefined {
  const stats = ifReadable(() => statSync(path))
  if (!stats?.isDirectory()) return undefined
  // The numbers of devices may change with a reboot, so a disk is known by where it is mounted.
  const mountPoint = upFrom(realpathSync(path)).find((place) => statSync(dirname(place)).dev !== stats.dev) ?? '/'
  return { path, mountPoint, identity: `${stats.ino}-${stats.birthtimeMs}` }
}

/** A directory that only the user of a container may read counts as filled. */
function hasEntries(path: string): boolean {
  const directory = ifReadable(() => opendirSync(path))
  try {
    return directory?.readSync() !== null
  } finally {
    directory?.closeSync()
  }
}

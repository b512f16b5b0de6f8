import { mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { ClassicLevel } from 'classic-level'

export type Database = ClassicLevel<Uint8Array, Uint8Array>

/** One write to the database. */
export type RecordWrite =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array }

/** Opens the database of a ledger. Only one process can have it open. */
export async function openDatabase(directory: string): Promise<Database> {
  await mkdir(directory, { recursive: true })
  await requireCurrent(directory)
  const database: Database = new ClassicLevel(directory, { keyEncoding: 'view', valueEncoding: 'view' })
  await database.open().catch(failToOpen(directory))
  await noteDroppedWrites(directory)
  return database
}

const droppedWritesMark = 'dropped-writes'

/** LevelDB skips a damaged part of its log, keeps the later writes, and says so only in a file that the next opening replaces. */
async function noteDroppedWrites(directory: string): Promise<void> {
  const messages = await readFile(join(directory, 'LOG'), 'utf8').catch(mayFail({ fallback: '' }))
  if (messages.includes('Corruption')) await writeFile(join(directory, droppedWritesMark), '')
}

/** Whether LevelDB has dropped writes since the records were last found complete. */
export async function hasDroppedWrites(directory: string): Promise<boolean> {
  return (await readdir(directory)).includes(droppedWritesMark)
}

export function forgetDroppedWrites(directory: string): void {
  deleteOwn(join(directory, droppedWritesMark))
}

/** Throws if `CURRENT` is missing: LevelDB would treat the directory as new and remove its tables. */
async function requireCurrent(directory: string): Promise<void> {
  const files = await readdir(directory)
  if (files.includes('CURRENT') || !files.some((file) => /\.(ldb|log)$/.test(file))) return
  throw openFailure(new Error(`${join(directory, 'CURRENT')} is missing`), directory)
}

/** Recovers the readable part of a damaged database. No process may have it open. */
export async function repairDatabase(directory: string): Promise<void> {
  await ClassicLevel.repair(directory).catch(failToOpen(directory))
}

/** Closes and reopens the database. If reopening fails, it stays closed and the next call tries again. */
export async function reopenDatabase(database: Database): Promise<void> {
  await database.close()
  await database.open().catch(failToOpen(database.location))
  await noteDroppedWrites(database.location)
}

/** Opening a database writes its log of up to 4 MiB to a table and starts a new log. */
const requiredBytes = 8 * 2 ** 20

/** Throws if the disk lacks the space to open the database, which would then stay closed. */
export async function requireSpace(directory: string): Promise<void> {
  const probe = join(directory, 'room.tmp')
  try {
    await using file = await open(probe, 'w')
    await file.writeFile(Buffer.alloc(requiredBytes))
  } finally {
    deleteOwn(probe)
  }
}

const failToOpen = (directory: string) => (error: unknown) => Promise.reject(openFailure(error, directory))

function openFailure(error: unknown, directory: string): CodedError {
  const cause = error instanceof Error ? error.cause : undefined
  if (cause instanceof Error && 'code' in cause && cause.code === 'LEVEL_LOCKED')
    return new CodedError('CHAIN_DATA_LOCKED', `another process holds the lock ${directory}/LOCK`, {
      hint: 'Stop the node that uses this data directory, or give this one its own directory.',
      cause: error,
      details: { directory },
    })
  return new CodedError('CHAIN_DATA_UNREADABLE', `the chain database in ${directory} cannot be opened`, {
    hint: 'Check that the directory is writable and the disk is not full, then run `windlass node check --repair` on it.',
    cause: error,
    details: { directory },
  })
}

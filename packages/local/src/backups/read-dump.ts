import { open } from 'node:fs/promises'
import { PassThrough, type Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { ExportRequest } from '@windlass/target/volumes'
import { type BackupContext, backedUpSet } from './backup-context.ts'
import { contentsOfCopy } from './copies/copies.ts'
import { type Repository, restic } from './copies/restic.ts'
import { dumpFile } from './copies/write-copy.ts'
import type { DumpKind } from './dump-commands.ts'
import { loadableScript } from './postgres-script.ts'

export interface StoredDump {
  readonly repository: Repository
  readonly id: string
  readonly kind: DumpKind
  /** Whether its reader continues after a failed statement. */
  readonly skipsErrors?: boolean | undefined
}

/** Streams a dump into `output`, which ends only if restic has read all of it. */
export async function readDump(dump: StoredDump, output: Writable, signal: AbortSignal): Promise<void> {
  const { repository, id, kind, skipsErrors = false } = dump
  const finished = new AbortController()
  const stored = new PassThrough()
  const read = async () => {
    const run = { report() {}, signal: AbortSignal.any([signal, finished.signal]), output: stored }
    await restic(repository, ['dump', id, `/${dumpFile}`], run)
    stored.end()
  }
  const script = kind === 'postgres' ? loadableScript(stored, { skipsErrors }) : stored
  await Promise.all([read(), pipeline(script, output)]).finally(() => finished.abort())
}

/** Writes a dump to a new file that only its owner can read. A failure leaves no file. Throws `LOCAL_BACKUP_FAILED`. */
export async function exportDump(context: BackupContext, request: ExportRequest): Promise<void> {
  const { backup, path, signal } = request
  const { repository } = backedUpSet(context, { ...request, formerName: backup.formerName })
  const { dump: kind = 'custom' } = await contentsOfCopy(repository, backup.id, request)
  const failure = (cause: unknown) =>
    new CodedError('LOCAL_BACKUP_FAILED', `The dump was not written to ${path}: ${describeError(cause).message}`, {
      hint: 'Name a file that does not exist yet, in a directory that has room for it.',
    })
  const file = await open(path, 'wx', 0o600).catch((cause: unknown) => Promise.reject(failure(cause)))
  const output = file.createWriteStream({ flush: true })
  try {
    await readDump({ repository, id: backup.id, kind }, output, signal)
  } catch (cause) {
    output.destroy()
    deleteOwn(path)
    signal.throwIfAborted()
    throw failure(cause)
  }
}

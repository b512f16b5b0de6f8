import { mkdir, open, readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { nodeSnapshotPath } from '@windlass/interfaces/node-status'
import { firstBlockHash, type RestoredHead, restoreSnapshot } from './restore-snapshot.ts'

export interface Backup extends RestoredHead {
  readonly file: string
  readonly bytes: number
  /** Duration of the test restore. */
  readonly restoreSeconds: number
  /** Names of older backups that were deleted. */
  readonly deleted: readonly string[]
}

const suffix = '.snapshot'
/** The last backup before a break is kept for this long. */
const sparedMs = 366 * 86_400_000

/**
 * Saves a snapshot of a running node in a directory, tests it with a restore, and deletes all but the latest `keep`
 * backups of the same chain, and the last one from before it lost blocks. If the restore fails, the new backup is deleted and the older ones are kept.
 */
export async function backUpNode(options: {
  /** Address of the node's metrics port, for example `http://127.0.0.1:9090`. */
  readonly source: string
  readonly directory: string
  readonly keep: number
  readonly signal: AbortSignal
}): Promise<Backup> {
  const { source, directory, keep, signal } = options
  await mkdir(directory, { recursive: true })
  // Backups of other chains may run in the same directory.
  const node = new URL(source).host.replaceAll(/[^\w.]/g, '-')
  const partial = join(directory, `backup-${node}.part`)
  const test = join(directory, `restore-${node}.part`)
  deleteOwn(test)
  try {
    const bytes = await download(source, partial, signal)
    const startMs = performance.now()
    const head = await restoreSnapshot({ dataDir: test, file: partial, signal })
    const restoreSeconds = Math.round((performance.now() - startMs) / 100) / 10
    const time = new Date().toISOString().replaceAll(':', '-').slice(0, 19)
    const start = `${time}Z-block-${head.height}`
    const isTaken = (await readdir(directory)).includes(`${start}${suffix}`)
    const name = `${start}${isTaken ? `-${head.hash.slice(2, 10)}` : ''}${suffix}`
    await rename(partial, join(directory, name))
    const deleted = await deleteOld(directory, name, keep)
    return { ...head, file: join(directory, name), bytes, restoreSeconds, deleted }
  } finally {
    for (const path of [partial, test]) deleteOwn(path)
  }
}

async function download(source: string, file: string, signal: AbortSignal): Promise<number> {
  try {
    const reply = await fetch(new URL(nodeSnapshotPath, source), { signal })
    if (!reply.ok || reply.body === null) throw new Error(`HTTP status ${reply.status}`)
    await using output = await open(file, 'w')
    let bytes = 0
    for await (const part of reply.body) {
      await output.writeFile(part)
      bytes += part.length
    }
    await output.sync()
    return bytes
  } catch (cause) {
    signal.throwIfAborted()
    throw new CodedError('CHAIN_BACKUP_FAILED', `cannot save the snapshot of ${source} to ${file}`, {
      hint: 'Specify the metrics port of a running node, and free disk space for twice the size of its chain.',
      cause,
    })
  }
}

/** Deletes all but `keep` backups of the chain in the file named `latest`. That file stays, wherever the clock has sorted its name. */
async function deleteOld(directory: string, latest: string, keep: number): Promise<readonly string[]> {
  const chain = await firstBlockHash(join(directory, latest))
  const chainFiles: string[] = []
  for (const name of (await readdir(directory)).toSorted())
    if (chain !== undefined && name.endsWith(suffix) && (await firstBlockHash(join(directory, name))) === chain)
      chainFiles.push(name)
  const inOrder = [...chainFiles.filter((name) => name !== latest), latest]
  const old = inOrder.slice(0, -keep).filter((name, index) => !precedesBreak(name, inOrder[index + 1] ?? latest))
  for (const name of old) deleteOwn(join(directory, name))
  return old
}

/** Whether the next backup has fewer blocks, as after a start on empty data, and this one is still young enough to be spared. */
function precedesBreak(name: string, next: string): boolean {
  const heightOf = (file: string) => Number(/-block-(\d+)/.exec(file)?.[1])
  return heightOf(next) < heightOf(name) && Date.now() - Date.parse(name.slice(0, 10)) < sparedMs
}

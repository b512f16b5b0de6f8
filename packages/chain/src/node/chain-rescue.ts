import { access, mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { rescueName } from '@windlass/interfaces/block-removal'
import type { Logger } from '@windlass/service/logger'
import { diskFiles } from '@windlass/service/write-atomically'
import type { Ledger } from '../ledger/ledger.ts'
import type { ProgramSettings } from './program-settings.ts'

/** Saves the chain of a deleted ledger from its open files. Dispose of it before the ledger, for a last attempt. */
export interface ChainRescue extends AsyncDisposable {
  /** Begins to save if the ledger has been deleted, and then says so and how far that is. */
  check(): Promise<string | undefined>
}

/** The peers may have the chain, but their ledgers may have been deleted by the same command. So it is always saved. */
export function createChainRescue(
  ledger: Ledger,
  config: Pick<ProgramSettings, 'dataDir' | 'metricsPort'>,
  logger: Logger,
): ChainRescue {
  let saving: Promise<boolean> | undefined
  let progress = 'it is saving its chain from the files that it has open, so do not stop it yet'
  const save = async (): Promise<boolean> => {
    try {
      const file = await saveSnapshot(ledger, resolve(config.dataDir))
      progress = `it has saved its chain to ${file}, for \`windlass node restore\``
      logger.warn({ file }, 'the ledger was deleted: saved the chain from its open files')
      return true
    } catch (error) {
      const backup = `windlass node backup --from http://127.0.0.1:${config.metricsPort} --to backups`
      progress = `it cannot save its chain (${describeError(error).message}), and a stop closes its files, so first try \`${backup}\` on a disk with room`
      logger.error({ err: error }, 'the ledger was deleted, and its chain cannot be saved')
      return false
    }
  }
  return {
    async check() {
      const loss = await ledger.loss()
      if (loss === undefined) return undefined
      saving ??= save()
      return `${loss.message}; ${progress}`
    },
    async [Symbol.asyncDispose]() {
      if ((await ledger.loss().catch(mayFail())) && !(await saving)) await save()
    },
  }
}

const exists = (path: string) =>
  access(path).then(
    () => true,
    () => false,
  )

async function saveSnapshot(ledger: Ledger, dataDir: string): Promise<string> {
  const name = rescueName(Date.now(), ledger.head.header.number)
  // A deleted data directory stays away, because its absence tells a deploy to repeat the jobs that had filled the chain.
  const file = (await exists(dataDir)) ? join(dataDir, name) : `${dataDir}.${name}`
  const partial = `${file}.part`
  // Not recursively: a deleted project must not come back.
  if (!(await exists(dirname(file)))) await mkdir(dirname(file), { mode: 0o700 })
  try {
    await writeFile(partial, ledger.snapshot(), { flush: true })
    await rename(partial, file)
    await diskFiles.syncDirectory(dirname(file))
    return file
  } finally {
    deleteOwn(partial)
  }
}

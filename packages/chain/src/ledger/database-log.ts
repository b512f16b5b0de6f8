import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { WorkQueue } from './work-queue.ts'

/** The file to which LevelDB appends. A write to it still succeeds after it was deleted. */
export interface DatabaseLog extends AsyncDisposable {
  /** Returns the error `CHAIN_DATA_VANISHED` if the log was deleted, alone or with its directory. */
  loss(): Promise<CodedError | undefined>
}

/** Follows the log of the database that is open in `directory`. */
export async function followDatabaseLog(directory: string): Promise<DatabaseLog> {
  const queue = new WorkQueue()
  let log = await openNewerLog(directory, 0)
  const findLoss = async () => {
    if (log !== undefined && (await log.file.stat()).nlink === 0) {
      const deleted = log
      // LevelDB deletes a log only after it has begun one with a higher number.
      log = await openNewerLog(directory, deleted.number)
      await deleted.file.close()
    }
    if (log !== undefined) return undefined
    const message = `its ledger in ${directory} has vanished, wholly or in part, so it accepts no more blocks`
    return new CodedError('CHAIN_DATA_VANISHED', message, {
      hint: 'The node saves its chain from the files that it has open. `windlass health` says where.',
      details: { directory },
    })
  }
  return {
    loss: () => queue.run(findLoss),
    async [Symbol.asyncDispose]() {
      await queue.close()
      await log?.file.close()
    },
  }
}

async function openNewerLog(directory: string, than: number) {
  try {
    const [newest] = (await readdir(directory))
      .filter((name) => /^\d+\.log$/.test(name))
      .map((name) => ({ name, number: Number.parseInt(name, 10) }))
      .sort((one, other) => other.number - one.number)
    if (newest === undefined || newest.number <= than) return undefined
    return { number: newest.number, file: await open(join(directory, newest.name)) }
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined
    throw error
  }
}

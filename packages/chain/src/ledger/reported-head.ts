import { constants, open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Block } from '@ethereumjs/block'
import { mayFail } from '@windlass/errors/may-fail'
import { reportedHeadFile } from '@windlass/interfaces/block-removal'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import type { ChainStore } from './chain-store.ts'
import type { Rewind } from './ledger.ts'

/**
 * The last head that the node reported, in a file beside the database. It lets the next start report that the database
 * lost this block.
 */
export interface ReportedHead extends AsyncDisposable {
  write(head: Block): Promise<void>
  /** Returns the range of blocks that were reported but are missing from the database. */
  missingIn(store: ChainStore, head: Block): Promise<Rewind | undefined>
}

const heightBytes = 8
const recordBytes = heightBytes + 32

/** Returns the head of a ledger without opening it; `undefined` if it has reported none. */
export async function reportedHeadIn(directory: string) {
  const record = await readFile(join(directory, reportedHeadFile)).catch(mayFail())
  if (record?.length !== recordBytes) return undefined
  return { height: record.readBigUInt64BE(), hash: Uint8Array.from(record.subarray(heightBytes)) }
}

export async function openReportedHead(directory: string): Promise<ReportedHead> {
  const file = await open(join(directory, reportedHeadFile), constants.O_RDWR | constants.O_CREAT)
  return {
    async write(head) {
      const record = Buffer.alloc(recordBytes)
      record.writeBigUInt64BE(head.header.number)
      record.set(head.hash(), heightBytes)
      // Overwriting needs no disk space. If it fails, the next start compares with an older head.
      await file.write(record, 0, recordBytes, 0).catch(mayFail())
    },
    async missingIn(store, head) {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(recordBytes), 0, recordBytes, 0)
      if (bytesRead < recordBytes) return undefined
      const hash = Uint8Array.from(buffer.subarray(heightBytes))
      if (await store.block(hash)) return undefined
      const from = buffer.readBigUInt64BE()
      const { number } = head.header
      const detail = `block ${from} (${bytesToHex(hash)}) was the head; the database ends at block ${number}`
      return { from, to: number, reason: 'blocks-missing', detail }
    },
    [Symbol.asyncDispose]: () => file.close(),
  }
}

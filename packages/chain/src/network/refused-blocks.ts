import { LRUCache } from 'lru-cache'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'

export type RefusedBlocks = ReturnType<typeof createRefusedBlocks>

/** The reason for a refusal can be temporary, such as a wrong clock. */
const keepMs = 60_000

/** Remembers refused blocks for a minute, so that they and their descendants are not fetched again. `now` returns milliseconds. */
export function createRefusedBlocks({ now }: { readonly now: () => number }) {
  const blocks = new LRUCache<string, { readonly validAtMs: number | undefined; readonly untilMs: number }>({
    max: 1_024,
  })
  return {
    /** `validAtMs` is the time from which a block is allowed that was only too early. */
    add(hash: Uint8Array, validAtMs?: number): void {
      const untilMs = Math.min(now() + keepMs, validAtMs ?? Number.POSITIVE_INFINITY)
      blocks.set(bytesToHex(hash), { validAtMs, untilMs })
    },
    find(hash: Uint8Array) {
      const block = blocks.peek(bytesToHex(hash))
      return block && block.untilMs > now() ? block : undefined
    },
  }
}

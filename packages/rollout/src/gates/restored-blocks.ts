import { CodedError } from '@windlass/errors/coded-error'
import type { AskedNode, Silence } from '@windlass/facts/node-report'
import { sourceOf } from '@windlass/facts/node-source'
import type { Target } from '@windlass/target/target'

/** Blocks created this shortly before a backup may since have been reorganised. */
const unsettledMs = 60_000
const askAgainMs = 500

/**
 * Compares the last blocks of a restored first node with those of the live one, and says which is the same. Waits until
 * both answer. Throws `WINDLASS_DRILL_OTHER_CHAIN`.
 */
export async function compareRestoredBlocks(
  options: Omit<AskedNode, 'ordinal'> & { readonly restored: Target; readonly backupMs: number },
): Promise<string> {
  const { target, spec, clock, signal, backupMs } = options
  const { head: headOf, hashesAt } = sourceOf(spec)
  const live = { ...options, ordinal: 0 }
  const restored = { ...live, target: Object.assign(options.restored, { readSecret: target.readSecret }) }
  const answered = async <T extends { readonly state: 'answered' }>(ask: () => Promise<T | Silence>): Promise<T> => {
    for (;;) {
      const answer = await ask()
      if (answer.state === 'answered') return answer
      await clock.sleep({ ms: askAgainMs, signal })
    }
  }
  const head = await answered(() => headOf(restored))
  const recentMs = unsettledMs + (head.timeSeconds === undefined ? 0 : head.timeSeconds * 1_000 - backupMs)
  const lowest = Math.max(1, head.height - Math.max(0, Math.ceil(recentMs / (spec.blockTimeSeconds * 1_000))))
  for (let height = head.height; height >= lowest; height--) {
    const [ours, theirs] = await Promise.all(
      [restored, live].map(async (node) => (await answered(() => hashesAt(node, [height]))).hashes[height]),
    )
    if (ours !== undefined && ours === theirs) return `block ${height} has the hash of the live chain`
  }
  throw new CodedError('WINDLASS_DRILL_OTHER_CHAIN', 'the restored blocks are not those of the live chain', {
    hint: 'Check which backup was restored, and `windlass diagnose` the live nodes.',
  })
}

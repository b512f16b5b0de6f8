import type { AskedNode } from '@windlass/facts/node-report'
import { quotedLine } from '@windlass/interfaces/log-text'
import type { TargetContext } from '../store/target-context.ts'

interface LoggedProgress {
  /** Whether the Cosmos SDK has logged that it stops at the halt height. */
  readonly hasHalted: boolean
  /** The highest block that CometBFT has lately logged as its own. */
  readonly height: number | undefined
}

/** Reads a node's progress from its log, because a node restarted at a halt height exits before it opens its RPC port. */
export async function readLoggedProgress(node: AskedNode & TargetContext, haltHeight: number): Promise<LoggedProgress> {
  const halt = new RegExp(`(UPGRADE .* NEEDED at height:?|halt per configuration height) ${haltHeight}\\b`)
  const own = /(?:committed state.* height|ABCI Replay Blocks.* storeHeight)=(\d+)/i
  const lines = await Array.fromAsync(lastLines(node))
  const heights = lines.flatMap((line) => own.exec(quotedLine(line))?.[1] ?? []).map(Number)
  return {
    hasHalted: lines.some((line) => halt.test(line)),
    height: heights.length > 0 ? Math.max(...heights) : undefined,
  }
}

/** Yields the last log lines of the current and previous runs, where readable. */
async function* lastLines({
  target,
  component,
  ordinal: replica,
  signal,
}: AskedNode & TargetContext): AsyncGenerator<string> {
  try {
    for (const previous of [false, true])
      for await (const { text } of target.logs({ component, replica, tailLines: 300, follow: false, previous, signal }))
        yield text
  } catch {
    signal.throwIfAborted()
  }
}

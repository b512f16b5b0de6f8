import type { AskedNode } from '@windlass/facts/node-report'
import { quotedLine } from '@windlass/interfaces/log-text'
import type { TargetContext } from '../store/target-context.ts'

interface LoggedProgress {
  /** Whether the Cosmos SDK has logged that it stops at the halt height. */
  readonly hasHalted: boolean
  /** The highest block that CometBFT has lately logged as its own. */
  readonly height: number | undefined
}

/** Reads from its log how far a node has come. A node that is restarted at a halt ends before its RPC opens. */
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

/** The ends of the present and the previous run, as far as they can be read. */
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

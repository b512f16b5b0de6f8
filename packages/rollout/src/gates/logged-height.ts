import type { AskedNode } from '@windlass/facts/node-report'
import { quotedLine } from '@windlass/interfaces/log-text'
import type { TargetContext } from '../store/target-context.ts'

/**
 * Whether the Cosmos SDK has logged that it stops at this height. A node that is restarted there ends before its RPC opens,
 * so only its log tells where it is.
 */
export async function hasLoggedHalt(node: AskedNode & TargetContext, height: number): Promise<boolean> {
  const halt = new RegExp(`(UPGRADE .* NEEDED at height:?|halt per configuration height) ${height}\\b`)
  for await (const line of lastLines(node)) if (halt.test(line)) return true
  return false
}

/** The highest block that CometBFT has lately logged as its own; undefined if its log names none. */
export async function loggedHeight(node: AskedNode & TargetContext): Promise<number | undefined> {
  const own = /(?:committed state.* height|ABCI Replay Blocks.* storeHeight)=(\d+)/i
  const heights = (await Array.fromAsync(lastLines(node))).flatMap((line) => own.exec(quotedLine(line))?.[1] ?? [])
  return heights.length > 0 ? Math.max(...heights.map(Number)) : undefined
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

import { fieldsIn } from '../transactions/json-content.ts'
import { headCall, heightSchema } from './block-answers.ts'
import type { HeadProgress } from './head-progress.ts'
import type { JsonRpcClient } from './json-rpc-client.ts'
import { batchBlocks } from './past-blocks.ts'

/** How often the other nodes are asked whether they are ahead, and how long they may take. */
const comparisonIntervalMs = 3_000
const comparisonTimeoutMs = 2_000

interface HeadChecksOptions {
  readonly client: JsonRpcClient
  readonly head: HeadProgress
  readonly now: () => number
}

/** Checks from time to time whether the head that a node reports is stale. */
export class HeadChecks {
  readonly #options: HeadChecksOptions
  #comparedAtMs = 0
  #confirmedAtMs = 0

  constructor(options: HeadChecksOptions) {
    this.#options = options
  }

  /** Queries a head that stands still in another way. A cache, or one stuck node behind a balancer, can repeat an old height. */
  async confirm(headHeight: number, signal: AbortSignal): Promise<number> {
    const { client, head, now } = this.#options
    const quietMs = now() - Math.max(head.advancedAtMs, this.#confirmedAtMs)
    if (quietMs < comparisonIntervalMs) return headHeight
    this.#confirmedAtMs = now()
    const [answer] = await client.answers([{ method: 'eth_getBlockByNumber', params: ['latest', false] }], signal)
    const height = Math.max(headHeight, heightSchema.safeParse(fieldsIn(answer?.result).number).data ?? 0)
    head.note(height, now())
    return height
  }

  /** Switches to a node that is ahead of the present one, which may be frozen. Returns whether there is one. */
  async leaveIfBehind(headHeight: number, signal: AbortSignal): Promise<boolean> {
    const { client, head, now } = this.#options
    if (now() - this.#comparedAtMs < comparisonIntervalMs) return false
    // A node that is one block ahead of one that advances has only received that block sooner.
    const isStill = now() - head.advancedAtMs >= comparisonIntervalMs
    const isAhead = (result: unknown) =>
      (heightSchema.safeParse(result).data ?? 0) > headHeight + (isStill ? 0 : batchBlocks)
    const limited = AbortSignal.any([signal, AbortSignal.timeout(comparisonTimeoutMs)])
    const hasSwitched = await client.switchIf(headCall, isAhead, limited)
    this.#comparedAtMs = now()
    return hasSwitched
  }
}

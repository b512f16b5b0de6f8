import { z } from 'zod'
import { readBlock } from '../transactions/read-block.ts'
import type { ChainBlock } from '../transactions/transaction.ts'
import type { FollowedChain } from './cursor.ts'
import type { RpcCall } from './json-rpc-client.ts'
import { wrongAnswer } from './rpc-answer.ts'

/* These are the calls with which a follower asks for blocks. An answer of another shape throws `DETECT_NODE_ANSWER`. */

export const headCall: RpcCall = { method: 'eth_blockNumber', params: [] }

export function hexHeight(height: number): string {
  return `0x${height.toString(16)}`
}

export function blockCall(height: number, full: boolean): RpcCall {
  return { method: 'eth_getBlockByNumber', params: [hexHeight(height), full] }
}

export const heightSchema = z
  .string()
  .regex(/^0x[0-9a-f]+$/i)
  .transform(Number)

/** The hash identifies a block that was read before. */
const identitySchema = z.object({ hash: z.string().toLowerCase() })

const timeSchema = z.object({ timestamp: heightSchema })

export function headHeightIn(node: string, json: unknown): number {
  return parseAnswer(heightSchema, json, { node, call: 'eth_blockNumber' })
}

export function hashIn(node: string, json: unknown, height: number): string {
  return parseAnswer(identitySchema, json, { node, call: `eth_getBlockByNumber of ${height}` }).hash
}

/** Returns the time of a block, in seconds since 1970. */
export function timestampIn(node: string, json: unknown, height: number): number {
  return parseAnswer(timeSchema, json, { node, call: `eth_getBlockByNumber of ${height}` }).timestamp
}

function parseAnswer<Value>(
  schema: z.ZodType<Value>,
  json: unknown,
  { node, call }: { readonly node: string; readonly call: string },
): Value {
  const result = schema.safeParse(json)
  if (result.success) return result.data
  throw wrongAnswer(node, `${JSON.stringify(json)?.slice(0, 80)} to ${call}`)
}

/**
 * Parses consecutive blocks from the height `first` on; `last` is the block that was read before them. Stops at a wrong
 * parent hash: the chain was reorganised between the responses.
 */
export function linkedBlocks(
  node: string,
  answers: readonly unknown[],
  { first, last }: { readonly first: number; readonly last: FollowedChain['last'] },
): ChainBlock[] {
  const blocks: ChainBlock[] = []
  let parentHash = last?.height === first - 1 ? last.hash : undefined
  for (const [index, json] of answers.entries()) {
    const height = first + index
    if (json === null) {
      if (index > 0) break
      throw wrongAnswer(node, `that it has no block ${height}`)
    }
    const block = readBlock({ json, origin: `${node}, block ${height},` })
    if (Number(block.number) !== height) throw wrongAnswer(node, `block ${block.number} to a request for ${height}`)
    if (parentHash !== undefined && block.parentHash !== parentHash) {
      if (index > 0) break
      throw wrongAnswer(node, `a block ${height} that does not follow its earlier block ${height - 1}`)
    }
    blocks.push(block)
    parentHash = block.hash
  }
  return blocks
}

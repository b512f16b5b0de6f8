import { quotedLine } from '@windlass/contract/log-text'
import type { ChainGateSpec } from '@windlass/target/gate-spec'
import type { TargetContext } from '../../plan/clock.ts'
import { secondsOf, textOf } from './answer-values.ts'
import { askerOf } from './described-request.ts'
import type { AskedNode, Head } from './node-report.ts'

/** Whether the nodes answer the RPC of CometBFT. A release stores the requests of a preset, and not its name. */
export function isCometBft({ custom }: ChainGateSpec): boolean {
  return custom?.requests.head.height === 'result.sync_info.latest_block_height'
}

/** An upgrade that the governance of a Cosmos SDK chain has passed. */
export interface UpgradePlan {
  readonly name: string
  readonly height: number
}

const planRequest = { get: '/abci_query?path=%22/cosmos.upgrade.v1beta1.Query/CurrentPlan%22' }

/** Asks the module x/upgrade for its plan. Returns `null` if it has none, and `undefined` if the node does not say. */
export async function askUpgradePlan(node: AskedNode): Promise<UpgradePlan | null | undefined> {
  if (!isCometBft(node.spec)) return undefined
  const answer = await askerOf(node)(planRequest)
  if (answer.state === 'silent' || answer.values('result.response.code')[0] !== 0) return undefined
  const plan = protobufFields(Buffer.from(textOf(answer.values('result.response.value')[0]) ?? '', 'base64')).get(1)
  if (typeof plan !== 'object') return null
  const fields = protobufFields(plan)
  const [name = '', height] = [fields.get(1), fields.get(3)]
  if (typeof height !== 'number' || !Number.isSafeInteger(height)) return undefined
  // Anyone can write a proposal, and its name reaches terminals and chats.
  return {
    name: String(name)
      .replaceAll(/[^\w .+-]/g, '?')
      .slice(0, 60),
    height,
  }
}

/** The integers and byte strings of a Protocol Buffers message, by field number. It ends at a field of another type. */
function protobufFields(message: Buffer): ReadonlyMap<number, number | Buffer> {
  const fields = new Map<number, number | Buffer>()
  let offset = 0
  const readVarint = () => {
    let value = 0
    for (let factor = 1; ; factor *= 128) {
      const byte = message[offset++] ?? 0
      value += (byte % 128) * factor
      if (byte < 128) return value
    }
  }
  while (offset < message.length) {
    const tag = readVarint()
    const [number, wireType, value] = [Math.floor(tag / 8), tag % 8, readVarint()]
    if (wireType !== 0 && wireType !== 2) break
    fields.set(number, wireType === 0 ? value : message.subarray(offset, offset + value))
    if (wireType === 2) offset += value
  }
  return fields
}

const measuredBlocks = 1_000

/** The mean time between the newest blocks. If the node does not tell, it is the time that the description names. */
export async function askBlockSeconds(node: AskedNode, head: Pick<Head, 'height' | 'timeSeconds'>): Promise<number> {
  // The first block has the time of the genesis.
  const height = Math.max(2, head.height - measuredBlocks)
  if (!isCometBft(node.spec) || head.height <= height) return node.spec.blockTimeSeconds
  const answer = await askerOf(node)({ get: '/blockchain?minHeight={height}&maxHeight={height}' }, { height })
  const [time] = answer.state === 'silent' ? [] : answer.values('result.block_metas.0.header.time')
  const thenSeconds = secondsOf(time)
  if (thenSeconds === undefined || head.timeSeconds === undefined) return node.spec.blockTimeSeconds
  return (head.timeSeconds - thenSeconds) / (head.height - height)
}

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

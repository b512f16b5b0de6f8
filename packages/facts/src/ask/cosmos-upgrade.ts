import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { secondsOf } from './answer-values.ts'
import { askApplication, protobufFields } from './cosmos-query.ts'
import { askerOf } from './described-request.ts'
import type { AskedNode, Head } from './node-report.ts'

/** Whether the nodes answer the RPC of CometBFT. A release stores the requests of a preset, and not its name. */
export function isCometBft({ custom }: ChainGateSpec): boolean {
  return custom?.requests.head.height === 'result.sync_info.latest_block_height'
}

/** An upgrade that the governance of a Cosmos SDK chain has passed. */
export interface UpgradePlan {
  readonly name: string
  /** The name as the proposal spells it, which is not safe to print. */
  readonly rawName: string
  readonly height: number
}

/** Asks the module x/upgrade for its plan. Returns `null` if it has none, and `undefined` if the node does not say. */
export async function askUpgradePlan(node: AskedNode): Promise<UpgradePlan | null | undefined> {
  if (!isCometBft(node.spec)) return undefined
  const answer = await askApplication(node, '/cosmos.upgrade.v1beta1.Query/CurrentPlan')
  if (answer === undefined) return undefined
  const plan = protobufFields(answer).get(1)
  if (typeof plan !== 'object') return null
  const fields = protobufFields(plan)
  const [name = '', height] = [fields.get(1), fields.get(3)]
  if (typeof height !== 'number' || !Number.isSafeInteger(height)) return undefined
  // Anyone can write a proposal, and its name reaches terminals and chats.
  return {
    name: String(name)
      .replaceAll(/[^\w .+-]/g, '?')
      .slice(0, 60),
    rawName: String(name),
    height,
  }
}

const measuredBlocks = 1_000

/** The mean time between the newest blocks. If the node does not tell, it is the time that the description names. */
export async function askBlockSeconds(node: AskedNode, head: Pick<Head, 'height' | 'timeSeconds'>): Promise<number> {
  // The first block has the time of the genesis.
  const height = Math.max(2, head.height - measuredBlocks)
  if (!isCometBft(node.spec) || head.height <= height) return node.spec.blockTimeSeconds
  const thenSeconds = await askBlockTime(node, height)
  if (thenSeconds === undefined || head.timeSeconds === undefined) return node.spec.blockTimeSeconds
  return (head.timeSeconds - thenSeconds) / (head.height - height)
}

/** Returns the time of a block in seconds since 1970, or undefined if the node does not say. */
export async function askBlockTime(node: AskedNode, height: number): Promise<number | undefined> {
  const answer = await askerOf(node)({ get: '/blockchain?minHeight={height}&maxHeight={height}' }, { height })
  return answer.state === 'silent' ? undefined : secondsOf(answer.values('result.block_metas.0.header.time')[0])
}

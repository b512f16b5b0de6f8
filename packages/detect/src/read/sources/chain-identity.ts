import { CodedError } from '@windlass/errors/coded-error'
import { chainText, chainWithId, unknownChain } from '../transactions/public-chains.ts'
import { chainIdOf } from '../transactions/transaction-json.ts'
import { blockCall, hashIn, headCall } from './block-answers.ts'
import type { JsonRpcClient } from './json-rpc-client.ts'

/** The facts that distinguish chains. At least one of the two is known: many providers have deleted their first blocks. */
export interface ChainIdentity {
  readonly genesisHash?: string | undefined
  readonly chainId?: number | undefined
  /** Whether the node is that of Windlass. Only the node of an unknown chain is asked. */
  readonly isOfStack?: boolean | undefined
}

/**
 * Asks the first node that answers which chain it serves.
 *
 * @throws CodedError `DETECT_NODE_OTHER_CHAIN` if it names another ID than `expectedId`, and the errors of the client.
 */
export async function readIdentity(
  client: JsonRpcClient,
  expectedId: number | undefined,
  signal: AbortSignal,
): Promise<ChainIdentity> {
  const calls = [blockCall(0, false), { method: 'eth_chainId', params: [] }].map((call) => ({
    ...call,
    isOptional: true,
  }))
  // This switches to a node that is up.
  await client.batch([headCall], signal)
  const answers = await client.answers(calls, signal)
  const isInterrupted = answers.some(({ failure }) => failure?.kind === 'request')
  const [genesis, id] = isInterrupted ? await client.batch(calls, signal) : answers.map(({ result }) => result)
  const chainId = chainIdOf(id)
  if (chainId !== undefined && expectedId !== undefined && chainId !== expectedId)
    throw new CodedError(
      'DETECT_NODE_OTHER_CHAIN',
      `${client.node} serves ${chainText(chainId)}, not ${chainText(expectedId)}`,
      {
        hint: 'Correct the address or the `chainId` of the source.',
      },
    )
  if (genesis == null && chainId !== undefined) return { chainId }
  // A node that refuses both calls is asked once more, so that the error has its reason.
  const [block] = genesis === undefined ? await client.batch([blockCall(0, false)], signal) : [genesis]
  const versionCall = { method: 'web3_clientVersion', params: [], isOptional: true }
  const [version] = chainWithId(chainId) === unknownChain ? await client.batch([versionCall], signal) : []
  const isOfStack = String(version).startsWith('Windlass/') || undefined
  return { genesisHash: hashIn(client.node, block, 0), chainId, isOfStack }
}

/** Returns whether nothing that both know tells them apart. */
export function isSameChain(one: ChainIdentity, other: ChainIdentity): boolean {
  if (one.genesisHash && other.genesisHash) return one.genesisHash === other.genesisHash
  return one.chainId === undefined || other.chainId === undefined || one.chainId === other.chainId
}

/** Creates the error for a node whose chain is not that of the other addresses. */
export function otherChain(node: string, { genesisHash, chainId }: ChainIdentity): CodedError {
  const sign = genesisHash === undefined ? `its ID is ${chainId}` : `its genesis block is ${genesisHash}`
  return new CodedError('DETECT_NODE_OTHER_CHAIN', `${node} serves another chain: ${sign}`, {
    hint: 'Use addresses of one chain only.',
  })
}

const idPrefix = 'chain ID '

/** Returns the form that a cursor stores. */
export function identityText({ genesisHash, chainId }: ChainIdentity): string {
  return genesisHash ?? `${idPrefix}${chainId}`
}

export function identityIn(text: string): ChainIdentity {
  return text.startsWith(idPrefix) ? { chainId: chainIdOf(text.slice(idPrefix.length)) } : { genesisHash: text }
}

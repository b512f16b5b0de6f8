import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { pause, type Wait } from '../waiting/wait.ts'
import { headCall, headHeightIn } from './block-answers.ts'
import { type ChainIdentity, readIdentity } from './chain-identity.ts'
import { JsonRpcClient, requestTimeoutMs } from './json-rpc-client.ts'
import type { RpcTransport } from './rpc-transport.ts'

/** How the nodes of one chain are reached. */
export interface NodeAccess {
  readonly urls: readonly string[]
  /** A node of another chain is refused. */
  readonly chainId?: number | undefined
  /** See {@link JsonRpcClient}. */
  readonly connect?: ((url: string) => RpcTransport) | undefined
  readonly wait?: Wait | undefined
}

/** A connection to one node, and what that node said when it was opened. */
export interface OpenNode extends Disposable {
  readonly client: JsonRpcClient
  readonly identity: ChainIdentity
  readonly headHeight: number
}

/** Creates a client of one node. A connection takes one request at a time, so each task has its own. */
export function clientOf(url: string, { connect, wait }: NodeAccess): JsonRpcClient {
  return new JsonRpcClient({ urls: [url], timeoutMs: requestTimeoutMs, connect, wait, onFailure: () => {} })
}

/** Connects to the first node that answers and serves the right chain. Throws the error of the last one otherwise. */
export async function openNode(access: NodeAccess, signal: AbortSignal): Promise<OpenNode> {
  let failure: unknown
  for (const url of access.urls) {
    const client = clientOf(url, access)
    try {
      const [head] = await client.batch([headCall], signal)
      const headHeight = headHeightIn(client.node, head)
      const identity = await readIdentity(client, access.chainId, signal)
      return { client, identity, headHeight, [Symbol.dispose]: () => client[Symbol.dispose]() }
    } catch (error) {
      client[Symbol.dispose]()
      signal.throwIfAborted()
      failure = error
    }
  }
  throw failure
}

/** Asks for the head until a node answers, or until it is no longer wanted. It reports no failure. */
export async function firstHead(
  options: NodeAccess & { readonly pollIntervalMs: number; readonly isWanted: () => boolean },
  signal: AbortSignal,
): Promise<Pick<OpenNode, 'identity' | 'headHeight'> | undefined> {
  while (!signal.aborted && options.isWanted()) {
    using node = await openNode(options, signal).catch(mayFail())
    if (node !== undefined) return { identity: node.identity, headHeight: node.headHeight }
    await pause(options.pollIntervalMs, signal).catch(mayFail())
  }
  return undefined
}

/** @throws CodedError `DETECT_NODE_ADDRESS`, which does not show the address: it may contain a key. */
export function validateAddress(url: string, place: string): void {
  if (/^(https?|wss?):$/.test(URL.parse(url)?.protocol ?? '')) return
  throw new CodedError('DETECT_NODE_ADDRESS', `${place} is not the address of a JSON-RPC node`, {
    hint: 'Use addresses that start with http://, https://, ws:// or wss://.',
  })
}

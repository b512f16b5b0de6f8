import type { Common } from '@ethereumjs/common'
import { createFeeMarket1559Tx } from '@ethereumjs/tx'
import { createAddressFromString } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import secp256k1 from 'secp256k1'
import { developmentAccount } from '../development-account.ts'
import { readChainState } from './chain-state.ts'
import { callBatch } from './json-rpc-client.ts'
import type { TrafficNode } from './node-rotation.ts'
import type { TransferDraft } from './transfer-mix.ts'

export type TransferOutcome =
  | { readonly state: 'accepted' }
  | { readonly state: 'refused'; readonly reason: RefusalReason; readonly message: string }

/** Maximum age of a known nonce, because a node does not report a reorg or transactions that its pool dropped. */
const nonceLifetimeMs = 5_000

/** Timeout of one request to a node. */
export const requestTimeoutMs = 10_000

interface SendOptions {
  readonly node: TrafficNode
  readonly senders: readonly Sender[]
  readonly common: Common
  readonly now: () => number
  readonly signal: AbortSignal
}

/**
 * Signs drafts and sends them to one node as one batch. Nonces are read first if they are unknown, too old or from
 * another node, or if the last transfer was refused or had no answer.
 *
 * @throws CodedError like {@link readChainState} and {@link callBatch}; `CHAIN_ID_DIFFERS` for a node of another chain.
 */
export async function sendTransfers(
  drafts: readonly TransferDraft[],
  options: SendOptions,
): Promise<readonly TransferOutcome[]> {
  const { node, senders, common, signal } = options
  const pairs = drafts.flatMap((draft) => {
    const sender = senders[draft.sender]
    return sender === undefined ? [] : [{ draft, sender }]
  })
  await refreshSenders({ ...options, senders: [...new Set(pairs.map(({ sender }) => sender))] })

  const calls = pairs.map(({ draft, sender }) => {
    const maxFeePerGasWei = 2n * sender.baseFeePerGasWei + draft.priorityFeePerGasWei
    const transfer = { ...draft, nonce: sender.nonce++, maxFeePerGasWei }
    const raw = signTransfer(transfer, sender.privateKey, common)
    return { method: 'eth_sendRawTransaction', params: [raw] }
  })
  try {
    const replies = await callBatch({ url: node.url, calls, timeoutMs: requestTimeoutMs, signal })
    return pairs.map(({ sender }, index) => {
      const reply = replies[index]
      if (reply === undefined || reply.ok) return { state: 'accepted' }
      sender.read = undefined
      return { state: 'refused', reason: refusalReason(reply.message), message: reply.message }
    })
  } catch (error) {
    for (const { sender } of pairs) sender.read = undefined
    throw error
  }
}

async function refreshSenders(options: SendOptions): Promise<void> {
  const { node, common, now, signal } = options
  const stale = options.senders.filter(({ read }) => read?.from !== node || now() - read.atMs > nonceLifetimeMs)
  if (stale.length === 0) return
  const addresses = stale.map(({ address }) => address)
  const state = await readChainState({ url: node.url, addresses, timeoutMs: requestTimeoutMs, signal })
  if (state.chainId !== Number(common.chainId())) {
    throw new CodedError(
      'CHAIN_ID_DIFFERS',
      `${node.url} has chain ID ${state.chainId}, but the nodes before it have ${common.chainId()}`,
      { hint: 'Configure only nodes of one chain.' },
    )
  }
  for (const [index, sender] of stale.entries()) {
    sender.nonce = state.nonces[index] ?? sender.nonce
    sender.baseFeePerGasWei = state.baseFeePerGasWei
    sender.read = { from: node, atMs: now() }
  }
}

/** Labels of the failure counter, with patterns for the messages of different clients. */
const reasons = [
  ['known', /already known|known transaction/i],
  ['nonce', /nonce/i],
  ['funds', /insufficient funds/i],
  ['pool-full', /pool.*full|full.*pool|pool limit/i],
  ['underpriced', /underpriced|fee|gas price/i],
  ['rate', /rate limit|too many requests/i],
] as const

type RefusalReason = (typeof reasons)[number][0] | 'other'

/** Returns the label for the message of a refused `eth_sendRawTransaction`. */
export function refusalReason(message: string): RefusalReason {
  return reasons.find(([, pattern]) => pattern.test(message))?.[0] ?? 'other'
}

interface Transfer extends Omit<TransferDraft, 'sender'> {
  readonly nonce: bigint
  readonly maxFeePerGasWei: bigint
}

const gasOfTransfer = 21_000n

/** Returns a transfer for `eth_sendRawTransaction`. Native code signs it 10 times as fast as JavaScript. */
export function signTransfer(transfer: Transfer, privateKey: Uint8Array, common: Common): `0x${string}` {
  const unsigned = createFeeMarket1559Tx(
    {
      chainId: common.chainId(),
      nonce: transfer.nonce,
      to: createAddressFromString(transfer.to),
      value: transfer.valueWei,
      gasLimit: gasOfTransfer,
      maxPriorityFeePerGas: transfer.priorityFeePerGasWei,
      maxFeePerGas: transfer.maxFeePerGasWei,
    },
    { common },
  )
  const { signature, recid } = secp256k1.ecdsaSign(unsigned.getHashedMessageToSign(), privateKey)
  const signed = unsigned.addSignature(BigInt(recid), signature.subarray(0, 32), signature.subarray(32))
  return `0x${Buffer.from(signed.serialize()).toString('hex')}`
}

/** An account that sends transfers, with its last known state. */
interface Sender {
  readonly privateKey: Uint8Array
  readonly address: string
  nonce: bigint
  baseFeePerGasWei: bigint
  /** Source and time of the nonce and base fee; undefined if they must be read again. */
  read: { readonly from: TrafficNode; readonly atMs: number } | undefined
}

/** Creates senders for the first `count` development accounts, with unknown nonces. */
export function createSenders(count: number): readonly Sender[] {
  return Array.from({ length: count }, (_, index) => ({
    ...developmentAccount(index),
    nonce: 0n,
    baseFeePerGasWei: 0n,
    read: undefined,
  }))
}

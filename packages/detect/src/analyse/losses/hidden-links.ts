import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { type Address, addressKey, addressZero, fullAddress, isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid } from '../history/ledger.ts'
import { type Holder, isBurnt, type NetTransfer } from './net-transfers.ts'

const movingTopics: ReadonlySet<string | undefined> = new Set(Object.values(transferTopics))
/** The place of the first argument's address in calldata. A wallet contract has the address that it calls there. */
const firstArgument = { start: 34, end: 74 }

/** Returns the transfers that a holder has given, or has probably caused, for what it got. */
export type Onward = (holder: Holder) => readonly NetTransfer[]

/**
 * Connects the holders that seem to give nothing with those that give and seem to get nothing, wherever the source cannot show
 * the link between them. Only another asset can be such a return, unless the holder is one of the repaid `lenders`.
 */
export function onwardIn(transfers: readonly NetTransfer[], event: ChainEvent, lenders: readonly Address[]): Onward {
  const { hasOnlyTransferLogs, internalTransfers } = event.subject.transaction
  const isUntraced = internalTransfers === undefined
  const wrapper = event.wraps[0]?.token
  const unexplained = transfers.filter(({ from }) => !from.isOwn && from.gets.length === 0)
  const mayHaveRun = runnersIn(event)
  const depositors = recipientsBeforeMints(event)

  const causedBy = ({ address, gets }: Holder): readonly NetTransfer[] => {
    if (lenders.some((lender) => isSameAddress(lender, address)) && mayHaveRun(address))
      return transfers.filter(({ to }) => to.isOwn)
    const isOtherAsset = ({ token }: NetTransfer) => !gets.some((got) => isSameAddress(got.token, token))
    const hasCoins = gets.some(({ token }) => token === undefined)
    // The coins of a deposit reach the pool through a router, although its tokens go there directly.
    if (hasOnlyTransferLogs && hasCoins)
      return transfers.filter((one) => isMint(one) || unexplained.includes(one)).filter(isOtherAsset)
    // An account's export lacks the transfers between others, and only a trace shows where coins go. A burn has no recipient.
    if (hasOnlyTransferLogs || (hasCoins && isUntraced) || gets.some(isBurnt)) return unexplained.filter(isOtherAsset)
    if (!mayHaveRun(address)) return []
    const mayHavePaidCoins = ({ from, token }: NetTransfer) =>
      isSameAddress(from.address, addressZero) ||
      (isUntraced && isMint({ from, token }) && isSameAddress(token, wrapper))
    const mayHaveIssued = (mint: NetTransfer) =>
      hasCoins || depositors.has(`${addressKey(mint.token)} ${addressKey(address)}`)
    // An issuer that has got a part of a deposit itself passes that on to the same pool.
    const isPooling = gets.some(({ from }) => !from.isOwn)
    return [
      ...unexplained.filter(mayHavePaidCoins),
      ...(isPooling ? transfers : unexplained).filter(
        (one) => isMint(one) && !mayHavePaidCoins(one) && mayHaveIssued(one),
      ),
    ].filter(isOtherAsset)
  }

  const caused = new Map<Holder, readonly NetTransfer[]>()
  return (holder) => {
    if (holder.gives.length > 0) return holder.gives
    const found = caused.get(holder) ?? causedBy(holder)
    caused.set(holder, found)
    return found
  }
}

function isMint({ from, token }: Pick<NetTransfer, 'from' | 'token'>): boolean {
  return !from.isOwn && isSameAddress(from.address, token)
}

/** Returns a test for the addresses that were called or have logged something. All pass it if the source has no other events. */
function runnersIn({ subject }: ChainEvent): (address: Address) => boolean {
  const { to, input = '', logs = [] } = subject.transaction
  if (logs.every(({ topics }) => movingTopics.has(topics[0]))) return () => true
  const called = `0x${input.slice(firstArgument.start, firstArgument.end).toLowerCase()}`
  const runners = new Set([to, called, ...logs.map(({ address }) => address)])
  return (address) => runners.has(fullAddress(address))
}

/** Pairs each minted token with the address that got the last transfer before it, as a pool does with a separate token for its shares. */
function recipientsBeforeMints({ movements }: ChainEvent): ReadonlySet<string> {
  const pairs = new Set<string>()
  let recipient: Address | undefined
  for (const { from, to, token } of movements) {
    if (isVoid(from)) pairs.add(`${addressKey(token)} ${addressKey(recipient)}`)
    else recipient = to
  }
  return pairs
}

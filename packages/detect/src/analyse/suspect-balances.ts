import type { AskNode } from '../read/sources/block-reader.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import { lossLevels } from './detectors/detector.ts'
import { leastPriceShare, maxSentByStranger, maxShareOfBalance } from './detectors/profit.ts'
import { unpaidTakings } from './detectors/unpaid-takings.ts'
import { isService } from './history/account.ts'
import { type Address, addressZero, fullAddress, isSameAddress } from './history/address.ts'
import type { Amount, AssetsOfChain } from './history/assets.ts'
import { isTokenCall } from './history/calls.ts'
import { balanceKey, chainEventOf } from './history/chain-event.ts'
import { isVoid, netOf, partyIn } from './history/ledger.ts'
import { balanceQuery } from './monitors/contract-facts.ts'
import { type Query, StateQueries } from './monitors/state-queries.ts'

/** The limit applies to the losses with and without a price separately. */
const maxLossesOfSuspect = 4
const weiPerCoin = 1e18
const totalSupplySelector = '0x18160ddd'

interface Loss extends Amount {
  /** Address zero if the tokens were minted. */
  readonly owner: Address
}

/** Returns the large losses that only a balance tells from a withdrawal: a young address takes them, or a busy wallet pays them. */
export function pricedLosses(transaction: Transaction, assetsOf: AssetsOfChain): Loss[] {
  const { nonce, input = '0x' } = transaction
  if (nonce === undefined) return []
  const isPayment = input === '0x' || isTokenCall(input.slice(0, 10))
  if (isPayment ? !isService({ earlierSent: Number(nonce) }) : nonce > maxSentByStranger) return []
  const { ledger, sender } = chainEventOf({ transaction }, assetsOf(transaction.chainId))
  const leastUsd = isPayment ? lossLevels.fortune / 10 : lossLevels.large
  const givenUsd = isPayment ? 0 : (partyIn(ledger, sender)?.lostUsd ?? 0)
  return ledger
    .filter(({ address }) => isSameAddress(address, sender) === isPayment)
    .filter(({ lostUsd, gainedUsd }) => Math.max(gainedUsd, givenUsd) < leastPriceShare * lostUsd)
    .flatMap(({ address: owner, changes }) =>
      changes.map(({ token, amount, usd = 0 }) => ({ owner, token, amount: -amount, usd: -usd })),
    )
    .filter(({ usd }) => usd >= leastUsd)
    .sort((one, other) => other.usd - one.usd)
    .slice(0, maxLossesOfSuspect)
}

/** Returns whether a contract unwraps much of its ether. Only a trace shows whether the coins then leave it. */
export function hasUnwrappedLoss(transaction: Transaction, assetsOf: AssetsOfChain): boolean {
  const assets = assetsOf(transaction.chainId)
  if (!transaction.logs?.some(({ address }) => address === assets.wrapper)) return false
  const { wraps, ledger, sender } = chainEventOf({ transaction }, assets)
  return wraps.some(({ from, token, amount }) => {
    const party = isSameAddress(from, sender) ? undefined : partyIn(ledger, from)
    if (party === undefined || party.changes.some((change) => change.amount > 0)) return false
    return (assets.usdOf({ token, amount: Math.min(amount, -netOf(party, token)) }) ?? 0) >= lossLevels.theft
  })
}

/** Returns the tokens without a price that a young address takes or mints without paying, the largest amounts first. */
export function unpricedLosses(transaction: Transaction, assetsOf: AssetsOfChain): Loss[] {
  const { nonce, logs, chainId } = transaction
  if (nonce === undefined || nonce > maxSentByStranger || !logs?.length) return []
  return unpaidTakings(chainEventOf({ transaction }, assetsOf(chainId)))
    .map(({ from: owner, token, amount }) => ({ owner, token, amount }))
    .sort((one, other) => other.amount - one.amount)
    .slice(0, maxLossesOfSuspect)
}

/** Adds to the suspects of one block what their losers held before, and the supply of tokens without a price. */
export async function withBalances(
  suspects: readonly Transaction[],
  ask: AskNode,
  assetsOf: AssetsOfChain,
): Promise<readonly Transaction[]> {
  const height = Number(suspects[0]?.blockNumber)
  const losses = suspects.map((transaction) => {
    const unpriced = unpricedLosses(transaction, assetsOf)
    const supplies = unpriced.map(({ token }) => ({ owner: addressZero, token, amount: 0 }))
    return [...pricedLosses(transaction, assetsOf), ...supplies, ...unpriced]
  })
  const queries = losses.flat().flatMap((loss) => [height - 1, height].map((at) => [queryOf(loss), at] as const))
  if (queries.length === 0) return suspects
  const state = new StateQueries(ask)
  await state.send(queries)
  return suspects.map((transaction, index) => {
    const balances = new Map<string, number>()
    for (const loss of losses[index] ?? []) {
      const [before, after] = [height - 1, height].map((at) => state.numberOf(queryOf(loss), at))
      if (before === undefined || after === undefined) continue
      const balance = isVoid(loss.owner) ? supplyBefore(loss, before, after) : balanceBefore(loss, before, after)
      if (balance === undefined) balances.delete(balanceKey(loss.owner, loss.token))
      else balances.set(balanceKey(loss.owner, loss.token), balance)
    }
    return balances.size === 0 ? transaction : { ...transaction, balances }
  })
}

function queryOf({ owner, token }: Loss): Query {
  if (token === undefined || !isVoid(owner)) return balanceQuery(fullAddress(owner), token && fullAddress(token))
  return { method: 'eth_call', params: [{ to: fullAddress(token), data: totalSupplySelector }] }
}

/** Derives the balance before a transaction from those around its block; `undefined` if they do not confirm the loss. */
function balanceBefore({ token, amount }: Loss, before: bigint, after: bigint): number | undefined {
  // A node that answers from its latest state gives the same balance twice, as does a token that forges its logs.
  if (before === after) return undefined
  const unit = token === undefined ? weiPerCoin : 1
  // Money that arrived earlier in this block is missing from the first balance.
  if (amount > (maxShareOfBalance * Number(before)) / unit) return undefined
  return Math.max(Number(before) / unit, Number(after) / unit + amount)
}

/** Does the same for a supply, which must have grown if tokens were minted. */
function supplyBefore({ amount: minted }: Loss, before: bigint, after: bigint): number | undefined {
  if (before === 0n || (minted > 0 && after <= before)) return undefined
  return Math.max(Number(before), Number(after) - minted)
}

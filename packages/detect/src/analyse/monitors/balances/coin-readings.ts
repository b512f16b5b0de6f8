import { netOf } from '../../history/ledger.ts'
import { causeOfLoss } from '../causes.ts'
import type { Block, KnownCoins, Request } from '../state-request.ts'
import type { Watch } from '../watches.ts'
import { addBalances, balanceKey, netIn, type Step } from './balance-steps.ts'

const weiPerCoin = 1e18
/** Amounts are doubles: a smaller share of a balance is an error of rounding. */
const roundingShare = 1e-9

/** The coins of a contract before and after a block; `undefined` where the node has not returned them. */
interface Coins {
  readonly before: number | undefined
  /** Whether `before` was remembered from an earlier block, so that a loss may have happened in any block since. */
  readonly isBeforeEarlier: boolean
  readonly after: number | undefined
  /** Whether `after` was read at this block, and not at the node's latest. */
  readonly isAfterExact: boolean
  /** The height of the previous reading. */
  readonly sinceHeight: number
  /** The net change that the transactions of the block show. */
  readonly seen: number
}

/**
 * Reads the coins of a contract. No log shows coins that a contract pays, so its balance is compared with what the
 * transactions explain.
 */
export function coinRequest(
  watch: Watch,
  known: KnownCoins | undefined,
  steps: readonly Step[],
  block: Block,
): Request {
  const { address } = watch
  const { height, state, next } = block
  const query = { method: 'eth_getBalance', params: [address] }
  const heights = known?.height === height - 1 && known.isExact ? [height] : [height - 1, height]
  const coinsAt = (at: number | 'latest') => {
    const wei = state.numberOf(query, at)
    return wei === undefined ? undefined : Number(wei) / weiPerCoin
  }
  const read = (): Coins => {
    const [previous, exact] = [coinsAt(height - 1), coinsAt(height)]
    const isBeforeEarlier = known !== undefined && hasLostSince(known, previous)
    // A loss up to the latest block is only put on the head, or on a transaction that involves the contract.
    const mayUseLatest = steps.length > 0 || block.isHead
    return {
      before: isBeforeEarlier ? known.amount : (previous ?? known?.amount),
      isBeforeEarlier,
      after: exact ?? (mayUseLatest ? coinsAt('latest') : undefined),
      isAfterExact: exact !== undefined,
      sinceHeight: known?.height ?? height - 1,
      seen: netIn(steps, undefined),
    }
  }
  const apply = () => {
    const coins = read()
    const isUnread = heights.some((at) => state.problemOf(query, at) !== undefined)
    addBalances({ address, token: undefined, balance: openingBalanceOf(coins), isUnread }, steps, block)
    remember(watch, coins, block)
    if (coins.after === undefined && !isUnread)
      next.problems.set(
        watch,
        `the node does not return the balances of block ${height}; those that the detector observed are used`,
      )
    addUnseenLoss(watch, coins, steps, block)
  }
  const isDecisive = () => steps.length > 0 || coinsAt(height) !== (coinsAt(height - 1) ?? known?.amount)
  return { queries: heights.map((at) => [query, at]), isDecisive, apply }
}

/** Returns whether coins may have left in blocks without state, or with stale state, before the previous one. */
function hasLostSince(known: KnownCoins, previous: number | undefined): boolean {
  if (previous === undefined) return !known.isExact && known.amount > 0
  return known.amount > (1 + roundingShare) * previous
}

/** Returns the balance before the block. Without a reading, it is what remains plus what was seen to leave. */
function openingBalanceOf({ before, after, seen }: Coins): number | undefined {
  return before ?? (after === undefined ? undefined : after - Math.min(0, seen))
}

function remember(watch: Watch, coins: Coins, { next, height }: Block): void {
  const { before, after, isAfterExact, sinceHeight, seen } = coins
  if (after !== undefined) next.coins.set(watch, { amount: after, height, isExact: isAfterExact })
  else if (before !== undefined) next.coins.set(watch, { amount: before + seen, height: sinceHeight, isExact: false })
}

/** Adds the loss that the transactions do not explain to the readings of its probable cause, or else of the block. */
function addUnseenLoss({ address }: Watch, coins: Coins, steps: readonly Step[], block: Block): void {
  const { before, isBeforeEarlier, after, isAfterExact, sinceHeight, seen } = coins
  if (before === undefined || after === undefined) return
  // An earlier reading of the latest balance may already contain the deposits of this block.
  const lost = before + (isAfterExact ? seen : Math.min(0, seen)) - after
  if (lost <= roundingShare * (after + Math.abs(seen))) return
  const isInBlock = isAfterExact && !isBeforeEarlier
  const cause = isInBlock || steps.length > 0 ? causeOfLoss(block.subjects, address) : undefined
  const key = balanceKey(address, undefined)
  const { unseenLosses, balances, unread } = block.readingsOf(cause)
  unseenLosses.set(address, {
    coins: lost,
    when: isInBlock ? `in block ${block.height}` : `after block ${sinceHeight}`,
  })
  balances.set(key, after + lost - netOf(steps.find(({ subject }) => subject === cause)?.party, undefined))
  if (!isInBlock) unread.add(key)
}

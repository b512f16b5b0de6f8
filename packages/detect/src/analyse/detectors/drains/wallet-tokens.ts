import { type Account, isService } from '../../history/account.ts'
import { type Address, isSameAddress, shortAddress } from '../../history/address.ts'
import { type ChainEvent, realBalanceOf } from '../../history/chain-event.ts'
import type { Movement } from '../../history/movement.ts'
import { hashOf } from '../../history/record-table.ts'
import { type Evidence, harmOfUsd, lossLevels, type Surroundings } from '../detector.ts'
import { shareText } from '../words.ts'
import { harmOfPayout, minPayouts, paysCustomers, walletOf } from './busy-wallet.ts'
import {
  minPauseSeconds,
  minShareOfBalance,
  suspectRecipientOf,
  suspectRecipients,
  unusualLoss,
  unusualPart,
} from './wallet-loss.ts'

/** The facts about a transfer of a token by its owner. */
interface TokenLoss extends Movement {
  readonly token: Address
  readonly wallet: Account
  readonly usd: number | undefined
  /** 0 unless a node has reported it, or a receipt of this token was observed. */
  readonly balance: number
  readonly realBalance: number | undefined
  readonly largest: number
  /** How much of the balance leaves. `passed-on` is all of a balance that has only just arrived. */
  readonly portion: 'all' | 'passed-on' | 'part' | 'unknown'
}

/**
 * Detects that nearly all units of a token go to a new address, if this is far more than the wallet had sent before, or
 * if several tokens follow one another.
 */
export function inspectTokens(event: ChainEvent, payment: Movement, surroundings: Surroundings): Evidence | undefined {
  const { history } = surroundings
  const { from, to, token, amount } = payment
  if (token === undefined || event.movements.length > 1 || !isSameAddress(from, event.sender)) return undefined
  const recipient = suspectRecipientOf(payment, event, surroundings)
  if (recipient === undefined) return undefined
  const loss = tokenLossOf({ from, to, token, amount }, event, surroundings)
  const { wallet, usd, portion } = loss
  if (wallet.sent === 0) return undefined
  // Only a busy wallet has such a damage. It counts whatever the wallet keeps, and whomever it usually pays.
  const busyHarm = Math.max(harmOfPayout(wallet, loss), isEmptiedAgain(loss, surroundings) ? 2 : 0)
  if (busyHarm === 0 && portion === 'part' && !isNonFungible(loss)) return undefined
  if (busyHarm === 0 && paysCustomers(history, wallet, history.paidBefore(from, to))) return undefined

  const tokens = countTokens(loss, surroundings)
  const isLarge = busyHarm > 0 || (portion === 'all' && loss.largest > 0 && amount >= unusualLoss * loss.largest)
  const isSeries = recipient === 'new' && tokens >= (portion === 'all' ? 2 : 3) - 0.5
  if (!isLarge && !isSeries) return undefined
  // One large payment may be a deposit at an exchange. A thief with the key takes one token after the other.
  const isLooted = tokens >= 1.5 && !isService(wallet) && (usd ?? 0) >= lossLevels.fortune / 10
  const harm = Math.max(isLooted ? 2 : 1, busyHarm)
  return {
    actor: event.sender,
    suspicion: 2 + tokens / 2,
    harm: usd === undefined ? harm : Math.min(harm, harmOfUsd(usd, true)),
    lossUsd: usd,
    roles: { victim: event.sender, thief: to, token },
    assumedNew: { address: to },
    movement: { amount, token },
    explain: (amountText) =>
      `${shortAddress(event.sender)} sent ${amountText({ amount, token })}${portionText(loss)} to ${shortAddress(to)}, ${suspectRecipients[recipient]}, ${isLarge ? comparisonText(loss) : 'as it did with other tokens before'}.`,
  }
}

function tokenLossOf(
  { from, to, token, amount }: Movement & { readonly token: Address },
  event: ChainEvent,
  { history, holdings, assets }: Surroundings,
): TokenLoss {
  const { balance: observed, largestSent: largest, receivedAt } = holdings.holdingOf(from, token)
  const realBalance = realBalanceOf(event, from, token)
  const balance = realBalance ?? observed
  const portion = portionOf(amount, balance, event.atSeconds - receivedAt)
  const usd = assets.usdOf({ amount, token })
  return { from, to, token, amount, wallet: walletOf(event, history), usd, balance, realBalance, largest, portion }
}

function portionOf(amount: number, balance: number, heldSeconds: number): TokenLoss['portion'] {
  if (balance <= 0) return 'unknown'
  if (amount < minShareOfBalance * balance) return 'part'
  return heldSeconds < minPauseSeconds ? 'passed-on' : 'all'
}

function takesAll({ portion }: TokenLoss): boolean {
  return portion === 'all' || portion === 'passed-on'
}

/** Non-fungible tokens move one by one. */
function isNonFungible({ amount }: TokenLoss): boolean {
  return amount === 1
}

/**
 * Returns whether a busy wallet sends all of a further token to an address that it has paid before. Even an exchange
 * does not pay one customer all that it was seen to hold, in one token after the other.
 */
function isEmptiedAgain(loss: TokenLoss, { history, holdings }: Surroundings): boolean {
  const { from, to, token, amount, wallet, largest, usd = Infinity } = loss
  const isSwept = takesAll(loss) && largest > 0 && amount >= unusualPart * largest && usd >= lossLevels.large
  if (!isSwept || wallet.payments < minPayouts / 2) return false
  return history.relationOf(from, to) !== undefined && holdings.holdingOf(to, token).balance === 0
}

/** Counts a token, and returns how many distinct ones the recipient has got from the wallet; 0 for a repeated one. */
function countTokens(loss: TokenLoss, { repeat }: Surroundings): number {
  const { from, to, token } = loss
  const isAnother = isNonFungible(loss) || repeat(to, hashOf(from.tail, token.tail)).count === 1
  return isAnother ? repeat(to, from.tail).count : 0
}

function portionText(loss: TokenLoss): string {
  return takesAll(loss) ? `, ${shareText(loss.amount / loss.balance, loss.realBalance)},` : ''
}

function comparisonText({ amount, largest }: TokenLoss): string {
  return `and was never seen to send ${amount >= unusualLoss * largest ? 'a fifth' : 'half'} as many before`
}

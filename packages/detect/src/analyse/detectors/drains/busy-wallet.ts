import { type Account, isService } from '../../history/account.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import type { History, PaidBefore } from '../../history/history.ts'
import { lossLevels, manyVictims } from '../detector.ts'
import { maxShareOfBalance } from '../profit.ts'
import { minShareOfBalance, unusualPart } from './wallet-loss.ts'

/** Maximum number of transactions and recipients of a busy trader. */
const maxSent = 2_000
const maxRecipients = 3
const minSendersOfExchange = 10
/** Number of payments after which the usual amounts of a busy account are known. */
export const minPayouts = 20
/** Number of such payments for a large exchange, which has sent more than `sentByExchange` transactions. */
const payoutsOfExchange = 1_000
export const sentByExchange = 100_000
/** A smaller share of the transactions of a wallet does not show its usual amounts. */
const minSeenShare = 0.01
/** Minimum ratio to its largest payment. */
const unusualPayout = 10

/** Returns the account of the sender, with all transactions that its nonce shows and the history does not. */
export function walletOf(event: ChainEvent, history: History): Account {
  const account = history.accountOf(event.sender)
  const unseen = Number(event.subject.transaction.nonce ?? 0) - account.payments
  return isService({ earlierSent: unseen }) ? { ...account, earlierSent: unseen } : account
}

/** Returns the damage if a payment of a busy wallet is beyond what it pays its customers, else 0. */
export function harmOfPayout(
  wallet: Account,
  payment: {
    readonly amount: number
    readonly largest: number
    readonly balance: number
    readonly usd: number | undefined
  },
): number {
  const { amount, largest, balance, usd } = payment
  if (!hasUsualAmounts(wallet, isAllOf(balance, amount), usd) || largest === 0) return 0
  const ratio = amount / largest
  const isEmptied = isAllOf(balance, amount)
  const isLargeLoss = (usd ?? 0) >= lossLevels.large
  if (ratio < (isEmptied && (holdsForMany(wallet) || isLargeLoss) ? unusualPart : unusualPayout)) return 0
  const most = 2 + Number(holdsForMany(wallet))
  // Without nonces, a wallet with so many payments may be an exchange.
  if (!isService(wallet) && wallet.sentWithoutNonce === 0) return most
  // The largest of the few payments that were seen says little about an exchange, which pays millions every day.
  if (usd === undefined) return isEmptied ? most : Number(!isService(wallet))
  const isBarelyKnown = isBarelyKnownExchange(wallet)
  if (usd < lossLevels.fortune / 10) return isEmptied && isLargeLoss && !isBarelyKnown ? 2 : Number(!isService(wallet))
  const isFortune = usd >= lossLevels.fortune && (isEmptied || !isBarelyKnown)
  const isGlimpsed = wallet.payments < Math.min(payoutsOfExchange, minSeenShare * wallet.earlierSent)
  const takesAllSeen = balance > 0 && amount >= minShareOfBalance * balance
  if (isGlimpsed && !takesAllSeen && !isFortune && usd < 10 * lossLevels.fortune) return 1
  // The wallet may have held more than was observed.
  const isAllObserved = isEmptied || (!isBarelyKnown && !isFortune && amount > balance)
  const signs = [isAllObserved, ratio >= unusualPayout ** 2, isFortune, usd >= 10 * lossLevels.fortune]
  return Math.min(most, 1 + signs.filter(Boolean).length)
}

/** Returns whether enough payments were seen to judge another. Half as many do if a large balance leaves at once. */
export function hasUsualAmounts({ payments }: Account, isEmptied: boolean, usd = 0): boolean {
  return payments >= (isEmptied && usd >= lossLevels.fortune / 10 ? minPayouts / 2 : minPayouts)
}

/** An amount above the observed balance shows that the balance is not known. */
export function isAllOf(balance: number, amount: number): boolean {
  return amount >= minShareOfBalance * balance && amount <= maxShareOfBalance * balance
}

/** The hot wallet of an exchange holds the money of its customers. */
export function holdsForMany({ senders }: Account): boolean {
  return senders >= manyVictims - 0.5
}

/** Returns whether an exchange has sent far more transactions than were seen. */
export function isBarelyKnownExchange({ earlierSent, payments }: Pick<Account, 'earlierSent' | 'payments'>): boolean {
  return earlierSent > sentByExchange && payments < payoutsOfExchange
}

/** Returns whether a busy account pays customers. One that pays exchanges is a trader and can be drained like others. */
export function paysCustomers(history: History, account: Account, { previous }: PaidBefore): boolean {
  if (!isService(account)) return false
  const isTrader = previous !== undefined && history.accountOf(previous).senders > minSendersOfExchange
  return !isTrader || account.earlierSent > maxSent || account.recipients > maxRecipients
}

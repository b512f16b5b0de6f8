import { type Account, isUnused } from '../../history/account.ts'
import { type Address, shortAddress } from '../../history/address.ts'
import { type ChainEvent, realBalanceOf } from '../../history/chain-event.ts'
import type { PaidBefore } from '../../history/history.ts'
import type { Movement } from '../../history/movement.ts'
import { type Evidence, harmOf, lossLevels, type Surroundings } from '../detector.ts'
import { coinsText } from '../words.ts'
import { harmOfPayout, hasUsualAmounts, holdsForMany, isAllOf, paysCustomers, walletOf } from './busy-wallet.ts'
import {
  minPauseSeconds,
  minShareOfBalance,
  suspectRecipientOf,
  suspectRecipients,
  unusualLoss,
  unusualPart,
} from './wallet-loss.ts'

const passThroughSeconds = 86_400
/** Payments to two new addresses within this time belong together. */
const maxPauseSeconds = 3_600
/** A payment of at most this many fees is a test. */
const feesOfPayment = 10
/** Minimum suspicion. People often pay a new address, sometimes more than ever before, but rarely all of a fortune. */
const minSuspicion = 3

/** The consecutive payments that a payment continues: `inRow` is their sum, and `largest` the most paid before them. */
interface Row extends PaidBefore {
  /** The new address that got them, if it is not the recipient of this payment. */
  readonly otherRecipient?: Address | undefined
}

/** A payment of coins together with the row that it continues. */
interface CoinLoss {
  readonly wallet: Account
  readonly row: Row
  readonly paid: number
  readonly amount: number
  readonly usd: number | undefined
  /** The balance before the row; 0 if it is unknown. */
  readonly balance: number
  readonly suspicion: number
}

type Damage = Pick<Evidence, 'harm' | 'lossUsd'>

/** Detects an unusually large payment, or several that follow one another, to one or two new addresses. */
export function inspectCoins(event: ChainEvent, payment: Movement, surroundings: Surroundings): Evidence | undefined {
  const { history, assets } = surroundings
  const { sender } = event
  const { to, amount: paid } = payment
  const recipient = suspectRecipientOf(payment, event, surroundings)
  if (recipient === undefined) return undefined
  const wallet = walletOf(event, history)
  const before = history.paidBefore(sender, to)
  const held = realBalanceOf(event, sender, undefined) ?? wallet.balance
  const isBusy = hasUsualAmounts(wallet, isAllOf(held, paid), assets.usdOf(payment))
  if (!isBusy && paysCustomers(history, wallet, before)) return undefined
  for (const row of rowsOf(before, event, surroundings)) {
    // An address that has only made a test payment probably belongs to an exchange.
    if (row.largest <= feesOfPayment * event.paymentFee) continue
    const amount = row.inRow + paid
    const usd = assets.usdOf({ amount, token: undefined })
    // The observed balance ends at 0, so earlier parts count only if it has covered them.
    const balance = held > 0 ? held + row.inRow : 0
    // One point for each tenfold of the wallet's largest payment, and for each tenfold of rarity on the chain.
    const suspicion = 1 + Math.log10(amount / row.largest) - Math.log10(history.shareOfLarger(amount))
    const loss = { wallet, row, paid, amount, usd, balance, suspicion }
    const damage = isBusy ? damageToBusyWallet(loss, surroundings) : damageToQuietWallet(loss, event, surroundings)
    if (damage === undefined) continue
    // What went to another recipient counts as evidence, but this recipient did not get it.
    const received = row.otherRecipient ? paid : amount
    return {
      actor: sender,
      suspicion,
      ...damage,
      roles: { victim: sender, thief: to },
      assumedNew: { address: to },
      movement: { amount: received, token: undefined },
      explain: () =>
        `${shortAddress(sender)} sent ${coinsText(received, assets)} to ${shortAddress(to)}, ${suspectRecipients[recipient]},${earlierPaymentsText(row, surroundings)}.`,
    }
  }
  return undefined
}

/** Returns the row to this recipient, and also that to the previous one if a thief may split the loot between the two. */
function rowsOf(before: PaidBefore, { sender, atSeconds }: ChainEvent, { history }: Surroundings): Row[] {
  const { previous, lastAt } = before
  if (previous === undefined || atSeconds - lastAt > maxPauseSeconds || !isUnused(history.accountOf(previous)))
    return [before]
  const row = history.paidBefore(sender, previous)
  return [before, { ...row, otherRecipient: row.inRow > 0 ? previous : undefined }]
}

/** Judges the loss of a wallet whose usual amounts are known, such as the hot wallet of an exchange. */
function damageToBusyWallet(loss: CoinLoss, { history }: Surroundings): Damage | undefined {
  const { wallet, row, paid, amount, usd, balance, suspicion } = loss
  // It goes on paying its customers after a large payment.
  if (row.otherRecipient && paid < unusualPart * row.largest) return undefined
  const payoutHarm = harmOfPayout(wallet, { amount, largest: row.largest, balance, usd })
  if (payoutHarm === 0) return undefined
  // An emptied hot wallet is a theft even on a chain on which such amounts are common.
  const isEmptied = payoutHarm >= 2 && (usd ?? 0) >= lossLevels.large && isAllOf(balance, amount)
  if (suspicion < minSuspicion && !isEmptied) return undefined
  const mostHarm = 1 + Math.max(Number(isEmptied), harmOf(history, amount)) + Number(holdsForMany(wallet))
  return { harm: Math.min(payoutHarm, mostHarm), lossUsd: usd }
}

/** Judges the loss of a wallet with few payments, such as that of a person. */
function damageToQuietWallet(loss: CoinLoss, event: ChainEvent, surroundings: Surroundings): Damage | undefined {
  const { wallet, row, amount, usd, balance, suspicion } = loss
  if (amount < unusualLoss * row.largest || amount < minShareOfBalance * (wallet.balance + row.inRow)) return undefined
  if (suspicion < minSuspicion) return undefined
  // The owner has tried the recipient with a usual amount first.
  if (row.inRow > 0 && row.inRow < unusualPart * row.largest) return undefined
  // An address that is emptied right after its first use probably belongs to an exchange.
  if (wallet.earlierSent === 0 && event.atSeconds - row.lastAt < minPauseSeconds) return undefined
  if (hasJustArrived(loss, event, surroundings)) return undefined
  // Without nonces, an exchange looks like a wallet until many of its payments were seen.
  const mayBeExchange =
    wallet.sentWithoutNonce > 0 && !isAllOf(balance, amount) && (usd ?? Infinity) < lossLevels.fortune / 10
  return { harm: 1 + (mayBeExchange ? 0 : harmOf(surroundings.history, amount)), lossUsd: undefined }
}

/** Returns whether most of the coins arrived within a day, so that the wallet only passes them on. */
function hasJustArrived({ wallet, row, amount }: CoinLoss, event: ChainEvent, { history }: Surroundings): boolean {
  const isRecent = (sinceSeconds: number) => event.atSeconds - sinceSeconds < passThroughSeconds
  if (isRecent(wallet.firstSeenAt) && wallet.balance + row.inRow > amount / 2) return true
  return history.sourcesOf(event.sender).some((source) => source.amount > amount / 2 && isRecent(source.atSeconds))
}

function earlierPaymentsText({ otherRecipient, inRow, largest }: Row, { assets }: Surroundings): string {
  const otherPart = otherRecipient ? ` after ${coinsText(inRow, assets)} to ${shortAddress(otherRecipient)},` : ''
  return `${otherPart} and was seen to pay at most ${coinsText(largest, assets)} before`
}

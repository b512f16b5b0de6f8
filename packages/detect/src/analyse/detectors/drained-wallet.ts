import { type Account, isService, isUnused } from '../history/account.ts'
import { type Address, isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { History, PaidBefore } from '../history/history.ts'
import type { Movement } from '../history/movement.ts'
import { hashOf } from '../history/record-table.ts'
import { type Detector, type Evidence, harmOf, manyVictims, type Surroundings } from './detector.ts'
import { coinsText } from './words.ts'

const passThroughSeconds = 86_400
const minPauseSeconds = 300
/** Maximum number of transactions and recipients of a busy trader. */
const maxSent = 2_000
const maxRecipients = 3
const minSendersOfExchange = 10
/** Number of payments after which the usual amounts of a busy account are known. */
const minPayouts = 20
/** Minimum ratio to its largest payment. */
const unusualPayout = 10
/** Payments to two new addresses within this time belong together. */
const maxPauseSeconds = 3_600
const feesOfPayment = 10
/** Below 1, so that a theft in several parts is detected before the last one. */
const minShareOfBalance = 0.7
/** Minimum ratio of the loss to the largest earlier payment. */
const unusualLoss = 5
/** Minimum suspicion. People often pay somebody new, sometimes more than ever before, but rarely all of a fortune. */
const minSuspicion = 3
/** The same for the first part of a loss in several parts. */
const unusualPart = 2

/** Detects a wallet with a history of smaller payments that sends nearly all its coins or tokens to a new address. */
export const drainedWallet: Detector = {
  name: 'drained-wallet',
  nextStep: 'Ask the owner whether this was intended; if not, move what is left to a new wallet.',
  inspect(event, surroundings) {
    const { movements, selector } = event
    const [movement] = movements
    if (movement === undefined) return undefined
    if (movement.token !== undefined) return inspectTokens(event, movement, surroundings)
    return selector === '0x' ? inspectCoins(event, movement, surroundings) : undefined
  },
}

/** Detects an unusually large payment, or several that follow one another, to one or two new addresses. */
function inspectCoins(
  { sender, atSeconds, paymentFee }: ChainEvent,
  { to, amount: paid }: Movement,
  { history }: Surroundings,
): Evidence | undefined {
  const wallet = history.accountOf(sender)
  if (!isUnused(history.accountOf(to))) return undefined
  const before = history.paidBefore(sender, to)
  const { previous } = before
  const isBusy = wallet.payments >= minPayouts
  if (paysCustomers(history, sender, before) && !isBusy) return undefined
  const isSplit =
    previous !== undefined && atSeconds - before.lastAt <= maxPauseSeconds && isUnused(history.accountOf(previous))
  const rows = isSplit ? [before, history.paidBefore(sender, previous)] : [before]
  for (const { largest, lastAt, inRow } of rows) {
    if (inRow > 0 && inRow < unusualPart * largest) continue
    // An address that only made a test payment, or is emptied right after its first use, probably belongs to an
    // exchange.
    const isWallet =
      largest > feesOfPayment * paymentFee &&
      (isBusy || wallet.earlierSent > 0 || atSeconds - lastAt >= minPauseSeconds)
    const amount = inRow + paid
    const isLoss = isBusy
      ? amount >= unusualPayout * largest
      : amount >= unusualLoss * largest && amount >= minShareOfBalance * (wallet.balance + inRow)
    const suspicion = 1 + Math.log10(amount / largest) - Math.log10(history.shareOfLarger(amount))
    if (!isWallet || !isLoss || suspicion < minSuspicion) continue
    const isRecent = (since: number) => atSeconds - since < passThroughSeconds
    const hasJustArrived =
      (isRecent(wallet.firstSeenAt) && wallet.balance + inRow > amount / 2) ||
      history.sourcesOf(sender).some((source) => source.amount > amount / 2 && isRecent(source.atSeconds))
    if (!isBusy && hasJustArrived) continue
    return {
      actor: sender,
      suspicion,
      harm: 1 + harmOf(history, amount) + Number(isBusy && holdsForMany(wallet)),
      roles: { victim: sender, thief: to },
      movement: { amount, token: undefined },
      explain: () =>
        `${shortAddress(sender)} sent ${coinsText(amount)} to ${shortAddress(to)}, a new address, and had paid at most ${coinsText(largest)} before.`,
    }
  }
  return undefined
}

/** The hot wallet of an exchange holds the money of its customers. */
function holdsForMany({ senders }: Account): boolean {
  return senders >= manyVictims - 0.5
}

/**
 * Detects that nearly all units of a token go to a new address, if this is far more than the wallet had sent before, or
 * if several tokens follow one another.
 */
function inspectTokens(
  { sender, movements, atSeconds }: ChainEvent,
  { to, from, token, amount }: Movement,
  { history, holdings, repeat }: Surroundings,
): Evidence | undefined {
  if (token === undefined || movements.length > 1 || !isSameAddress(from, sender)) return undefined
  const { balance, largestSent, receivedAt } = holdings.holdingOf(sender, token)
  // Without an observed receipt of this token, the balance is unknown.
  const isAll = balance > 0 && amount >= minShareOfBalance * balance
  // Non-fungible tokens move one by one.
  const isUnique = amount === 1
  const wallet = history.accountOf(sender)
  const isPayout = wallet.payments >= minPayouts && largestSent > 0 && amount >= unusualPayout * largestSent
  if (balance > 0 && !isAll && !isUnique && !isPayout) return undefined
  const isPassedOn = balance > 0 && atSeconds - receivedAt < minPauseSeconds
  if (wallet.sent === 0 || !isUnused(history.accountOf(to))) return undefined
  if (!isPayout && paysCustomers(history, sender, history.paidBefore(sender, to))) return undefined
  // Count distinct tokens, not repeated transfers of the same one.
  const isAnother = isUnique || repeat(to, hashOf(sender.tail, token.tail)).count === 1
  const count = isAnother ? repeat(to, sender.tail).count : 0
  const isLarge = isPayout || (isAll && !isPassedOn && largestSent > 0 && amount >= unusualLoss * largestSent)
  if (!isLarge && count < (isAll && !isPassedOn ? 2 : 3) - 0.5) return undefined
  return {
    actor: sender,
    suspicion: 2 + count / 2,
    harm: isPayout ? 2 + Number(holdsForMany(wallet)) : 1,
    roles: { victim: sender, thief: to, token },
    movement: { amount, token },
    explain: (amountText) =>
      `${shortAddress(sender)} sent ${isAll ? 'nearly all its ' : ''}${amountText({ amount, token })} to ${shortAddress(to)}, a new address, ${isLarge ? 'and had never sent a fifth as many before' : 'as it did with other tokens before'}.`,
  }
}

/** Returns whether a busy account pays customers. One that pays exchanges is a trader and can be drained like others. */
function paysCustomers(history: History, sender: Address, { previous }: PaidBefore): boolean {
  const account = history.accountOf(sender)
  if (!isService(account)) return false
  const isTrader = previous !== undefined && history.accountOf(previous).senders > minSendersOfExchange
  return !isTrader || account.earlierSent > maxSent || account.recipients > maxRecipients
}

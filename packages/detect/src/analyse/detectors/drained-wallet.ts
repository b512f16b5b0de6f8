import { type Account, isService, isUnused } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { type ChainEvent, realBalanceOf } from '../history/chain-event.ts'
import type { History, PaidBefore } from '../history/history.ts'
import { isVoid } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { hashOf } from '../history/record-table.ts'
import {
  type Detector,
  type Evidence,
  harmOf,
  harmOfUsd,
  isToStranger,
  lossLevels,
  manyVictims,
  type Surroundings,
  sentBefore,
} from './detector.ts'
import { maxShareOfBalance } from './profit.ts'
import { coinsText, shareText, unseenAddress } from './words.ts'

const untrusted = 'an address that it has not trusted with such an amount'

const passThroughSeconds = 86_400
const minPauseSeconds = 300
/** Maximum number of transactions and recipients of a busy trader. */
const maxSent = 2_000
const maxRecipients = 3
const minSendersOfExchange = 10
/** Number of payments after which the usual amounts of a busy account are known. */
const minPayouts = 20
/** Number of such payments for a large exchange, which has sent more than `sentByExchange` transactions. */
const payoutsOfExchange = 1_000
export const sentByExchange = 100_000
/** A smaller share of the transactions of a wallet does not show its usual amounts. */
const minSeenShare = 0.01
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
/** Minimum ratio to the largest earlier payment for the first part of a loss in several parts. */
const unusualPart = 2
/** A regular recipient has got this many payments, the first of them this long ago. */
const regular = { payments: 3, seconds: 3 * 86_400 }

/** Detects a wallet with a history of smaller payments that sends nearly all its coins or tokens to a new address. */
export const drainedWallet: Detector = {
  name: 'drained-wallet',
  nextStep: 'Ask the owner whether this was intended; if not, move what is left to a new wallet.',
  inspect(event, surroundings) {
    const { movements, selector } = event
    const [movement] = movements
    if (movement === undefined || isVoid(event.sender)) return undefined
    if (movement.token === undefined && selector !== '0x') return undefined
    const evidence = (movement.token === undefined ? inspectCoins : inspectTokens)(event, movement, surroundings)
    return evidence && limitedForExchanges(evidence, event, surroundings)
  },
}

/** Limits the severity for an exchange or an issuer, whose few observed payments show neither its habits nor its balance. */
function limitedForExchanges(evidence: Evidence, event: ChainEvent, { history, hasOwnLoss }: Surroundings): Evidence {
  const { payments } = history.accountOf(event.sender)
  if (!isBarelyKnownExchange({ payments, earlierSent: sentBefore(event, history) }) || hasOwnLoss(event))
    return evidence
  const { harm = 0, lossUsd = 0, movement } = evidence
  const isBalanceKnown = realBalanceOf(event, event.sender, movement?.token) !== undefined
  if (lossUsd >= (isBalanceKnown ? 1 : 10) * lossLevels.fortune) return evidence
  return { ...evidence, harm: Math.min(harm, lossUsd < lossLevels.fortune ? 1 : 2) }
}

function isBarelyKnownExchange({ earlierSent, payments }: Pick<Account, 'earlierSent' | 'payments'>): boolean {
  return earlierSent > sentByExchange && payments < payoutsOfExchange
}

/** Detects an unusually large payment, or several that follow one another, to one or two new addresses. */
function inspectCoins(event: ChainEvent, movement: Movement, surroundings: Surroundings): Evidence | undefined {
  const { to, amount: paid } = movement
  const { history, assets } = surroundings
  const { sender, atSeconds, paymentFee } = event
  const wallet = walletOf(event, history)
  const isNew = isNewRecipient(movement, event, surroundings)
  if (!isNew && !isToStranger(movement, surroundings)) return undefined
  const before = history.paidBefore(sender, to)
  const { previous } = before
  const held = realBalanceOf(event, sender, undefined) ?? wallet.balance
  const isBusy = hasUsualAmounts(wallet, isAllOf(held, paid), assets.usdOf({ amount: paid, token: undefined }))
  if (paysCustomers(history, wallet, before) && !isBusy) return undefined
  const isSplit =
    previous !== undefined && atSeconds - before.lastAt <= maxPauseSeconds && isUnused(history.accountOf(previous))
  const rows = isSplit ? [before, history.paidBefore(sender, previous)] : [before]
  for (const { largest, lastAt, inRow } of rows) {
    if (!isBusy && inRow > 0 && inRow < unusualPart * largest) continue
    // A busy wallet goes on paying its customers after a large payment.
    if (isBusy && isSplit && inRow > 0 && paid < unusualPart * largest) continue
    // An address that only made a test payment, or is emptied right after its first use, probably belongs to an
    // exchange.
    const isWallet =
      largest > feesOfPayment * paymentFee &&
      (isBusy || wallet.earlierSent > 0 || atSeconds - lastAt >= minPauseSeconds)
    const amount = inRow + paid
    const lossUsd = assets.usdOf({ amount, token: undefined })
    // The observed balance ends at 0, so earlier parts count only if it has covered them.
    const balance = held > 0 ? held + inRow : 0
    const payoutHarm = harmOfPayout(wallet, { amount, largest, balance, usd: lossUsd })
    const isLoss = isBusy
      ? payoutHarm > 0
      : amount >= unusualLoss * largest && amount >= minShareOfBalance * (wallet.balance + inRow)
    const suspicion = 1 + Math.log10(amount / largest) - Math.log10(history.shareOfLarger(amount))
    // An emptied hot wallet is a theft even on a chain on which such amounts are common.
    const isTheft = isBusy && payoutHarm >= 2 && (lossUsd ?? 0) >= lossLevels.large && isAllOf(balance, amount)
    if (!isWallet || !isLoss || (suspicion < minSuspicion && !isTheft)) continue
    const isRecent = (since: number) => atSeconds - since < passThroughSeconds
    const hasJustArrived =
      (isRecent(wallet.firstSeenAt) && wallet.balance + inRow > amount / 2) ||
      history.sourcesOf(sender).some((source) => source.amount > amount / 2 && isRecent(source.atSeconds))
    if (!isBusy && hasJustArrived) continue
    // Without nonces, an exchange looks like a wallet until many of its payments were seen.
    const mayBeExchange =
      wallet.sentWithoutNonce > 0 && !isAllOf(balance, amount) && (lossUsd ?? Infinity) < lossLevels.fortune / 10
    // What went to the previous recipient counts as evidence, but this recipient did not get it.
    const isShared = isSplit && inRow > 0
    const received = isShared ? paid : amount
    const otherPart = isShared ? ` after ${coinsText(inRow, assets)} to ${shortAddress(previous)},` : ''
    return {
      actor: sender,
      suspicion,
      harm: isBusy
        ? Math.min(payoutHarm, 1 + Math.max(Number(isTheft), harmOf(history, amount)) + Number(holdsForMany(wallet)))
        : 1 + (mayBeExchange ? 0 : harmOf(history, amount)),
      lossUsd: isBusy ? lossUsd : undefined,
      roles: { victim: sender, thief: to },
      assumedNew: { address: to },
      movement: { amount: received, token: undefined },
      explain: () =>
        `${shortAddress(sender)} sent ${coinsText(received, assets)} to ${shortAddress(to)}, ${isNew ? unseenAddress : untrusted},${otherPart} and was seen to pay at most ${coinsText(largest, assets)} before.`,
    }
  }
  return undefined
}

/** Returns whether a recipient looks unused, and is no regular one of a listed wallet, such as its custodian. */
function isNewRecipient(
  { from, to }: Movement,
  { atSeconds }: ChainEvent,
  { history, isListed }: Surroundings,
): boolean {
  if (!isUnused(history.accountOf(to))) return false
  const relation = isListed(from) ? history.relationOf(from, to) : undefined
  return relation === undefined || relation.paid < regular.payments || atSeconds - relation.firstAt < regular.seconds
}

/** Returns the account of the sender, with all transactions that its nonce shows and the history does not. */
function walletOf(event: ChainEvent, history: History): Account {
  const account = history.accountOf(event.sender)
  const unseen = Number(event.subject.transaction.nonce ?? 0) - account.payments
  return isService({ earlierSent: unseen }) ? { ...account, earlierSent: unseen } : account
}

/** Returns the damage if a payment of a busy wallet is beyond what it pays its customers, else 0. */
function harmOfPayout(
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
function hasUsualAmounts({ payments }: Account, isEmptied: boolean, usd = 0): boolean {
  return payments >= (isEmptied && usd >= lossLevels.fortune / 10 ? minPayouts / 2 : minPayouts)
}

/** An amount above the observed balance shows that the balance is not known. */
function isAllOf(balance: number, amount: number): boolean {
  return amount >= minShareOfBalance * balance && amount <= maxShareOfBalance * balance
}

/** The hot wallet of an exchange holds the money of its customers. */
function holdsForMany({ senders }: Account): boolean {
  return senders >= manyVictims - 0.5
}

/**
 * Detects that nearly all units of a token go to a new address, if this is far more than the wallet had sent before, or
 * if several tokens follow one another.
 */
function inspectTokens(event: ChainEvent, movement: Movement, surroundings: Surroundings): Evidence | undefined {
  const { to, from, token, amount } = movement
  const { history, holdings, repeat, assets } = surroundings
  const { sender, movements, atSeconds } = event
  if (token === undefined || movements.length > 1 || !isSameAddress(from, sender)) return undefined
  const { balance: observed, largestSent, receivedAt } = holdings.holdingOf(sender, token)
  const realBalance = realBalanceOf(event, sender, token)
  const balance = realBalance ?? observed
  // Without the word of a node or an observed receipt of this token, the balance is unknown.
  const isAll = balance > 0 && amount >= minShareOfBalance * balance
  // Non-fungible tokens move one by one.
  const isUnique = amount === 1
  const wallet = walletOf(event, history)
  const usd = assets.usdOf({ amount, token })
  const payoutHarm = harmOfPayout(wallet, { amount, largest: largestSent, balance, usd })
  const isPayout = payoutHarm > 0
  if (balance > 0 && !isAll && !isUnique && !isPayout) return undefined
  const isPassedOn = balance > 0 && atSeconds - receivedAt < minPauseSeconds
  const isNew = isNewRecipient(movement, event, surroundings)
  if (wallet.sent === 0 || !(isNew || isToStranger(movement, surroundings))) return undefined
  // Even an exchange does not pay one customer all that it was seen to hold, in one token after the other.
  const isSwept =
    isAll && largestSent > 0 && amount >= unusualPart * largestSent && (usd ?? Infinity) >= lossLevels.large
  const isEmptiedAgain =
    isSwept &&
    wallet.payments >= minPayouts / 2 &&
    history.relationOf(sender, to) !== undefined &&
    holdings.holdingOf(to, token).balance === 0
  if (!isPayout && !isEmptiedAgain && paysCustomers(history, wallet, history.paidBefore(sender, to))) return undefined
  // Count distinct tokens, not repeated transfers of the same one.
  const isAnother = isUnique || repeat(to, hashOf(sender.tail, token.tail)).count === 1
  const count = isAnother ? repeat(to, sender.tail).count : 0
  const isLarge =
    isPayout || isEmptiedAgain || (isAll && !isPassedOn && largestSent > 0 && amount >= unusualLoss * largestSent)
  if (!isLarge && (!isNew || count < (isAll && !isPassedOn ? 2 : 3) - 0.5)) return undefined
  // One large payment may be a deposit at an exchange. A thief with the key takes one token after the other.
  const isLooted = count >= 1.5 && !isService(wallet) && (usd ?? 0) >= lossLevels.fortune / 10
  const harm = Math.max(isLooted || isEmptiedAgain ? 2 : 1, payoutHarm)
  return {
    actor: sender,
    suspicion: 2 + count / 2,
    harm: usd === undefined ? harm : Math.min(harm, harmOfUsd(usd, true)),
    lossUsd: usd,
    roles: { victim: sender, thief: to, token },
    assumedNew: { address: to },
    movement: { amount, token },
    explain: (amountText) =>
      `${shortAddress(sender)} sent ${amountText({ amount, token })}${isAll ? `, ${shareText(amount / balance, realBalance)},` : ''} to ${shortAddress(to)}, ${isNew ? unseenAddress : untrusted}, ${isLarge ? `and was never seen to send ${amount >= unusualLoss * largestSent ? 'a fifth' : 'half'} as many before` : 'as it did with other tokens before'}.`,
  }
}

/** Returns whether a busy account pays customers. One that pays exchanges is a trader and can be drained like others. */
function paysCustomers(history: History, account: Account, { previous }: PaidBefore): boolean {
  if (!isService(account)) return false
  const isTrader = previous !== undefined && history.accountOf(previous).senders > minSendersOfExchange
  return !isTrader || account.earlierSent > maxSent || account.recipients > maxRecipients
}

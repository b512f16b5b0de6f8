import { paymentScore } from '../../models/payment-score.ts'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { Payment } from '../../read/features/payment.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { addressZero, fullAddress, isSameAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { netOf, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { isForgeable } from '../history/trust.ts'
import type { Lessons } from '../lessons.ts'
import type { PartyContext } from '../losses/own-movements.ts'
import { ownPaymentsIn } from '../losses/own-payments.ts'
import type { Habits } from './habits.ts'
import type { Payers } from './payers.ts'

const weiPerCoin = 1e18
const transferSelector = '0xa9059cbb'
/** The selector and two words, in hex. */
const transferInputLength = 138
/** The type of EIP-7702. */
const delegationType = 4
/** A first call of a contract with a smaller share of the usual payment has another purpose than to pay. */
const minShareOfUsual = 0.01
/** Who gets this share of the value back is trading, not paying. */
const tradeShare = 0.5

/** What payments are compared with. */
export interface PaymentHistory extends Pick<PartyContext, 'own' | 'history'> {
  readonly habits: Habits
  readonly payers: Payers
  readonly lessons: Lessons
}

/** Returns the subject of an event with its most unusual payment. With a history, it also adds all payments to that. */
export function withPayment(event: ChainEvent, assets: Assets, history?: PaymentHistory): FeatureSubject {
  const { subject, sender, movements, approvals, atSeconds } = event
  let payment: Payment | undefined
  let highest = 0
  const endowment = endowmentOf(event)
  const paid = paymentsIn(event, assets, history)
  for (const { from, to, token, amount } of endowment ? [endowment, ...paid] : paid) {
    if (amount <= 0) continue
    const usd = assets.usdOf({ token, amount })
    const { habit, wasPaidBefore = false } = history
      ? addTo(history, { from, to, token, amount }, { assets, atSeconds })
      : {}
    const score = paymentScore({ usd, habit })
    if (score <= highest) continue
    highest = score
    const isPurpose = wasPaidBefore || (habit?.overUsual ?? 0) >= minShareOfUsual
    const isCallThatPays = isPurpose && !endowment && token === undefined && isSameAddress(from, sender)
    payment = {
      payer: fullAddress(from),
      recipient: fullAddress(to),
      token: token && fullAddress(token),
      amount,
      usd,
      isWholeEffect:
        movements.length === 1 && approvals.length === 0 && (isCallThatPays || isPlainPayment(subject.transaction)),
      habit,
    }
  }
  // Naming the fields is many times as fast as a spread with a further field.
  const { transaction, baseFeePerGasWei, blockHash, index, sentInBlock, receivedInBlock, readings, announcement } =
    subject
  return {
    transaction,
    baseFeePerGasWei,
    blockHash,
    index,
    sentInBlock,
    receivedInBlock,
    readings,
    announcement,
    payment,
  } satisfies Required<FeatureSubject>
}

/** Returns the payments of the own addresses as one party, and those of every other address by its single transfers. */
function paymentsIn(event: ChainEvent, assets: Assets, known: PaymentHistory | undefined): Movement[] {
  const paid = event.movements.map((one) => ({
    from: one.from,
    to: one.to,
    token: one.token,
    amount: paidAmount(one, event),
  }))
  if (known === undefined || known.own.listed.length === 0) return paid
  const { own, history } = known
  const { payments } = ownPaymentsIn(event, { own, history, assets })
  // A transfer among own addresses stands for a transaction that pays nothing, so that the model finds it usual.
  const isKept = (one: Movement) => !own.isListed(one.from) || (payments.length === 0 && own.isInternal(one))
  return [...payments.filter((one) => !isForgeable(one, one.from, { event, history, assets })), ...paid.filter(isKept)]
}

function addTo(
  { habits, own, payers, lessons }: PaymentHistory,
  movement: Movement,
  { assets, atSeconds }: { readonly assets: Assets; readonly atSeconds: number },
): ReturnType<Habits['add']> {
  const { from, to, token = addressZero, amount } = movement
  const usd = assets.usdOf(movement)
  const size = usd ?? amount
  return habits.add({
    from: own.isListed(from) ? payers.of(from).id : from,
    to,
    unpriced: usd === undefined ? token : undefined,
    size,
    atSeconds,
    isKept: own.has(from),
    isInternal: own.isInternal(movement),
    allowance: (lessons.allowanceOf(movement, assets) * size) / amount,
    isToAttacker: lessons.tracks(to),
  })
}

/** Returns the coins that a new contract gets, which no movement shows. Address zero stands for the contract. */
export function endowmentOf({ sender, target, subject: { transaction } }: ChainEvent): Movement | undefined {
  if (target !== undefined || transaction.isFailed) return undefined
  return { from: sender, to: addressZero, token: undefined, amount: Number(transaction.valueWei) / weiPerCoin }
}

/** Returns how much of a transfer its payer loses: nothing if the money only passes through, or if it is part of a trade. */
function paidAmount({ from, token, amount }: Movement, { ledger }: ChainEvent): number {
  const payer = partyIn(ledger, from)
  if (payer === undefined || payer.gainedUsd > tradeShare * payer.lostUsd) return 0
  return Math.min(amount, -netOf(payer, token))
}

/** Returns whether the sender only transfers its own coins or tokens. */
export function isPlainPayment(transaction: Transaction): boolean {
  const { from, to, input = '0x', logs = [], internalTransfers, authorizations, type } = transaction
  const delegates = Boolean(authorizations) || type === delegationType
  if (to === null || delegates || internalTransfers?.length || logs.length > 1) return false
  if (input !== '0x' && !(input.startsWith(transferSelector) && input.length >= transferInputLength)) return false
  return logs.every(
    ({ address, topics }) =>
      address === to && topics[0] === transferTopics.transfer && topics[1]?.endsWith(from.slice(2)),
  )
}

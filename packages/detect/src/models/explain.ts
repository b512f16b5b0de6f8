import type { Habit, Payment } from '../read/features/payment.ts'
import type { FeatureName } from '../read/features/transaction-features.ts'
import type { Rows } from '../read/features/tree-table.ts'
import type { Contribution } from '../store/scored-transaction.ts'
import { type Model, scoreByModel, scoresPayments } from './model.ts'
import { excessOf, paymentScore } from './payment-score.ts'

const shownContributions = 3

/** Returns the features that increase the score of a row most, highest first. */
export function explain(options: { readonly model: Model; readonly rows: Rows; readonly row: number }): Contribution[] {
  const { model, rows, row } = options
  const { features } = rows
  const values = rows.values.subarray(row * features, (row + 1) * features)
  const deviating = [...values.keys()].filter(
    (column) => !Number.isNaN(values[column]) && values[column] !== model.medians[column],
  )
  // The original row, then a copy for each of these features with that feature at its median.
  const variants = new Float32Array((deviating.length + 1) * features)
  variants.set(values)
  for (const [at, column] of deviating.entries()) {
    variants.set(values, (at + 1) * features)
    variants[(at + 1) * features + column] = model.medians[column] as number
  }
  const [score = 0, ...without] = scoreByModel(model, { values: variants, features })
  return deviating
    .map((column, at) => ({
      feature: model.features[column] as string,
      value: values[column] as number,
      median: model.medians[column] as number,
      contribution: score - (without[at] as number),
    }))
    .filter(({ contribution }) => contribution > 0)
    .sort((left, right) => right.contribution - left.contribution)
    .slice(0, shownContributions)
}

/** For each feature, what a value above the median means, and one below. */
const meanings: Readonly<Record<FeatureName, readonly [high: string, low: string]>> = {
  value: ['a large amount', 'a small amount'],
  gas: ['a high gas limit', 'a low gas limit'],
  gas_price: ['a high gas price', 'a low gas price'],
  tip: ['a high tip', 'a low tip'],
  fee_headroom: ['a high maximum fee', 'a low maximum fee'],
  value_per_gas: ['a large amount for its gas', 'a small amount for its gas'],
  round_amount: ['a round amount', 'an amount with many digits'],
  nonce: ['many earlier transactions of the sender', 'few earlier transactions of the sender'],
  type: ['its type', 'its type'],
  contract_creation: ['the creation of a contract', 'a call without a new contract'],
  calldata_bytes: ['a lot of calldata', 'little calldata'],
  calldata_zero_share: ['calldata with many zeros', 'calldata with few zeros'],
  access_list_entries: ['a long access list', 'a short access list'],
  blobs: ['its blobs', 'the lack of blobs'],
  authorizations: ['delegated wallets', 'the lack of delegated wallets'],
  sent_in_block: ['many transactions of the sender in one block', 'few transactions of the sender in one block'],
  received_in_block: ['many transactions to the recipient in one block', 'few of them in one block'],
  payment_usd: ['a payment of much value', 'a payment of little value'],
  unpriced_amount: ['many units of an asset without a price', 'few units of an asset without a price'],
  only_pays: ['being a plain payment', 'being no plain payment'],
  new_recipient: ['a new recipient', 'a known recipient'],
  over_usual: ["more than the payer's usual payment", "less than the payer's usual payment"],
  over_largest: ["a large amount beside the payer's largest", "a small amount beside the payer's largest"],
  pace: ['a busy day of the payer', 'a quiet day of the payer'],
  recipient_pace: ['much for one recipient in a day', 'little for one recipient in a day'],
  amount_digits: ['an amount with many digits', 'a round amount'],
  gas_price_digits: ['a gas price with many digits', 'a round gas price'],
  typed_payment: ['numbers that a person typed', 'numbers that a program computed'],
}

const list = new Intl.ListFormat('en')

/** Names the features that make a transaction unusual. Those of other models keep their technical names. */
export function contributionWords(contributions: readonly Contribution[]): string {
  if (contributions.length === 0) return 'the combination of all features'
  const words: Readonly<Record<string, readonly [high: string, low: string]>> = meanings
  return list.format(
    contributions.map(({ feature, value, median }) => words[feature]?.[value >= median ? 0 : 1] ?? feature),
  )
}

/** Rows hold 32-bit numbers, so the score of a row differs slightly from that of its payment. */
const scoreTolerance = 1e-5

/** Returns whether a model's score is that of a payment, compared with the habits of its payer. */
export function isScoreOfHabit(
  model: Model,
  score: number,
  payment: Payment | undefined,
): payment is Payment & { readonly habit: Habit } {
  return payment?.habit !== undefined && scoresPayments(model) && score <= paymentScore(payment) + scoreTolerance
}

/** Says in one sentence why a transaction has its score. */
export function reasonOf(
  { model, score, payment }: { readonly model: Model; readonly score: number; readonly payment: Payment | undefined },
  contributions: () => readonly Contribution[],
): string {
  if (isScoreOfHabit(model, score, payment)) return `${habitWords(payment.habit)}.`
  const verdict = model.kind === 'boosted-trees' ? 'Like the labelled attacks' : 'Unlike other transactions'
  return `${verdict}, mostly because of ${contributionWords(contributions())}.`
}

/** Compares a payment with its payer's past: "412 times this wallet's usual payment, to a new recipient". */
export function habitWords(habit: Habit): string {
  const { payments, overUsual, isNewRecipient, pace = 0, recipientPace = 0 } = habit
  if (payments === 0) return 'A transfer between your own addresses'
  const size = `${timesText(overUsual)} this wallet's usual payment, to a ${isNewRecipient ? 'new' : 'known'} recipient`
  const excess = excessOf(habit)
  if (excess.pace < Math.max(1, excess.size)) return size
  return `${size}, which brings its day to ${timesText(Math.max(pace, recipientPace))} its busiest so far`
}

const ratioFormat = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 })

function timesText(ratio: number): string {
  return `${ratioFormat.format(ratio < 100 ? Number(ratio.toPrecision(2)) : ratio)} times`
}

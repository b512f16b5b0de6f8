import type { FeatureSubject } from './feature-subject.ts'
import type { Habit } from './payment.ts'
import { digitsOf, roundness } from './roundness.ts'
import { typedShare } from './typed-payment.ts'

const zeroDigit = '0'.charCodeAt(0)

/** A numeric feature of a transaction. */
export interface Feature {
  /** Stored in model files to identify the features that a model was trained on. */
  readonly name: string
  readonly unit: string
  readonly formula: string
  /** Computes the feature; NaN if the subject lacks the data. */
  readonly read: (subject: FeatureSubject) => number
}

function feature<const Name extends string>(name: Name, unit: string, formula: string, read: Feature['read']) {
  return { name, unit, formula, read }
}

/** Defines a feature that is missing for the rows of an export without gas. */
function gasFeature<const Name extends string>(name: Name, unit: string, formula: string, read: Feature['read']) {
  return feature(name, unit, formula, (subject) => (subject.transaction.gas === 0n ? Number.NaN : read(subject)))
}

/** Defines a feature that is missing until the habits of the payer are known. */
function habitFeature<const Name extends string>(
  name: Name,
  formula: string,
  ratio: Exclude<keyof Habit, 'isNewRecipient'>,
) {
  return feature(name, 'log10 ratio', `log10(${formula})`, ({ payment }) =>
    Math.log10(payment?.habit?.[ratio] ?? Number.NaN),
  )
}

/**
 * All features of a transaction, in row order.
 *
 * Amounts are on a logarithmic scale: they span twenty orders of magnitude, and an isolation forest splits uniformly in
 * the range of a feature. On a linear scale, every split would separate only the largest amount.
 */
export const transactionFeatures = [
  feature('value', 'log10 wei', 'log10(1 + value)', ({ transaction }) => log10(transaction.valueWei)),
  gasFeature('gas', 'log10 gas', 'log10(1 + gas)', ({ transaction }) => log10(transaction.gas)),
  gasFeature('gas_price', 'log10 wei per gas', 'log10(1 + gasPrice), the effective price', ({ transaction }) =>
    log10(transaction.gasPriceWei),
  ),
  feature(
    'tip',
    'log10 wei per gas',
    'log10(1 + max(0, gasPrice - baseFeePerGas))',
    ({ transaction, baseFeePerGasWei }) =>
      baseFeePerGasWei === undefined ? Number.NaN : log10(positive(transaction.gasPriceWei - baseFeePerGasWei)),
  ),
  feature(
    'fee_headroom',
    'log10 ratio',
    'log10((1 + maxFeePerGas) / (1 + baseFeePerGas)), with gasPrice if there is no maxFeePerGas',
    ({ transaction, baseFeePerGasWei }) =>
      log10(transaction.maxFeePerGasWei ?? transaction.gasPriceWei) - log10(baseFeePerGasWei),
  ),
  gasFeature('value_per_gas', 'log10 wei per gas', 'log10(1 + value / max(1, gas))', ({ transaction }) =>
    Math.log10(1 + Number(transaction.valueWei) / Math.max(1, Number(transaction.gas))),
  ),
  feature(
    'round_amount',
    'share',
    'trailing zeros of value in wei / (its decimal digits - 1); 0 if value is 0',
    ({ transaction }) => roundness(transaction.valueWei),
  ),
  feature('nonce', 'log10 transactions', 'log10(1 + nonce)', ({ transaction }) => log10(transaction.nonce)),
  feature('type', 'EIP-2718 type', 'type', ({ transaction }) => transaction.type ?? Number.NaN),
  feature('contract_creation', '0 or 1', '1 if to is null, else 0', ({ transaction }) =>
    transaction.to === null ? 1 : 0,
  ),
  feature('calldata_bytes', 'log2 bytes', 'log2(1 + bytes of input)', ({ transaction: { input } }) =>
    input === undefined ? Number.NaN : Math.log2(1 + calldataBytes(input)),
  ),
  feature(
    'calldata_zero_share',
    'share',
    'zero bytes of input / bytes of input; 0 if it is empty',
    ({ transaction: { input } }) =>
      input === undefined ? Number.NaN : calldataZeroBytes(input) / Math.max(1, calldataBytes(input)),
  ),
  feature(
    'access_list_entries',
    'log2 entries',
    'log2(1 + addresses + storage keys of accessList)',
    ({ transaction }) => log2(transaction.accessListEntries),
  ),
  feature('blobs', 'blobs', 'length of blobVersionedHashes', ({ transaction }) => transaction.blobs ?? Number.NaN),
  feature('authorizations', 'log2 authorizations', 'log2(1 + length of authorizationList)', ({ transaction }) =>
    log2(transaction.authorizations),
  ),
  feature(
    'sent_in_block',
    'log2 transactions',
    'log2(transactions of the same sender in the block)',
    ({ sentInBlock }) => Math.log2(sentInBlock ?? Number.NaN),
  ),
  feature(
    'received_in_block',
    'log2 transactions',
    'log2(transactions to the same recipient in the block)',
    ({ receivedInBlock }) => Math.log2(receivedInBlock ?? Number.NaN),
  ),
  feature('payment_usd', 'log10 dollars', 'log10(1 + dollars of the payment); 0 without a price', ({ payment }) =>
    Math.log10(1 + (payment?.usd ?? 0)),
  ),
  feature('unpriced_amount', 'log10 units', 'log10(1 + amount of the payment); 0 with a price', ({ payment }) =>
    payment === undefined || payment.usd !== undefined ? 0 : Math.log10(1 + payment.amount),
  ),
  feature(
    'only_pays',
    '0 or 1',
    '1 for a plain payment, or a call whose only known effect is that it pays coins',
    ({ payment }) => Number(payment?.isWholeEffect === true),
  ),
  feature(
    'new_recipient',
    '0 or 1',
    '1 if the payer had not paid the recipient before the current day',
    ({ payment }) => Number(payment?.habit?.isNewRecipient),
  ),
  habitFeature('over_usual', "payment / geometric mean of the payer's payments", 'overUsual'),
  habitFeature('over_largest', "payment / the payer's largest comparable payment", 'overLargest'),
  habitFeature('pace', "the payer's total of the day / that of its busiest day", 'pace'),
  habitFeature('recipient_pace', "the day's total for the recipient / the payer's busiest day", 'recipientPace'),
]

/** Further features that only models from labels use: how a person or a program chose the numbers. */
export const labelFeatures = [
  feature('amount_digits', 'digits', 'significant decimal digits of value', ({ transaction }) =>
    digitsOf(Number(transaction.valueWei)),
  ),
  feature('gas_price_digits', 'digits', 'significant decimal digits of gasPrice', ({ transaction }) =>
    digitsOf(Number(transaction.gasPriceWei)),
  ),
  feature(
    'typed_payment',
    'share',
    'how much the amount, gas and gas price look as if a person had typed them',
    ({ transaction }) => typedShare(transaction),
  ),
]

export type FeatureName = (typeof transactionFeatures | typeof labelFeatures)[number]['name']

function log10(amount: bigint | undefined): number {
  return amount === undefined ? Number.NaN : Math.log10(1 + Number(amount))
}

function log2(count: number | undefined): number {
  return count === undefined ? Number.NaN : Math.log2(1 + count)
}

function positive(amount: bigint): bigint {
  return amount > 0n ? amount : 0n
}

/** Returns the length of 0x-prefixed hex data in bytes. */
function calldataBytes(input: string): number {
  return (input.length - 2) / 2
}

/** Counts the zero bytes in 0x-prefixed hex data. In call arguments, they are padding. */
function calldataZeroBytes(input: string): number {
  let zeroBytes = 0
  for (let at = 2; at < input.length; at += 2)
    if (input.charCodeAt(at) === zeroDigit && input.charCodeAt(at + 1) === zeroDigit) zeroBytes++
  return zeroBytes
}

import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import { isSystemType } from '../../read/transactions/system-transactions.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { type Address, addressZero, fullAddress, isSameAddress, parseAddress } from './address.ts'
import { Assets } from './assets.ts'
import { isTokenCall, readCall } from './calls.ts'
import { ledgerOf, type Party } from './ledger.ts'
import { type Logged, readLogs, withoutCoinLogs } from './logs.ts'
import type { Approval, Movement } from './movement.ts'
import { isPublishedMultiSend } from './multi-send.ts'

/** The effects of a transaction, from its calldata, logs and call trace. One that failed has none. */
export interface ChainEvent {
  readonly subject: FeatureSubject
  readonly block: number
  readonly atSeconds: number
  readonly sender: Address
  /** `undefined` for a contract creation. */
  readonly target: Address | undefined
  /** Selector of the called function: 0x and 8 hex digits, or 0x for a plain payment. */
  readonly selector: string
  readonly movements: readonly Movement[]
  readonly approvals: readonly Approval[]
  /** Logged approvals of tokens that their owner also pays. They may only show what is left of an earlier approval. */
  readonly allowancesLeft: readonly Approval[]
  /** Ether that was wrapped or unwrapped, as wrapped ether from or to address zero. */
  readonly wraps: readonly Movement[]
  /** The gains and losses of all parties. */
  readonly ledger: readonly Party[]
  /** Returns whether a Safe's delegate call of a contract only runs a batch of calls. */
  readonly isMultiSend: (address: string) => boolean
  /** Fee in coins of a plain payment at this gas price. */
  readonly paymentFee: number
}

const weiPerCoin = 1e18
/** Gas of a plain payment. */
export const gasOfPayment = 21_000

const commonAssets = new Assets()

/** Returns the effects of a transaction. `multiSends` are the batch contracts that the user has listed. */
export function chainEventOf(
  read: FeatureSubject,
  assets = commonAssets,
  multiSends?: ReadonlySet<string>,
): ChainEvent {
  const transaction = withoutCoinLogs(read.transaction)
  const subject = transaction === read.transaction ? read : { ...read, transaction }
  const { from, to, input = '0x', gasPriceWei, blockNumber, timestampSeconds, isFailed } = subject.transaction
  const sender = parseAddress(from)
  const target = to === null ? undefined : parseAddress(to)
  const selector = input.length < 10 ? '0x' : input.slice(0, 10).toLowerCase()
  const isMultiSend = (address: string) =>
    Boolean(isPublishedMultiSend(address) || multiSends?.has(address) || read.readings?.multiSends.has(address))
  const effects: Logged = { movements: [], approvals: [], allowancesLeft: [], wraps: [] }
  if (isFailed !== true)
    addEffects(subject.transaction, { sender, target, selector, isMultiSend, wrapper: assets.wrapper }, effects)
  const { movements, approvals, allowancesLeft, wraps } = effects
  // The coins of wrapped ether belong to its holders.
  const isNoWrapper = ({ address }: Party) => !isSameAddress(address, assets.parsedWrapper)
  return {
    subject,
    block: Number(blockNumber),
    atSeconds: Number(timestampSeconds),
    sender,
    target,
    selector,
    movements,
    approvals,
    allowancesLeft,
    wraps,
    ledger: ledgerOf(wraps.length === 0 ? movements : [...movements, ...wraps], assets).filter(isNoWrapper),
    isMultiSend,
    paymentFee: (Number(gasPriceWei) * gasOfPayment) / weiPerCoin,
  }
}

function addEffects(
  { type, valueWei, input, logs, internalTransfers }: Transaction,
  {
    sender,
    target,
    selector,
    isMultiSend,
    wrapper,
  }: Pick<ChainEvent, 'isMultiSend' | 'sender' | 'target' | 'selector'> & Pick<Assets, 'wrapper'>,
  effects: Logged,
): void {
  const { movements, approvals } = effects
  // A deposit brings its coins from the parent chain.
  const payer = isSystemType(type) && selector === '0x' ? addressZero : sender
  // Exports may lack the calldata. Then the effects of a call distinguish it from a payment of 0.
  const isCall = selector !== '0x' || (input === undefined && Boolean(logs?.length || internalTransfers?.length))
  if (target !== undefined && (valueWei > 0n || !isCall))
    movements.push({ from: payer, to: target, token: undefined, amount: Number(valueWei) / weiPerCoin })
  if (logs !== undefined) readLogs(logs, wrapper, effects)
  // Some signed approvals emit no log. Ignore calls with an empty list of logs, which may have failed.
  if (target !== undefined && input !== undefined && selector !== '0x' && logs?.length !== 0) {
    const requested: Movement[] = []
    readCall(selector, { input, sender, target, isMultiSend, movements: requested, approvals })
    for (const movement of requested)
      if ((movement.token === undefined ? internalTransfers : logs) === undefined) movements.push(movement)
  }
  for (const { from, to, value } of internalTransfers ?? [])
    movements.push({
      from: parseAddress(from),
      to: parseAddress(to),
      token: undefined,
      amount: Number(value) / weiPerCoin,
    })
}

/** Returns the key of a holding in the `balances` of a transaction. The owner address zero stands for the supply. */
export function balanceKey(owner: Address, token: Address = addressZero): string {
  return `${fullAddress(owner)} ${fullAddress(token)}`
}

/** Returns what an address held before the transaction, in coins or a token's smallest units, if a node has reported it. */
export function realBalanceOf({ subject }: ChainEvent, owner: Address, token: Address | undefined): number | undefined {
  return subject.transaction.balances?.get(balanceKey(owner, token))
}

/** Returns whether the sender gets something in return, as for a purchase. Only logs show this. */
export function isPurchase({ sender, movements }: ChainEvent): boolean {
  return movements.some(({ to }) => isSameAddress(to, sender))
}

/** Returns whether a transaction calls a contract that is not merely a token. */
export function mayTrade({ target, selector }: ChainEvent): boolean {
  return target !== undefined && selector !== '0x' && !isTokenCall(selector)
}

/** Payments of less than ten times their fee have another purpose than the amount. */
const feesOfDust = 10
const coinsOfDust = 0.000_1

/**
 * Returns whether an amount is too small to be the purpose of a transaction. The value of tokens is unknown, so only an
 * amount of 0 is dust.
 */
export function isDust({ amount, token }: Movement, { paymentFee }: ChainEvent): boolean {
  return token === undefined ? amount <= Math.max(coinsOfDust, feesOfDust * paymentFee) : amount === 0
}

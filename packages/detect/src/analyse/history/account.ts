import { firstField, seenAtField } from './record-table.ts'

/** The history of an address. Counts decay with a half-life of one day. */
export interface Account {
  readonly firstSeenAt: number
  readonly seenAt: number
  readonly sent: number
  readonly received: number
  /** Number of distinct addresses that it paid. */
  readonly recipients: number
  /** Number of distinct addresses that paid it. */
  readonly senders: number
  /** Observed balance in coins: received minus sent, at least 0. */
  readonly balance: number
  /** Number of transactions sent to it. */
  readonly calls: number
  /** Number of outgoing transfers of coins and tokens. This count and `calls` do not decay. */
  readonly payments: number
  /** Number of transactions that it sent before it was first seen, from its nonce; 0 if its nonces are inconsistent. */
  readonly earlierSent: number
  /** Number of its observed transactions, if none had a nonce. */
  readonly sentWithoutNonce: number
  /** Whether it has sent a transaction, which contracts cannot do. */
  readonly isWallet: boolean
}

/** Number of recent payers to keep for each account. */
export const rememberedSources = 4
export const sourceFields = 4

export const accountField = {
  firstSeenAt: firstField,
  sent: firstField + 1,
  received: firstField + 2,
  recipients: firstField + 3,
  senders: firstField + 4,
  balance: firstField + 5,
  calls: firstField + 6,
  payments: firstField + 7,
  earlierSent: firstField + 8,
  nonce: firstField + 9,
  largestPaid: firstField + 10,
  lastPaidAt: firstField + 11,
  rowHead: firstField + 12,
  rowTail: firstField + 13,
  rowAmount: firstField + 14,
  rowAt: firstField + 15,
  nextSource: firstField + 16,
  sources: firstField + 17,
} as const
export const accountFields = accountField.sources + rememberedSources * sourceFields

export function accountAt(numbers: Float64Array, at: number): Account {
  return {
    firstSeenAt: numbers[at + accountField.firstSeenAt] as number,
    seenAt: numbers[at + seenAtField] as number,
    sent: numbers[at + accountField.sent] as number,
    received: numbers[at + accountField.received] as number,
    recipients: numbers[at + accountField.recipients] as number,
    senders: numbers[at + accountField.senders] as number,
    balance: numbers[at + accountField.balance] as number,
    calls: numbers[at + accountField.calls] as number,
    payments: numbers[at + accountField.payments] as number,
    earlierSent: numbers[at + accountField.earlierSent] as number,
    sentWithoutNonce: Math.max(0, -(numbers[at + accountField.nonce] as number)),
    isWallet: numbers[at + accountField.nonce] !== 0,
  }
}

/** The history of an unknown account. */
export const unseen = accountAt(new Float64Array(accountFields), 0)

/** Returns whether an account had received money before a time. */
export function isFunded({ received, firstSeenAt }: Account, atSeconds: number): boolean {
  return received > 0 && firstSeenAt < atSeconds
}

/** Returns whether an account probably is an exchange, a mining pool or a bot, because it had sent many transactions. */
export function isService({ earlierSent }: Pick<Account, 'earlierSent'>): boolean {
  return earlierSent > 500
}

/** The thief's address may have received a test payment and coins for fees. */
const maxPayers = 2

/** Returns whether an address has made no payments and has few payers, like one that a thief has just created. */
export function isUnused({ sent, senders, calls }: Account): boolean {
  return sent === 0 && senders <= maxPayers && calls <= 2 * maxPayers
}

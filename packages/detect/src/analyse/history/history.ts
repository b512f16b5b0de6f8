import type { Region, State } from '../../store/state.ts'
import { RankSketch } from '../rank-sketch.ts'
import {
  type Account,
  accountAt,
  accountField,
  accountFields,
  isFunded,
  rememberedSources,
  sourceFields,
  unseen,
} from './account.ts'
import { type Address, isSameAddress, parseHex, sharedDigits, withMiddle } from './address.ts'
import { AddressEnds } from './address-ends.ts'
import { type ChainEvent, isDust } from './chain-event.ts'
import type { Approval, Movement } from './movement.ts'
import { firstField, type GroupOfKey, hashOf, RecordTable, seenAtField, ways } from './record-table.ts'

/** Half-life of the decaying counts. */
const halfLifeSeconds = 86_400

/** Largest plausible gap in the nonces of an account, if the source omits some transactions. */
const maxNonceGap = 100

/** An account with more counterparties knows one with nearly any end. */
const maxPeersWithEnds = 1_000

/** A new owner who waits longer probably is a legitimate one. */
export const newControlSeconds = 86_400

/** A power of two. */
const cachedAccounts = 16

const pairField = {
  firstAt: firstField,
  paid: firstField + 1,
  amount: firstField + 2,
  paidAt: firstField + 3,
  approvedAt: firstField + 4,
  calledInBlock: firstField + 5,
  callsBefore: firstField + 6,
  paymentsBefore: firstField + 7,
} as const
const pairFields = pairField.paymentsBefore + 1

/** The history of one address with another. */
export interface Relation {
  readonly firstAt: number
  /** Number of payments in coins or tokens, without dust. */
  readonly paid: number
  readonly amount: number
  readonly paidAt: number
  /** Time at which it approved the other address to transfer its tokens; 0 without an approval. */
  readonly approvedAt: number
  /** Latest block in which it called the other address. */
  readonly calledInBlock: number
  /** Total number of calls to the other address at that time. */
  readonly callsBefore: number
  /** Total number of payments by the address up to its latest payment to the other, including that one. */
  readonly paymentsBefore: number
}

/** Consecutive payments of an address to one recipient, and its payments before these. */
export interface PaidBefore {
  /** Largest sum of consecutive payments to one address before, in coins. */
  readonly largest: number
  readonly lastAt: number
  readonly inRow: number
  /** The previous recipient, if it was another one. */
  readonly previous?: Address
}

export interface Source {
  readonly address: Address
  readonly atSeconds: number
  readonly amount: number
}

/** The history of the addresses on a chain, in a fixed amount of memory. */
export class History {
  readonly #accounts: RecordTable
  readonly #pairs: RecordTable
  /** For each pair, the middle of the other address as two numbers. The first is increased by 1; 0 means unknown. */
  readonly #middles: Region
  readonly #amounts: RankSketch
  /** Finds look-alike addresses that match at one end only. */
  readonly #ends: AddressEnds
  /** Cache for one transaction, because several detectors read the same accounts. The last digits are the index. */
  readonly #cache = new Array<{ readonly address: Address; readonly account: Account } | undefined>(
    cachedAccounts,
  ).fill(undefined)

  /** An account takes 0.3 KB, and a pair of addresses 0.2 KB. */
  constructor(state: State, accounts: number, pairs: number) {
    // A theft shows against what a wallet paid before. More traffic must displace other accounts first.
    const importantFields = [accountField.rowAmount]
    this.#accounts = new RecordTable({
      state,
      name: 'accounts',
      records: accounts,
      fields: accountFields,
      importantFields,
    })
    const groupOfKey: GroupOfKey = (head, tail, start, end) => groupOf({ head, tail }, { head: start, tail: end })
    // Thieves exploit what a wallet paid and approved. More traffic must displace other relations first.
    const rules = { groupOfKey, importantFields: [pairField.paid, pairField.approvedAt] }
    this.#pairs = new RecordTable({ state, name: 'pairs', records: pairs, fields: pairFields, ...rules })
    this.#middles = state.region('pair-middles', (2 * this.#pairs.numbers.length) / pairFields, 2, () => {})
    this.#amounts = new RankSketch(state, 'amounts', amountScale)
    this.#ends = new AddressEnds({ state, records: pairs })
  }

  accountOf(address: Address): Account {
    const slot = address.tail & (cachedAccounts - 1)
    const cached = this.#cache[slot]
    if (cached !== undefined && isSameAddress(cached.address, address)) return cached.account
    const account = this.#readAccount(address)
    this.#cache[slot] = { address, account }
    return account
  }

  #readAccount({ head, tail }: Address): Account {
    const at = this.#accounts.find(hashOf(head, tail), head, tail, 0, 0)
    return at < 0 ? unseen : accountAt(this.#accounts.numbers, at)
  }

  /** Returns whether a contract with money got another owner or program, in this transaction or in the day before. */
  hasNewControl(contract: Address, { approvals, atSeconds }: ChainEvent): boolean {
    if (approvals.some(({ owner, control }) => control !== undefined && isSameAddress(owner, contract)))
      return isFunded(this.accountOf(contract), atSeconds)
    const changedAt = this.relationOf(contract, contract)?.approvedAt ?? 0
    return changedAt > 0 && atSeconds - changedAt <= newControlSeconds
  }

  /** Returns the payments of an address in coins before and during its consecutive payments to `recipient`. */
  paidBefore({ head, tail }: Address, recipient: Address): PaidBefore {
    const at = this.#accounts.find(hashOf(head, tail), head, tail, 0, 0)
    if (at < 0) return { largest: 0, lastAt: 0, inRow: 0 }
    const { numbers } = this.#accounts
    const largest = numbers[at + accountField.largestPaid] as number
    const inRow = numbers[at + accountField.rowAmount] as number
    const previous = {
      head: numbers[at + accountField.rowHead] as number,
      tail: numbers[at + accountField.rowTail] as number,
    }
    if (isSameAddress(previous, recipient))
      return { largest, lastAt: numbers[at + accountField.lastPaidAt] as number, inRow }
    return { largest: Math.max(largest, inRow), lastAt: numbers[at + accountField.rowAt] as number, inRow: 0, previous }
  }

  /** Returns the recent payers of an account, in no particular order. */
  sourcesOf({ head, tail }: Address): readonly Source[] {
    const at = this.#accounts.find(hashOf(head, tail), head, tail, 0, 0)
    if (at < 0) return []
    const { numbers } = this.#accounts
    const sources: Source[] = []
    for (let index = 0; index < rememberedSources; index++) {
      const source = at + accountField.sources + index * sourceFields
      const atSeconds = numbers[source + 2] as number
      if (atSeconds <= 0) continue
      const address = { head: numbers[source] as number, tail: numbers[source + 1] as number }
      sources.push({ address, atSeconds, amount: numbers[source + 3] as number })
    }
    return sources
  }

  /** Returns `undefined` if `owner` has no history with `other`. */
  relationOf(owner: Address, other: Address): Relation | undefined {
    const at = this.#findPair(owner, other)
    return at < 0 ? undefined : this.#relationAt(at)
  }

  /** Adds all digits to an address with which `owner` has a history, if they are stored. */
  inFull(owner: Address, other: Address): Address {
    const at = (2 * this.#findPair(owner, other)) / pairFields
    const [high = 0, low = 0] = at < 0 ? [] : this.#middles.numbers.subarray(at, at + 2)
    return high === 0 ? other : withMiddle(other, high - 1, low)
  }

  #findPair(owner: Address, other: Address): number {
    return this.#pairs.find(groupOf(owner, other), owner.head, owner.tail, other.head, other.tail)
  }

  /** Finds an address with which `owner` has a history and that resembles `other` at both ends or clearly at one. */
  lookAlikeOf(
    owner: Address,
    other: Address,
  ): { readonly address: Address; readonly relation: Relation; readonly digits: number } | undefined {
    const { numbers } = this.#pairs
    let best: ReturnType<History['lookAlikeOf']>
    const first = this.#pairs.firstOf(groupOf(owner, other))
    for (let at = first; at < first + ways * pairFields; at += pairFields) {
      if (numbers[at] !== owner.head || numbers[at + 1] !== owner.tail) continue
      const address = { head: numbers[at + 2] as number, tail: numbers[at + 3] as number }
      if (isSameAddress(address, other)) continue
      const { leading, trailing } = sharedDigits(address, other)
      const digits = leading + trailing
      if (trailing >= signatureDigits && digits > (best?.digits ?? 0))
        best = { address, relation: this.#relationAt(at), digits }
    }
    const address = this.#ends.find(owner, other)
    if (address === undefined || isSameAddress(address, other)) return best
    const { leading, trailing } = sharedDigits(address, other)
    const relation = leading + trailing > (best?.digits ?? 0) ? this.relationOf(owner, address) : undefined
    return relation === undefined ? best : { address, relation, digits: leading + trailing }
  }

  /** Returns the share of payments in coins that were at least as large, from 0 to 1. */
  shareOfLarger(amount: number): number {
    return this.#amounts.tailOf(positionOfAmount(amount))
  }

  /** Adds a transaction. Dust, attacks and forged transfers create no relation. */
  add(event: ChainEvent, doubts?: { readonly isAttack: boolean; readonly isForged: (one: Movement) => boolean }): void {
    const { target, movements, approvals } = event
    this.#cache.fill(undefined)
    // An export of forged transfers must not show that their supposed payer has called the token.
    const isCallForged = event.subject.transaction.isSenderAssumed && movements.some((one) => doubts?.isForged(one))
    if (target !== undefined && !isCallForged) this.#addCall(event, target)
    for (const movement of movements) {
      this.#addMovement(movement, event, doubts?.isAttack || doubts?.isForged(movement))
      if (movement.token === undefined) this.#amounts.add(positionOfAmount(movement.amount))
    }
    for (const approval of approvals) this.#addApproval(approval, event)
    this.#addNonce(event)
  }

  #addNonce({ subject, sender, atSeconds }: ChainEvent): void {
    const at = this.#openAccount(sender, atSeconds)
    const { numbers } = this.#accounts
    const { earlierSent, nonce } = accountField
    // The last nonce plus 1; 0 for an address that has sent nothing. Without nonces, each transaction subtracts 1.
    const last = numbers[at + nonce] as number
    const next = subject.transaction.nonce === undefined ? Math.min(0, last) - 1 : Number(subject.transaction.nonce) + 1
    if (next < 0 && last > 0) return
    if (last <= 0) numbers[at + earlierSent] = Math.max(0, next - 1)
    else if (next <= last || next > last + maxNonceGap) numbers[at + earlierSent] = 0
    numbers[at + nonce] = next
  }

  #addCall({ sender, atSeconds, block }: ChainEvent, target: Address): void {
    const account = this.#openAccount(target, atSeconds)
    const { numbers } = this.#accounts
    const pair = this.#openPair(sender, target, atSeconds)
    this.#pairs.numbers[pair + pairField.calledInBlock] = block
    this.#pairs.numbers[pair + pairField.callsBefore] = increase(numbers, account + accountField.calls, 1)
  }

  #addMovement(movement: Movement, event: ChainEvent, isDoubted = false): void {
    const { atSeconds } = event
    const { from, to, token, amount } = movement
    const { numbers } = this.#accounts
    const isNewRecipient = (this.relationOf(from, to)?.paid ?? 0) === 0
    const sender = this.#openAccount(from, atSeconds)
    const payments = increase(numbers, sender + accountField.payments, 1)
    increase(numbers, sender + accountField.sent, 1)
    if (isNewRecipient) increase(numbers, sender + accountField.recipients, 1)
    if (token === undefined) {
      const { balance } = accountField
      numbers[sender + balance] = Math.max(0, (numbers[sender + balance] as number) - amount)
      if (!isDoubted) this.#addToRow(sender, movement, atSeconds)
    }
    // Open this record only after the last use of `sender`, because a new record may replace another.
    const recipient = this.#openAccount(to, atSeconds)
    increase(numbers, recipient + accountField.received, 1)
    if (isNewRecipient) increase(numbers, recipient + accountField.senders, 1)
    if (token === undefined) increase(numbers, recipient + accountField.balance, amount)
    if (isDoubted || isDust(movement, event)) return
    const next = numbers[recipient + accountField.nextSource] as number
    const source = recipient + accountField.sources + next * sourceFields
    numbers[source] = from.head
    numbers[source + 1] = from.tail
    numbers[source + 2] = atSeconds
    numbers[source + 3] = amount
    numbers[recipient + accountField.nextSource] = (next + 1) % rememberedSources
    if (this.#isPoisoning(event, from, to) || this.#isPoisoning(event, to, from)) return
    const pair = this.#openPair(from, to, atSeconds)
    const pairs = this.#pairs.numbers
    increase(pairs, pair + pairField.paid, 1)
    pairs[pair + pairField.amount] = amount
    pairs[pair + pairField.paidAt] = atSeconds
    pairs[pair + pairField.paymentsBefore] = payments
    this.#openPair(to, from, atSeconds)
    if (!isNewRecipient) return
    this.#addEnds(from, to, atSeconds)
    this.#addEnds(to, from, atSeconds)
  }

  #addEnds(owner: Address, other: Address, atSeconds: number): void {
    const { recipients, senders } = this.#readAccount(owner)
    if (recipients + senders <= maxPeersWithEnds) this.#ends.add(owner, other, atSeconds)
  }

  /**
   * Returns whether a movement looks like address poisoning: `owner` did not send it, and `other` resembles an address
   * that `owner` knows. Such movements create no relation.
   */
  #isPoisoning({ sender }: ChainEvent, owner: Address, other: Address): boolean {
    return (
      !isSameAddress(sender, owner) &&
      this.relationOf(owner, other) === undefined &&
      this.lookAlikeOf(owner, other) !== undefined
    )
  }

  /** Sums up consecutive payments to one recipient, because a thief may take a balance in parts. */
  #addToRow(sender: number, { to, amount }: Movement, atSeconds: number): void {
    const { numbers } = this.#accounts
    const { largestPaid, lastPaidAt, rowHead, rowTail, rowAmount, rowAt } = accountField
    if (numbers[sender + rowHead] !== to.head || numbers[sender + rowTail] !== to.tail) {
      const inRow = numbers[sender + rowAmount] as number
      numbers[sender + largestPaid] = Math.max(numbers[sender + largestPaid] as number, inRow)
      numbers[sender + lastPaidAt] = numbers[sender + rowAt] as number
      numbers[sender + rowHead] = to.head
      numbers[sender + rowTail] = to.tail
      numbers[sender + rowAmount] = 0
    }
    increase(numbers, sender + rowAmount, amount)
    numbers[sender + rowAt] = atSeconds
  }

  #addApproval({ owner, spender, amount, control }: Approval, { sender, atSeconds }: ChainEvent): void {
    const approve = (other: Address) => {
      this.#pairs.numbers[this.#openPair(owner, other, atSeconds) + pairField.approvedAt] = amount > 0 ? atSeconds : 0
    }
    // Teams replace the programs of their contracts all the time. A stranger who does it becomes the owner.
    if (control !== 'program' || this.relationOf(sender, owner)?.firstAt === atSeconds) approve(spender)
    // The relation of a contract with itself has the time of the change. A new contract gets its first owner.
    if (control !== undefined && isFunded(this.#readAccount(owner), atSeconds)) approve(owner)
  }

  #openAccount({ head, tail }: Address, atSeconds: number): number {
    const { numbers } = this.#accounts
    const at = this.#accounts.open(hashOf(head, tail), atSeconds, head, tail, 0, 0)
    numbers[at + accountField.firstSeenAt] ||= atSeconds
    const elapsed = atSeconds - (numbers[at + seenAtField] as number)
    if (elapsed > 0) {
      numbers[at + seenAtField] = atSeconds
      const decay = 2 ** (-elapsed / halfLifeSeconds)
      for (let field = accountField.sent; field <= accountField.senders; field++)
        numbers[at + field] = (numbers[at + field] as number) * decay
    }
    return at
  }

  #openPair(owner: Address, other: Address, atSeconds: number): number {
    const at = this.#pairs.open(groupOf(owner, other), atSeconds, owner.head, owner.tail, other.head, other.tail)
    const { numbers } = this.#pairs
    const middle = (2 * at) / pairFields
    if (numbers[at + pairField.firstAt] === 0 || this.#middles.numbers[middle] === 0) {
      this.#middles.saveOld(middle, 2)
      this.#middles.numbers[middle] = other.digits === undefined ? 0 : 1 + parseHex(other.digits, 12, 20)
      this.#middles.numbers[middle + 1] = parseHex(other.digits ?? '', 20, 28)
    }
    numbers[at + seenAtField] = atSeconds
    numbers[at + pairField.firstAt] ||= atSeconds
    return at
  }

  #relationAt(at: number): Relation {
    const { numbers } = this.#pairs
    return {
      firstAt: numbers[at + pairField.firstAt] as number,
      paid: numbers[at + pairField.paid] as number,
      amount: numbers[at + pairField.amount] as number,
      paidAt: numbers[at + pairField.paidAt] as number,
      approvedAt: numbers[at + pairField.approvedAt] as number,
      calledInBlock: numbers[at + pairField.calledInBlock] as number,
      callsBefore: numbers[at + pairField.callsBefore] as number,
      paymentsBefore: numbers[at + pairField.paymentsBefore] as number,
    }
  }
}

function increase(numbers: Float64Array, at: number, by: number): number {
  numbers[at] = (numbers[at] as number) + by
  return numbers[at]
}

/** Minimum number of digits that look-alike addresses share at each end. */
const signatureDigits = 2

/** Returns the group of a relation. Relations of `owner` to look-alike addresses are in the same group. */
function groupOf(owner: Address, { head, tail }: Address): number {
  const leading = Math.floor(head / 16 ** (12 - signatureDigits))
  const trailing = tail & (16 ** signatureDigits - 1)
  return hashOf(owner.head, owner.tail, leading * 16 ** signatureDigits + trailing)
}

/** Range of the logarithm of an amount: from 10^-18 to 10^9 coins. */
const amountScale = 27

function positionOfAmount(amount: number): number {
  return Math.log10(amount) + 18
}

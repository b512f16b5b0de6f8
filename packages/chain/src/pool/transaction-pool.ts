import type { Common } from '@ethereumjs/common'
import type { TypedTransaction } from '@ethereumjs/tx'
import { Address, createAddressFromString } from '@ethereumjs/util'
import type { OmittedTransaction } from '@windlass/interfaces/node-status'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { underRules } from '../ledger/encoding/transaction-encoding.ts'
import type { HeadChange, Ledger } from '../ledger/ledger.ts'
import { WorkQueue } from '../ledger/work-queue.ts'
import { Turn } from '../turn-time.ts'
import { checkSender, checkStateless, maxNonceGap } from './check-transaction.ts'
import { feeOffer, maxCostWei, outbids } from './fees.ts'
import { Omissions } from './omissions.ts'
import { selectTransactions } from './select-transactions.ts'
import { type PoolEntry, SenderQueue } from './sender-queue.ts'

/**
 * Fraction of a full pool that is evicted at once, so that not every new transaction has to search for the cheapest.
 */
const evictedFraction = 0.01
const defaultMaxBytes = 64 * 2 ** 20
/** Fraction of the pool's bytes, and of its transactions, that one sender may use. */
const senderFraction = 0.25
const defaultLifetimeMs = 3 * 3_600_000
/** Fraction of its lifetime in which a transaction after a missing nonce is announced again. */
const announcedFraction = 0.1
const expiryCheckMs = 60_000
const poolIsFull = 'txpool is full'
const senderIsFull = 'account limit exceeded'
/** Prefix of the code of an account that delegates to a contract (EIP-7702). */
const delegationPrefix = '0xef0100'

export type PoolAddResult =
  | { readonly state: 'added' }
  | { readonly state: 'known' }
  /** `reason` uses the wording of go-ethereum: `nonce too low`, `insufficient funds for gas * price + value`, … */
  | { readonly state: 'refused'; readonly reason: string }

export interface TransactionPoolOptions {
  readonly ledger: Ledger
  readonly maxTransactions: number
  /** Maximum size of all pending transactions, by default 64 MiB. One sender may use a quarter of it. */
  readonly maxBytes?: number
  /** Maximum time that a transaction may wait for a missing nonce, by default 3 hours. */
  readonly lifetimeMs?: number
  /** Milliseconds since the epoch. */
  readonly clock?: () => number
  readonly onRefused?: (reason: string) => void
  /** Gets the accepted transactions that a full pool has dropped for a better one. */
  readonly onEvicted?: (entries: readonly PoolEntry[]) => void
}

/** Pending transactions, validated against the head of a ledger, which it follows until it is disposed of. */
export class TransactionPool implements AsyncDisposable {
  readonly #ledger: Ledger
  readonly #maxTransactions: number
  readonly #maxBytes: number
  readonly #lifetimeMs: number
  readonly #clock: () => number
  readonly #onRefused: TransactionPoolOptions['onRefused']
  readonly #onEvicted: TransactionPoolOptions['onEvicted']
  readonly #entries = new Map<string, PoolEntry>()
  readonly #queues = new Map<string, SenderQueue>()
  readonly #admission = new Admission()
  readonly #omissions = new Omissions()
  readonly #listeners = new Set<(transaction: TypedTransaction) => void>()
  readonly #unsubscribe: () => void
  /** Adds the transactions of dropped blocks to the pool again, one head change at a time. */
  #returning: Promise<void> = Promise.resolve()
  /** The transactions of dropped blocks that have not fitted into the pool yet. Each new head tries them again. */
  #overflow: readonly TypedTransaction[] = []
  /** Rules that all transactions were last validated under. */
  #common: Common
  #arrivals = 0
  #sizeBytes = 0
  #expiredAtMs: number
  /** Highest tip that the full pool refused since it last changed. */
  #refusedTipWei: bigint | undefined
  #disposed = false

  constructor(options: TransactionPoolOptions) {
    this.#ledger = options.ledger
    this.#maxTransactions = options.maxTransactions
    this.#maxBytes = options.maxBytes ?? defaultMaxBytes
    this.#lifetimeMs = options.lifetimeMs ?? defaultLifetimeMs
    this.#clock = options.clock ?? Date.now
    this.#onRefused = options.onRefused
    this.#onEvicted = options.onEvicted
    this.#expiredAtMs = this.#clock()
    this.#common = options.ledger.common
    this.#unsubscribe = options.ledger.onHead((change) => this.#follow(change))
  }

  get size(): number {
    return this.#entries.size
  }

  get(hash: Uint8Array): TypedTransaction | undefined {
    return this.#entries.get(bytesToHex(hash))?.transaction
  }

  /** Returns all pending transactions, in no particular order. */
  all(): readonly TypedTransaction[] {
    return [...this.#entries.values()].map(({ transaction }) => transaction)
  }

  /**
   * Returns the transactions that have been pending for `minAgeMs`, to announce them again. Old ones after a missing nonce are
   * left out: peers would otherwise keep returning them to each other after they have expired.
   */
  pendingFor(minAgeMs: number): readonly TypedTransaction[] {
    const nowMs = this.#clock()
    const isDue = ({ transaction, sender, arrivedAtMs }: PoolEntry): boolean => {
      const ageMs = nowMs - arrivedAtMs
      const isExecutable = transaction.nonce < (this.#queues.get(sender)?.nextNonce ?? 0n)
      return ageMs >= minAgeMs && (isExecutable || ageMs < this.#lifetimeMs * announcedFraction)
    }
    return [...this.#entries.values()].filter(isDue).map(({ transaction }) => transaction)
  }

  /** Returns the executable, sufficiently priced transaction that the most blocks with room have left out. */
  mostOmitted(): OmittedTransaction | undefined {
    return this.#omissions.worst(this.#queues.values(), this.#clock())
  }

  async add(transaction: TypedTransaction): Promise<PoolAddResult> {
    const result = await this.#admission.run(async () => this.#add(transaction))
    if (result.state === 'added') for (const listener of this.#listeners) listener(transaction)
    if (result.state === 'refused') this.#onRefused?.(result.reason)
    return result
  }

  /** Returns the next nonce of `address`, after its pending transactions. */
  async nextNonce(address: Uint8Array): Promise<bigint> {
    const sender = new Address(address)
    return this.#queues.get(sender.toString())?.nextNonce ?? this.#state().account(address).nonce
  }

  /** Returns executable transactions in the order for a block, up to `gasLimit`. */
  select(options: { readonly gasLimit: bigint; readonly baseFeePerGas: bigint }): readonly TypedTransaction[] {
    return selectTransactions({ queues: this.#queues.values(), ...options })
  }

  /** Calls `listener` for each added transaction. Returns a function that unsubscribes it. */
  onAdded(listener: (transaction: TypedTransaction) => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed = true
    this.#unsubscribe()
    await this.#returning
  }

  #add(transaction: TypedTransaction): PoolAddResult {
    const id = bytesToHex(transaction.hash())
    if (this.#entries.has(id)) return { state: 'known' }
    const offer = feeOffer(transaction)
    const sizeBytes = transaction.serialize().length
    const broken = checkStateless(transaction, this.#ledger)
    if (broken !== undefined) return { state: 'refused', reason: broken }
    const address = this.#signer(transaction)
    if (!address) return { state: 'refused', reason: 'invalid sender: invalid transaction v, r, s values' }
    const entry: PoolEntry = {
      id,
      transaction,
      offer,
      sizeBytes,
      sender: address.toString(),
      costWei: maxCostWei(transaction),
      arrival: this.#arrivals++,
      arrivedAtMs: this.#clock(),
    }
    return this.#admit(entry, address)
  }

  #admit(entry: PoolEntry, address: Address): PoolAddResult {
    const { transaction } = entry
    const state = this.#state()
    const account = state.account(address.bytes)
    const queue = this.#queues.get(entry.sender)
    const isContract = account.isContract() && !bytesToHex(state.code(address.bytes)).startsWith(delegationPrefix)
    const pendingCostWei = queue?.costWithoutWei(transaction.nonce) ?? 0n
    const nextNonce = queue?.nextNonce ?? account.nonce
    const broken = checkSender(transaction, entry.costWei, { address, account, isContract, pendingCostWei, nextNonce })
    if (broken !== undefined) return { state: 'refused', reason: broken }
    const replaced = queue?.at(transaction.nonce)
    if (replaced && !outbids(entry.offer, replaced.offer))
      return { state: 'refused', reason: 'replacement transaction underpriced' }
    const senderBytes = (queue?.sizeBytes ?? 0) - (replaced?.sizeBytes ?? 0) + entry.sizeBytes
    if (senderBytes > this.#maxBytes * senderFraction) return { state: 'refused', reason: senderIsFull }
    // Nonces are counted, not transactions, so that a sender at its limit can still close a gap.
    const earlierNonces = transaction.nonce - account.nonce
    if (!replaced && earlierNonces > maxNonceGap && earlierNonces >= this.#maxTransactions * senderFraction)
      return { state: 'refused', reason: senderIsFull }
    if (!replaced && !this.#makeRoom(entry, nextNonce)) return { state: 'refused', reason: poolIsFull }
    if (replaced) this.#remove(replaced)
    this.#put(entry, account.nonce)
    return { state: 'added' }
  }

  /**
   * Returns whether `entry` fits, after evicting others from a full pool: first transactions after a missing nonce,
   * then cheaper ones. Nothing is evicted for a transaction that is itself after a missing nonce.
   */
  #makeRoom(entry: PoolEntry, nextNonce: bigint): boolean {
    if (this.#hasRoom(entry)) return true
    if (entry.transaction.nonce > nextNonce) return false
    const tipWei = entry.offer.maxPriorityFeePerGas
    if (this.#refusedTipWei !== undefined && tipWei <= this.#refusedTipWei) return false
    const queues = [...this.#queues.values()]
    const stranded = queues.flatMap((queue) => queue.stranded())
    const cheaper = queues
      .flatMap((queue) => queue.last() ?? [])
      .filter((last) => last.offer.maxPriorityFeePerGas < tipWei)
    if (stranded.length + cheaper.length === 0) this.#refusedTipWei = tipWei
    // Evicting a transaction of the same sender would leave a gap before the new one.
    const fromOtherSenders = (entries: readonly PoolEntry[]) => entries.filter(({ sender }) => sender !== entry.sender)
    const evictable = [stranded, cheaper].map(fromOtherSenders).find(({ length }) => length > 0) ?? []
    const cheapestFirst = evictable.toSorted((a, b) =>
      Number(a.offer.maxPriorityFeePerGas - b.offer.maxPriorityFeePerGas),
    )
    const minEvicted = Math.max(1, Math.floor(this.#maxTransactions * evictedFraction))
    const evicted: PoolEntry[] = []
    for (const other of cheapestFirst) {
      if (evicted.length >= minEvicted && this.#hasRoom(entry)) break
      this.#remove(other)
      evicted.push(other)
    }
    if (evicted.length > 0) this.#onEvicted?.(evicted)
    return this.#hasRoom(entry)
  }

  #hasRoom({ sizeBytes }: PoolEntry): boolean {
    return this.#entries.size < this.#maxTransactions && this.#sizeBytes + sizeBytes <= this.#maxBytes
  }

  #signer(transaction: TypedTransaction): Address | undefined {
    try {
      return this.#ledger.senderOf(transaction)
    } catch {
      return undefined
    }
  }

  #state() {
    return this.#ledger.stateAt(this.#ledger.head)
  }

  #follow(change: HeadChange): void {
    const dropped = change.dropped.flatMap((block) => block.transactions)
    const added = change.added.flatMap((block) => block.transactions)
    // Highest nonce first, so that the state nonce of a sender ends at the lowest dropped nonce.
    for (const transaction of dropped.toReversed()) {
      const queue = this.#queueOf(transaction)
      if (queue) queue.stateNonce = transaction.nonce
    }
    const drained = new Set<SenderQueue>()
    for (const transaction of added) {
      const queue = this.#queueOf(transaction)
      if (!queue) continue
      queue.stateNonce = transaction.nonce + 1n
      drained.add(queue)
    }
    for (const queue of drained)
      for (const entry of queue.entries()) if (entry.transaction.nonce < queue.stateNonce) this.#remove(entry)
    this.#removeUnpayable(drained)
    this.#removeExpired()
    this.#omissions.count(change.head, this.#queues.values())
    if (dropped.length + this.#overflow.length > 0) this.#returning = this.#returning.then(() => this.#return(dropped))
    const { common } = this.#ledger
    if (common === this.#common) return
    this.#common = common
    this.#returning = this.#returning.then(() => this.#applyFork(common))
  }

  /** Validates all transactions under the rules of a new fork, and removes those that no block may include any more. */
  async #applyFork(common: Common): Promise<void> {
    for (const entry of [...this.#entries.values()])
      if (!this.#disposed) await this.#admission.run(async () => this.#renew(entry, common))
  }

  #renew(entry: PoolEntry, common: Common): void {
    const queue = this.#queues.get(entry.sender)
    if (queue === undefined || this.#entries.get(entry.id) !== entry) return
    this.#remove(entry)
    try {
      const transaction = underRules(entry.transaction, common)
      if (checkStateless(transaction, this.#ledger) === undefined)
        this.#put({ ...entry, transaction }, queue.stateNonce)
    } catch {
      // The new rules do not allow the transaction.
    }
  }

  async #return(dropped: readonly TypedTransaction[]): Promise<void> {
    const overflow: TypedTransaction[] = []
    for (const transaction of [...dropped, ...this.#overflow]) {
      if (this.#disposed) return
      const result = await this.#admission.run(async () => this.#add(transaction))
      if (result.state === 'refused' && [poolIsFull, senderIsFull].includes(result.reason)) overflow.push(transaction)
    }
    this.#overflow = overflow
  }

  /** Removes transactions that exceed their sender's balance, highest nonce first. */
  #removeUnpayable(queues: Iterable<SenderQueue>): void {
    const state = this.#state()
    for (const queue of queues) {
      const sender = queue.last()?.sender
      if (sender === undefined) continue
      const { balance } = state.account(createAddressFromString(sender).bytes)
      for (let last = queue.last(); last && queue.costWei > balance; last = queue.last()) this.#remove(last)
    }
  }

  /** Removes transactions that have waited too long for a missing nonce. */
  #removeExpired(): void {
    const nowMs = this.#clock()
    if (nowMs - this.#expiredAtMs < expiryCheckMs) return
    this.#expiredAtMs = nowMs
    for (const queue of this.#queues.values())
      for (const entry of queue.stranded()) if (nowMs - entry.arrivedAtMs > this.#lifetimeMs) this.#remove(entry)
  }

  #queueOf(transaction: TypedTransaction): SenderQueue | undefined {
    return this.#queues.get(this.#ledger.senderOf(transaction).toString())
  }

  #put(entry: PoolEntry, stateNonce: bigint): void {
    const queue = this.#queues.get(entry.sender) ?? new SenderQueue(stateNonce)
    queue.put(entry)
    this.#sizeBytes += entry.sizeBytes
    this.#queues.set(entry.sender, queue)
    this.#entries.set(entry.id, entry)
  }

  #remove(entry: PoolEntry): void {
    this.#refusedTipWei = undefined
    this.#entries.delete(entry.id)
    this.#sizeBytes -= entry.sizeBytes
    const queue = this.#queues.get(entry.sender)
    queue?.remove(entry)
    if (queue?.size === 0) this.#queues.delete(entry.sender)
  }
}

/**
 * Runs tasks one at a time and limits their duration per turn of the event loop. A flood of transactions therefore does
 * not keep the node from producing and importing blocks; its senders have to wait.
 */
export class Admission {
  readonly #queue = new WorkQueue()
  readonly #turn = new Turn()

  run<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#queue.run(async () => {
      if (this.#turn.isOver) await this.#turn.afterEvents()
      return task()
    })
  }
}

import { type Random, seededRandom } from '../../models/random.ts'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'

/** A simulated transaction before it is inserted into a block. */
export interface Draft {
  readonly from: string
  /** `null` creates a contract. */
  readonly to: string | null
  readonly coins?: number
  readonly input?: string
  readonly gas?: number
  readonly gasPriceGwei?: number
  readonly logs?: readonly TransactionLog[]
  /** Whether this is not part of the attack: a transaction of a victim, or one that only gives the addresses a history. */
  readonly isVictim?: boolean
}

/** The transactions of a simulated event, in order. Those of a group are consecutive in one block. */
export type Drafts = readonly (readonly Draft[])[]

/** Simulates each kind of event with random size, amounts and disguise. */
export type Events = Readonly<Record<string, (scene: Scene) => Drafts>>

const transferTopic = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef'
export const addressZero = `0x${'0'.repeat(40)}`

/** Where an event happens: chooses its addresses and amounts. */
export class Scene {
  readonly random: Random
  /** Earlier payments that are large enough for a user to copy an address from them. */
  readonly payments: readonly { readonly from: string; readonly to: string; readonly coins: number }[]

  constructor(random: Random, earlier: readonly FeatureSubject[]) {
    this.random = random
    this.payments = earlier.flatMap(({ transaction: { from, to, valueWei } }) =>
      to !== null && valueWei > 10n ** 16n ? [{ from, to, coins: Number(valueWei) / 1e18 }] : [],
    )
  }

  /** Returns a random integer from `min` to `max`. */
  between(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1))
  }

  /** Returns a random number from `min` to `max` with a log-uniform distribution. */
  magnitude(min: number, max: number): number {
    return min * (max / min) ** this.random()
  }

  pick<Item>(items: readonly Item[]): Item {
    const item = items[Math.floor(this.random() * items.length)]
    if (item === undefined) throw new RangeError('there is nothing to choose from')
    return item
  }

  isChance(share = 0.5): boolean {
    return this.random() < share
  }

  times<Item>(min: number, max: number, create: (index: number) => Item): Item[] {
    return Array.from({ length: this.between(min, max) }, (_, index) => create(index))
  }

  hex(digits: number): string {
    return `0x${Array.from({ length: digits }, () => Math.floor(this.random() * 16).toString(16)).join('')}`
  }

  address(): string {
    return this.hex(40)
  }

  /** Returns enough new addresses for any event. */
  addresses(): readonly [string, string, string, string, string, string] {
    const next = () => this.address()
    return [next(), next(), next(), next(), next(), next()]
  }

  /** Returns the address of somebody who paid before. */
  payer(): string {
    return this.pick(this.payments).from
  }

  /** Returns a wallet with few payments. Exchanges and pools make more, and their keys are well protected. */
  wallet(maxPaid = Number.POSITIVE_INFINITY): { readonly address: string; readonly largestPaid: number } {
    const wallets = [...Map.groupBy(this.payments, ({ from }) => from)].map(([address, paid]) => ({
      address,
      count: paid.length,
      largestPaid: Math.max(...paid.map(({ coins }) => coins)),
    }))
    return this.pick(wallets.filter(({ count, largestPaid }) => count <= 10 && largestPaid < maxPaid))
  }

  /** Creates an address that shares three to six digits at each end with another one. */
  lookAlikeOf(address: string): string {
    const [leading, trailing] = [this.between(3, 6), this.between(3, 6)]
    return `${address.slice(0, 2 + leading)}${this.hex(40 - leading - trailing).slice(2)}${address.slice(-trailing)}`
  }

  /** Returns an amount in the smallest units of a token with 6 to 18 decimals; half of the time, whole tokens. */
  tokens(least: number, most: number): bigint {
    const decimals = this.pick([6, 8, 18])
    const amount = this.magnitude(least, most)
    return this.isChance()
      ? BigInt(Math.ceil(amount)) * 10n ** BigInt(decimals)
      : BigInt(Math.ceil(amount * 10 ** decimals))
  }
}

/** Encodes a function call with arguments of 32 bytes. */
export function call(selector: string, ...words: readonly (string | number | bigint)[]): string {
  const encoded = words.map((word) =>
    (typeof word === 'string' ? word.slice(2) : BigInt(word).toString(16)).padStart(64, '0'),
  )
  return `0x${selector}${encoded.join('')}`
}

/** Creates the call that transfers a token. */
export function transfer(from: string, token: string, to: string, amount: bigint): Draft {
  return { from, to: token, input: call('a9059cbb', to, amount) }
}

/** Creates the log of a token transfer. */
export function transferLog(token: string, from: string, to: string, amount: bigint): TransactionLog {
  const word = (text: string) => `0x${text.slice(2).padStart(64, '0')}`
  return { address: token, topics: [transferTopic, word(from), word(to)], data: word(`0x${amount.toString(16)}`) }
}

/** An event with the hashes of its transactions, in chain order. */
interface Instance {
  readonly name: string
  readonly hashes: readonly string[]
}

/** Inserts one event of each kind into transactions, from `start` on, at a random position and within a block or over hours. */
export function injectEvents(
  background: readonly FeatureSubject[],
  events: Events,
  seed: number,
  start: number,
): { readonly subjects: readonly FeatureSubject[]; readonly instances: readonly Instance[] } {
  const blockStarts = background.flatMap(({ transaction }, index) =>
    transaction.blockNumber === background[index - 1]?.transaction.blockNumber ? [] : [index],
  )
  const quiet = blockStarts.findIndex((index) => index >= start)
  const inserted = new Map<number, FeatureSubject[]>()
  const instances = Object.entries(events).map(([name, draw], stream) => {
    const random = seededRandom({ seed, stream: 1_000 + stream })
    const between = (min: number, max: number) => min + Math.floor(random() * (max - min + 1))
    const first = between(quiet, Math.floor(0.95 * blockStarts.length))
    const groups = draw(new Scene(random, background.slice(0, blockStarts[first])))
    const step = between(0, 1) * between(1, 20) + 1
    // What gives the addresses a history happens long before.
    const before = Math.max(
      0,
      groups.findIndex((group) => group.some(({ isVictim }) => isVictim !== true)),
    )
    const hashes = groups.flatMap((group, index) => {
      const block =
        index < before
          ? first * (0.2 + (0.7 * index) / before)
          : Math.min(blockStarts.length - 1, first + (index - before) * step)
      const at = blockStarts[Math.floor(block)] ?? 0
      const placed = group.map((draft) =>
        subjectOf(draft, background[at], background[between(0, background.length - 1)], random),
      )
      inserted.set(at, [...(inserted.get(at) ?? []), ...placed])
      return placed.flatMap(({ transaction }, draft) => (group[draft]?.isVictim === true ? [] : [transaction.hash]))
    })
    return { name, hashes }
  })
  return { subjects: background.flatMap((subject, index) => [...(inserted.get(index) ?? []), subject]), instances }
}

/** Converts a draft to a transaction in the block of another one, by default with the gas price of an ordinary one. */
export function subjectOf(
  draft: Draft,
  block: FeatureSubject | undefined,
  ordinary: FeatureSubject | undefined,
  random: Random,
) {
  const { input = '0x', coins = 0, from, to, gas = input === '0x' ? 21_000 : 90_000, gasPriceGwei, logs } = draft
  if (block === undefined || ordinary === undefined) throw new RangeError('there are no transactions')
  const { blockNumber, timestampSeconds } = block.transaction
  const transaction = {
    hash: new Scene(random, []).hex(64),
    from,
    to,
    valueWei: BigInt(Math.round(coins * 1e9)) * 10n ** 9n + (coins > 0 && coins < 1e-9 ? 1n : 0n),
    gas: BigInt(gas),
    gasPriceWei: gasPriceGwei === undefined ? ordinary.transaction.gasPriceWei : BigInt(Math.round(gasPriceGwei * 1e9)),
    blockNumber,
    timestampSeconds,
    type: 0,
    input,
  }
  return { ...block, transaction: logs === undefined ? transaction : { ...transaction, logs } }
}

import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { type Address, fullAddress, isSameAddress, parseAddress } from '../history/address.ts'
import { sumOf } from '../history/assets.ts'
import { balanceKey, type ChainEvent, chainEventOf, mayTrade } from '../history/chain-event.ts'
import { isVoid, largestOf, netOf, partyIn } from '../history/ledger.ts'
import { safeReceiptsIn } from '../history/safe-receipts.ts'
import { seenCoinsOf } from '../losses/own-movements.ts'
import { balanceQuery } from './contract-facts.ts'
import { controlQuery } from './controls.ts'
import type { Query } from './state-queries.ts'
import type { Block, Request } from './state-request.ts'

/** The most own addresses, and the most of their tokens, that are read for one block. */
export const maxOwnReads = { addresses: 100, tokens: 64 }
const weiPerCoin = 1e18
/** Amounts are doubles: a smaller share of a balance is an error of rounding. */
const roundingShare = 1e-12
const wordDigits = 64
const selectorLength = 10

/** The transactions of a block that touch each own address, in their order. */
type Touches = ReadonlyMap<string, readonly ChainEvent[]>

/** Returns the own addresses that a block touches, those that lose most first, up to the limit. */
export function touchesIn({ subjects, assets }: Block, own: ReadonlySet<string>): Touches {
  const touches = new Map<string, ChainEvent[]>()
  for (const subject of own.size > 0 ? subjects : []) {
    const named = new Set(addressesIn(subject.transaction).filter((address) => own.has(address)))
    const event = named.size > 0 ? chainEventOf(subject, assets) : undefined
    if (event) for (const address of named) touches.set(address, [...(touches.get(address) ?? []), event])
  }
  const rankOf = ([address, events]: [string, ChainEvent[]]) =>
    events.reduce((sum, event) => sum + Number(hasRun(event, address)) + lostUsdIn(event, address), 0)
  return new Map([...touches].sort((one, other) => rankOf(other) - rankOf(one)).slice(0, maxOwnReads.addresses))
}

function lostUsdIn({ ledger }: ChainEvent, address: string): number {
  return partyIn(ledger, parseAddress(address))?.lostUsd ?? 0
}

/** Returns whether an address certainly sent a transaction, or ran code in it. */
function hasRun({ subject: { transaction }, selector }: ChainEvent, address: string): boolean {
  const { from, to, logs } = transaction
  return (
    from === address || (to === address && selector !== '0x') || logs?.some((log) => log.address === address) === true
  )
}

/** Returns all that may be an address in the parties, logs, trace and arguments of a transaction. */
function addressesIn({ from, to, input = '', logs = [], internalTransfers = [] }: Transaction): string[] {
  const addresses = [from, to ?? from, ...internalTransfers.flatMap((one) => [one.from, one.to])]
  for (const { address, topics } of logs)
    addresses.push(address, ...topics.slice(1).map((one) => `0x${one.slice(-40)}`))
  for (let end = selectorLength + wordDigits; end <= input.length; end += wordDigits)
    addresses.push(`0x${input.slice(end - 40, end)}`)
  return addresses
}

/** Reads the balances of own addresses around a block. A block waits for them only if the node has answered before. */
export class OwnBalances {
  readonly #own: ReadonlySet<string>
  #isServed = false

  constructor(own: ReadonlySet<string>) {
    this.#own = own
  }

  /** Asks for the coins of the touched addresses, which {@link addCoins} applies, and for the tokens that they lose. */
  requests(touches: Touches, block: Block): Request[] {
    const coins = { queries: this.#coinQueries(touches.keys(), block), isDecisive: () => false, apply: () => {} }
    return [coins, ...this.#tokenRequests(touches, block)]
  }

  /** Tokens with a name come first, and those that the address itself has moved. */
  #tokenRequests(touches: Touches, block: Block): Request[] {
    const { height, state, assets, readingsOf } = block
    const lost = new Map<string, { readonly owner: Address; readonly token: Address; readonly rank: number }>()
    for (const [address, events] of touches)
      for (const event of events) {
        const owner = parseAddress(address)
        const ownRank = Number(hasRun(event, address))
        for (const { from, token, amount } of [...event.movements, ...event.wraps]) {
          if (token === undefined || amount === 0 || !isSameAddress(from, owner)) continue
          const rank = Number(assets.named({ token, amount }).name !== null) + ownRank
          lost.set(balanceKey(owner, token), { owner, token, rank })
        }
      }
    const chosen = [...lost.values()].sort((one, other) => other.rank - one.rank).slice(0, maxOwnReads.tokens)
    return chosen.map(({ owner, token, rank }) => {
      // A token that anyone has made up must not be able to hold a block back.
      const query = {
        ...balanceQuery(fullAddress(owner), fullAddress(token)),
        isOptional: !this.#isServed || rank === 0,
      }
      const apply = () => {
        const [before, after] = [height - 1, height].map((at) => state.numberOf(query, at))
        const events = touches.get(fullAddress(owner)) ?? []
        const changes = events.map(({ ledger }) => netOf(partyIn(ledger, owner), token))
        // A token that is no spam may arrive and leave in one transaction, so it only has to fall short of all arrivals.
        const arrivals = events
          .flatMap(({ movements, wraps }) => [...movements, ...wraps])
          .filter((one) => isSameAddress(one.to, owner) && isSameAddress(one.token, token))
        const gained = rank > 0 ? sumOf(arrivals) : changes.reduce((sum, change) => sum + Math.max(0, change), 0)
        // A token that forges its logs shows no fall, and nor does a node that answers from its latest state.
        if (before === undefined || after === undefined || Number(after - before) >= gained) return
        let balance = Number(before)
        for (const [index, { subject }] of events.entries()) {
          readingsOf(subject).ownBalances.set(balanceKey(owner, token), Math.max(0, balance))
          balance += changes[index] as number
        }
      }
      return { queries: [height - 1, height].map((at) => [query, at]), isDecisive: () => false, apply }
    })
  }

  #coinQueries(addresses: Iterable<string>, { height }: Block): (readonly [Query, number])[] {
    return [...addresses].flatMap((address) =>
      [height - 1, height].map((at) => [this.#coinQuery(address), at] as const),
    )
  }

  /** Adds the coins of the touched addresses to the readings, with the net changes that no transaction shows. */
  async addCoins(touches: Touches, block: Block): Promise<void> {
    const { height, state, readingsOf } = block
    const changesOf = (addresses: Iterable<string>) =>
      [...addresses].flatMap((address) => this.#unseenChange(address, touches.get(address) ?? [], block) ?? [])
    const touched = changesOf(touches.keys())
    this.#isServed ||= touched.length > 0
    let changes = touched
    const suspects = touched.filter(({ amount }) => amount < 0).map(({ address }) => address)
    if (suspects.length > 0) {
      // A contract may have swept its coins to an own address that no transaction names.
      const others = [...this.#own].filter((one) => !touches.has(one)).slice(0, maxOwnReads.addresses - touches.size)
      const codeQuery = (address: string) => ({ ...controlQuery('code', address), isOptional: true })
      await state.send([
        ...this.#coinQueries(others, block),
        ...suspects.map((one) => [codeQuery(one), height] as const),
      ])
      await state.confirm(this.#coinQueries(suspects, block))
      // What a wallet without code pays unseen is a fee, such as that of a rollup.
      const isFee = (address: string) => state.dataOf(codeQuery(address), height) === '0x'
      changes = changesOf([...touches.keys(), ...others]).filter(({ address, amount }) => amount > 0 || !isFee(address))
    }
    const [lost, gained] = [-1, 1].map((sign) => sign * sumOf(changes.filter(({ amount }) => sign * amount > 0))) as [
      number,
      number,
    ]
    const net = Math.abs(gained - lost) <= roundingShare * lost ? 0 : gained - lost
    for (const { address, amount, before, fees } of changes.filter((one) => touches.has(one.address))) {
      const netPart = net * amount > 0 ? (amount * Math.abs(net)) / (amount < 0 ? lost : gained) : 0
      // The fees that were added back are an upper bound, which must not turn into a gain.
      const unseen = netPart > 0 ? Math.max(0, netPart - fees) : netPart
      placeCoins({ address, before, unseen }, touches.get(address) ?? [], readingsOf)
    }
    for (const { address, before } of touched.filter((one) => !changes.some(({ address }) => address === one.address)))
      placeCoins({ address, before, unseen: 0 }, touches.get(address) ?? [], readingsOf)
  }

  #coinQuery(address: string): Query {
    return { ...balanceQuery(address, undefined), isOptional: !this.#isServed }
  }

  /** Returns by how much the coins of an address have changed beyond what its transactions show, without their fees. */
  #unseenChange(address: string, events: readonly ChainEvent[], { height, state }: Block) {
    const [before, after] = [height - 1, height].map((at) => state.numberOf(this.#coinQuery(address), at))
    if (before === undefined || after === undefined) return undefined
    const seen = events.reduce((sum, event) => sum + seenCoinsOf(parseAddress(address), event), 0)
    // A node that answers from its latest state has the same balance before and after a payment.
    if (before === after && seen < 0) return undefined
    const sent = events.map(({ subject }) => subject.transaction).filter(({ from }) => from === address)
    const fees = Number(sent.reduce((sum, { gas, gasPriceWei }) => sum + gas * gasPriceWei, 0n)) / weiPerCoin
    const change = Number(after - before) / weiPerCoin - seen
    const isShown = Math.abs(change) <= roundingShare * Math.abs(seen) || (change <= 0 && -change <= 1.001 * fees)
    return { address, before: Number(before) / weiPerCoin, amount: isShown ? 0 : change + fees, fees }
  }
}

/** Adds the balance of an address before each transaction, and assigns its unseen change to the likeliest causes. */
function placeCoins(
  { address, before, unseen }: { readonly address: string; readonly before: number; readonly unseen: number },
  events: readonly ChainEvent[],
  readingsOf: (subject: FeatureSubject) => ReturnType<Block['readingsOf']>,
): void {
  const owner = parseAddress(address)
  const ran = events.filter(({ subject }) => !subject.transaction.isFailed).toReversed()
  const cause =
    unseen > 0
      ? causeOfGain(ran, address)
      : (largestOf(
          ran,
          (event) => 1 + Number(mayTrade(event)) + 2 * Number(mayTrade(event) && hasRun(event, address)),
        ) ?? events.at(-1))
  let left = cause === undefined ? 0 : unseen
  // A batch contract passes on what each of its calls has brought.
  const parts = events.map((event) => {
    const isBatch = event !== cause && mayTrade(event) && hasRun(event, address)
    const passedOn = isBatch ? Math.max(0, Math.min(-left, seenCoinsOf(owner, event))) : 0
    left += passedOn
    return -passedOn
  })
  let balance = before
  for (const [index, event] of events.entries()) {
    const amount = event === cause ? left : (parts[index] as number)
    readingsOf(event.subject).ownBalances.set(balanceKey(owner), Math.max(0, balance))
    if (amount !== 0) readingsOf(event.subject).unseenOwnCoins.push({ owner: address, amount })
    balance += seenCoinsOf(owner, event) + amount
  }
}

/**
 * Returns the first of the calls that may have brought an address coins, preferring one in which it has logged them. The
 * selector of a wallet's call does not show whether it trades, so such a call counts only if it logs or unwraps coins.
 */
function causeOfGain(events: readonly ChainEvent[], address: string): ChainEvent | undefined {
  const calls = events.filter((event) => event.selector !== '0x' && hasRun(event, address))
  return (
    calls.find((event) => safeReceiptsIn(event, parseAddress(address)).length > 0) ??
    calls.find((event) => mayTrade(event) || event.wraps.some(({ to }) => isVoid(to)))
  )
}

import type { Watched } from '@windlass/contract/monitor-abi'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { RpcCall } from '../../read/sources/json-rpc-client.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { type Address, fullAddress, parseAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { partyIn } from '../history/ledger.ts'
import { balanceKey, viewKey } from './monitors.ts'
import { callOfView, decodeFields, fieldsText, holds, type Watch } from './watches.ts'

/** Returns the results of calls in order; `undefined` for each that the node refuses or does not answer. */
export type AskNode = (calls: readonly RpcCall[], signal: AbortSignal) => Promise<readonly unknown[]>

const weiPerCoin = 1e18
const balanceOf = '0x70a08231'
/** Anyone can log transfers of ever more tokens in the name of a contract. */
const maxTokensInBlock = 64
/** Amounts are doubles: a smaller share of a balance is an error of rounding. */
const roundingShare = 1e-9

interface Block {
  readonly subjects: readonly FeatureSubject[]
  readonly height: number
  readonly signal: AbortSignal
  /** Returns the readings of a transaction, to add to. */
  readonly readingsOf: (subject: FeatureSubject) => ReturnType<typeof noReadings>
}

const noReadings = () => ({
  balances: new Map<string, number>(),
  unseenLosses: new Map<string, number>(),
  views: new Map<string, string>(),
})

/** Reads from a node what monitors need and transactions do not show: balances and views. */
export class ChainReadings {
  readonly #options: { readonly watches: readonly Watch[]; readonly assets: Assets; readonly ask: AskNode }
  /** The latest result of each view. */
  readonly #results = new Map<Watch, string>()
  readonly #problems = new Map<Watch, string>()

  constructor(options: { readonly watches: readonly Watch[]; readonly assets: Assets; readonly ask: AskNode }) {
    this.#options = options
  }

  /** What could not be read for the latest block, each in one sentence. */
  get problems(): readonly string[] {
    return [...this.#problems].map(([{ name }, problem]) => `monitor ${name}: ${problem}`)
  }

  /** Returns the transactions of a block with the readings that belong to each. */
  async add(
    subjects: readonly FeatureSubject[],
    height: number,
    signal: AbortSignal,
  ): Promise<readonly FeatureSubject[]> {
    if (subjects.length === 0) return subjects
    const readings = new Map<FeatureSubject, ReturnType<typeof noReadings>>()
    const readingsOf = (subject: FeatureSubject) => {
      const own = readings.get(subject) ?? noReadings()
      readings.set(subject, own)
      return own
    }
    const block = { subjects, height, signal, readingsOf }
    for (const watch of this.#options.watches) {
      const { watched } = watch
      if (watched !== undefined && watched.kind !== 'view') continue
      const problem = await (watched === undefined
        ? this.#readBalances(watch, block)
        : this.#readView(watch, watched, block))
      if (problem === undefined) this.#problems.delete(watch)
      else this.#problems.set(watch, problem)
    }
    return subjects.map((subject) =>
      readings.has(subject) ? { ...subject, readings: readings.get(subject) } : subject,
    )
  }

  /** Adds the balance of a contract before each transaction that moves its money. Returns the problem, if any. */
  async #readBalances(
    { address, tokens }: Watch,
    { subjects, height, signal, readingsOf }: Block,
  ): Promise<string | undefined> {
    const { assets, ask } = this.#options
    const contract = parseAddress(address)
    const involved = subjects.filter(({ transaction }) => involves(transaction, address))
    const changes = involved.map((subject) => partyIn(chainEventOf(subject, assets).ledger, contract)?.changes ?? [])
    const lost = new Map<string, Address>()
    for (const { token, amount } of changes.flat())
      if (token !== undefined && amount < 0 && tokens?.includes(fullAddress(token)) !== false)
        lost.set(fullAddress(token), token)
    const asked = [...lost].slice(0, maxTokensInBlock)
    const data = `${balanceOf}${address.slice(2).padStart(64, '0')}`
    const calls = [
      { method: 'eth_getBalance', params: [address, tagOf(height - 1)] },
      { method: 'eth_getBalance', params: [address, tagOf(height)] },
      ...asked.map(([to]) => ({ method: 'eth_call', params: [{ to, data }, tagOf(height - 1)] })),
    ]
    const [weiBefore, weiAfter, ...held] = (await ask(calls, signal)).map(numberOf)
    const balances = new Map(asked.map(([, token], index) => [balanceKey(address, token), Number(held[index])]))
    const coin = balanceKey(address, undefined)
    balances.set(coin, Number(weiBefore) / weiPerCoin)
    let seenCoins = 0
    for (const [index, subject] of involved.entries()) {
      for (const [key, balance] of balances) if (!Number.isNaN(balance)) readingsOf(subject).balances.set(key, balance)
      for (const { token, amount } of changes[index] ?? []) {
        const key = balanceKey(address, token)
        balances.set(key, (balances.get(key) ?? Number.NaN) + amount)
        if (token === undefined) seenCoins += amount
      }
    }
    if (weiBefore === undefined || weiAfter === undefined)
      return `the node does not return the balances of block ${height}; those that the detector observed are used`
    // No log shows coins that a contract pays.
    const unseenLoss = Number(weiBefore - weiAfter) / weiPerCoin + seenCoins
    const cause = causeIn(subjects, address)
    const left = Number(weiAfter) / weiPerCoin
    if (cause !== undefined && unseenLoss > roundingShare * (left + Math.abs(seenCoins))) {
      const seenLoss = -(changes[involved.indexOf(cause)]?.find(({ token }) => token === undefined)?.amount ?? 0)
      readingsOf(cause).unseenLosses.set(address, unseenLoss)
      readingsOf(cause).balances.set(coin, left + unseenLoss + seenLoss)
    }
    return undefined
  }

  /** Reports a view whose condition has begun to hold, or without a condition, whose result has changed. */
  async #readView(
    watch: Watch,
    watched: Watched,
    { subjects, height, signal, readingsOf }: Block,
  ): Promise<string | undefined> {
    const call = { to: watch.address, data: callOfView(watch, watched) }
    const heights = this.#results.has(watch) || watch.when !== undefined ? [height] : [height, height - 1]
    const calls = heights.map((one) => ({ method: 'eth_call', params: [call, tagOf(one)] }))
    const [now, earlier = this.#results.get(watch)] = await this.#options.ask(calls, signal)
    const [fields, before] = [now, earlier].map((data) =>
      typeof data === 'string' ? decodeFields(watched, data) : undefined,
    )
    if (fields === undefined) return `${watched.name} of ${watch.address} reverts or returns nothing in block ${height}`
    this.#results.set(watch, String(now))
    const isNew =
      watch.when === undefined
        ? before !== undefined && now !== earlier
        : holds(watch, fields) && !(before !== undefined && holds(watch, before))
    const cause = causeIn(subjects, watch.address)
    const was = before === undefined ? '' : `, and before ${fieldsText(before)}`
    if (isNew && cause !== undefined)
      readingsOf(cause).views.set(
        viewKey(watch),
        `answers ${watched.name} with ${fieldsText(fields)} after block ${height}${was}`,
      )
    return undefined
  }
}

function involves({ from, to, logs = [], internalTransfers = [] }: Transaction, address: string): boolean {
  const digits = address.slice(2)
  return (
    from === address ||
    to === address ||
    logs.some((log) => log.address === address || log.topics.some((topic) => topic.endsWith(digits))) ||
    internalTransfers.some((one) => one.from === address || one.to === address)
  )
}

/** Returns the transaction that most likely changed a contract. */
function causeIn(subjects: readonly FeatureSubject[], address: string): FeatureSubject | undefined {
  const calls = subjects.filter(({ transaction: { isFailed, input = '0x' } }) => !isFailed && input !== '0x')
  const involved = calls.filter(({ transaction }) => involves(transaction, address))
  // A call that brings coins is a deposit.
  const unpaid = involved.findLast(({ transaction }) => transaction.valueWei === 0n)
  return unpaid ?? involved.at(-1) ?? calls.at(-1) ?? subjects.at(-1)
}

function tagOf(height: number): string {
  return `0x${Math.max(0, height).toString(16)}`
}

function numberOf(result: unknown): bigint | undefined {
  return typeof result === 'string' && /^0x[0-9a-f]{1,64}$/i.test(result) ? BigInt(result) : undefined
}

import { type FeatureSubject, subjectsOf } from '../../read/features/feature-subject.ts'
import type { AskNode, ReadState, StateReader } from '../../read/sources/block-reader.ts'
import type { Attempt } from '../../read/sources/block-retries.ts'
import { rememberedBlocks } from '../../read/sources/cursor.ts'
import type { ChainBlock } from '../../read/transactions/transaction.ts'
import { isAddressMonitor } from '../../schemas/monitor-config.ts'
import { maxShareOfBalance } from '../detectors/profit.ts'
import { type Address, fullAddress, parseAddress } from '../history/address.ts'
import type { AssetsOfChain } from '../history/assets.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { partyIn } from '../history/ledger.ts'
import { namedAddressesOf, type OwnEntry } from '../own-addresses.ts'
import { addBalances, netIn, type Step } from './balances/balance-steps.ts'
import { coinRequest } from './balances/coin-readings.ts'
import { involves } from './causes.ts'
import { controlRequests } from './control-readings.ts'
import { maxOwnReads, OwnBalances, touchesIn } from './own-readings.ts'
import { implementationRequests, multiSendRequests } from './safe-wallet.ts'
import { StateQueries } from './state-queries.ts'
import { type Block, type Memory, noReadings, type Request } from './state-request.ts'
import { revertsBeforeAlert, viewRequest } from './view-readings.ts'
import { callOfBalance, controlWatches, isOnChain, type Watch, watchesCalls } from './watches.ts'

/** Anyone can log transfers of ever more tokens in the name of a contract. */
const maxTokensInBlock = 64

/** Reads from a node what monitors and own addresses need and transactions do not show: balances, views and controls. */
export class ChainReadings implements StateReader {
  readonly addresses: readonly string[]
  readonly needsTraces: boolean
  readonly #watches: readonly Watch[]
  readonly #assetsOf: AssetsOfChain
  readonly #own: ReadonlySet<string>
  readonly #ownBalances: OwnBalances
  readonly #ownControls: ReadonlyMap<string, Watch>
  /**
   * There is one memory for each of the latest blocks with transactions, so that a reorganisation can return to an
   * earlier one.
   */
  #memories: readonly Memory[] = []

  constructor(watches: readonly Watch[], assetsOf: AssetsOfChain, entries: readonly OwnEntry[] = []) {
    const own = namedAddressesOf(entries)
    this.#own = new Set(own.map(({ address }) => address))
    this.#ownBalances = new OwnBalances(this.#own)
    this.#ownControls = controlWatches(own, watches)
    this.addresses = [...new Set([...watches.map(({ address }) => address), ...this.#own])]
    this.needsTraces = watches.some(watchesCalls)
    this.#watches = watches
    this.#assetsOf = assetsOf
  }

  /** The readings that had no result in the latest block, each in one sentence. */
  get problems(): readonly string[] {
    return [...this.#memory.problems].map(([{ name }, problem]) => `monitor ${name}: ${problem}`)
  }

  /** Whether views still lack their first reading, or one has just begun to revert. */
  get needsNextBlock(): boolean {
    if (this.#memories.length === 0) return this.#watches.some(({ watched }) => watched?.kind === 'view')
    return this.#memory.reverts.values().some((count) => count < revertsBeforeAlert)
  }

  get #memory(): Memory {
    return (
      this.#memories.at(-1) ?? {
        height: -1,
        coins: new Map(),
        results: new Map(),
        reverts: new Map(),
        controls: new Map(),
        problems: new Map(),
      }
    )
  }

  forgetFrom(height: number): void {
    this.#memories = this.#memories.filter((memory) => memory.height < height)
  }

  async read(read: ChainBlock, ask: AskNode, { mayApproximate, isHead = false, isPast }: Attempt): Promise<ReadState> {
    const subjects = subjectsOf(read)
    const readings = new Map<FeatureSubject | undefined, ReturnType<typeof noReadings>>()
    const readingsOf = (subject: FeatureSubject | undefined) => {
      const own = readings.get(subject) ?? noReadings()
      readings.set(subject, own)
      return own
    }
    const state = new StateQueries(ask)
    const height = Number(read.number)
    const next: Memory = {
      height,
      coins: new Map(),
      results: new Map(this.#memory.results),
      reverts: new Map(this.#memory.reverts),
      controls: new Map(this.#memory.controls),
      problems: new Map(),
    }
    const chainId = read.chainId ?? read.transactions[0]?.chainId
    const assets = this.#assetsOf(chainId)
    const block = { subjects, height, isHead, assets, state, next, readingsOf }
    const requests = this.#watches
      .filter((watch) => isOnChain(watch, chainId))
      .flatMap((watch) => this.#requestsOf(watch, block))
    const touches = touchesIn(block, this.#own)
    requests.push(...this.#ownBalances.requests(touches, block), ...this.#ownControlRequests(touches.keys(), block))
    const queries = requests.flatMap((request) => request.queries)
    await state.send(queries)
    await state.confirm(requests.flatMap((request) => (request.isDecisive() ? request.queries : [])))
    const failed = queries.filter(([query, at]) => !query.isOptional && state.problemOf(query, at) !== undefined)
    if (mayApproximate) await state.send(failed.map(([query]) => [query, 'latest']))
    for (const { apply } of requests) apply()
    await this.#ownBalances.addCoins(touches, block)
    const isPruned =
      mayApproximate && failed.length > 0 && failed.every(([query]) => state.problemOf(query, 'latest') === undefined)
    // Old state is not missed in a block that leaves the contracts alone: the next reading shows what has changed.
    const isMissed =
      !isPruned ||
      isPast ||
      touches.size > 0 ||
      subjects.some(({ transaction }) => this.addresses.some((address) => involves(transaction, address)))
    return {
      subjects: subjects.map((one) => (readings.has(one) ? { ...one, readings: readings.get(one) } : one)),
      ofBlock: readings.get(undefined),
      problem: isMissed ? failed[0] && state.problemOf(...failed[0]) : undefined,
      isPruned,
      accept: () => {
        this.#memories = [...this.#memories, next].slice(-rememberedBlocks)
      },
    }
  }

  /** Anyone can submit a wallet's authorisation without naming it, so a block with one may touch any own address. */
  #ownControlRequests(touched: Iterable<string>, block: Block): Request[] {
    const mayDelegate = block.subjects.some(({ transaction }) => transaction.authorizations)
    const addresses = [...new Set([...touched, ...(mayDelegate ? this.#own : [])])].slice(0, maxOwnReads.addresses)
    return addresses
      .flatMap((address) => this.#ownControls.get(address) ?? [])
      .flatMap((watch) => [
        ...multiSendRequests(watch, block),
        ...implementationRequests(watch, block),
        ...controlRequests(watch, block),
      ])
  }

  #requestsOf(watch: Watch, block: Block): Request[] {
    const { watched, address } = watch
    if (watched?.kind === 'view') return [viewRequest(watch, watched, block)]
    if (watch.failed) return replayRequests(watch, block)
    if (!isAddressMonitor(watch)) return []
    const contract = parseAddress(address)
    const steps = block.subjects
      .filter(({ transaction }) => involves(transaction, address))
      .map((subject) => ({ subject, party: partyIn(chainEventOf(subject, block.assets).ledger, contract) }))
    return [
      coinRequest(watch, this.#memory.coins.get(watch), steps, block),
      ...tokenRequests(watch, steps, block),
      ...multiSendRequests(watch, block),
      ...implementationRequests(watch, block),
      ...controlRequests(watch, block),
    ]
  }
}

/** Asks for the balance before the block of each token that a contract loses in it, those with a price first. */
function tokenRequests({ address, tokens }: Watch, steps: readonly Step[], block: Block): Request[] {
  const { height, state } = block
  const changes = steps.flatMap(({ party }) => party?.changes ?? [])
  const lost = new Map<string, Address>()
  for (const { token, amount } of changes.toSorted((one, other) => (one.usd ?? 0) - (other.usd ?? 0)))
    if (token !== undefined && amount < 0 && tokens?.includes(fullAddress(token)) !== false)
      lost.set(fullAddress(token), token)
  const data = callOfBalance(address)
  return [...lost].slice(0, maxTokensInBlock).map(([to, token]) => {
    // Anyone can log transfers of a token of their own, so only the logs of a known token count against the node's answer.
    const isKnown = tokens !== undefined || block.assets.named({ token, amount: 1 }).name !== null
    const query = { method: 'eth_call', params: [{ to, data }], needsData: isKnown }
    const apply = () => {
      const isRefused = state.problemOf(query, height - 1) !== undefined
      const units = state.numberOf(query, isRefused ? 'latest' : height - 1)
      // A provider that answers from its latest block has the same balance before and after a loss.
      const isLatest = Boolean(units) && netIn(steps, token) < 0 && units === state.numberOf(query, height)
      const isUnread = isRefused || isLatest
      const lostSince = isUnread ? -Math.min(0, netIn(steps, token)) : 0
      const balance = units === undefined ? undefined : Number(units) + lostSince
      const isTooLow = -netIn(steps, token) > maxShareOfBalance * (balance ?? 0)
      const isWrong = isKnown && isTooLow && state.dataOf(query, height - 1) !== undefined
      addBalances(
        { address, token, balance: isWrong ? undefined : balance, isUnread: isUnread || isWrong },
        steps,
        block,
      )
    }
    return { queries: [height - 1, height].map((at) => [query, at]), isDecisive: () => true, apply }
  })
}

/** Anyone can send failing calls, and only the first few raise an alert at once. */
const maxReplaysInBlock = 10

/** Repeats the failed transactions of a monitor on the block before, because only a trace or a call shows the reason. */
function replayRequests({ address, watched }: Watch, { subjects, height, state, readingsOf }: Block): Request[] {
  const unexplained = subjects.filter(({ transaction: { from, to, input, isFailed, failure } }) => {
    if (!isFailed || failure !== undefined) return false
    return watched ? to === address && input?.startsWith(watched.hash.slice(0, 10)) : [from, to].includes(address)
  })
  return unexplained.slice(0, maxReplaysInBlock).map((subject) => {
    const { from, to, input: data, valueWei, gas } = subject.transaction
    const call = { from, to, data, value: `0x${valueWei.toString(16)}`, gas: `0x${gas.toString(16)}` }
    const query = { method: 'eth_call', params: [call], isOptional: true }
    const apply = () => {
      readingsOf(subject).replayedFailure = state.revertOf(query, height - 1)
    }
    return { queries: [[query, height - 1]], isDecisive: () => false, apply }
  })
}

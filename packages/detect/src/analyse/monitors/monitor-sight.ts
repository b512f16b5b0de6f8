import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type MonitorStatus, notAskedYet } from '@windlass/interfaces/stream-status'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import { hexHeight } from '../../read/sources/block-answers.ts'
import { tracesRemedy } from '../../read/sources/block-reader.ts'
import { type NodeAccess, type OpenNode, openNode } from '../../read/sources/node-access.ts'
import { chainText } from '../../read/transactions/public-chains.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'
import { pause } from '../../read/waiting/wait.ts'
import { isAddressMonitor, watchesWholeAbi } from '../../schemas/monitor-config.ts'
import type { Anomaly } from '../../store/scored-transaction.ts'
import type { Token } from '../history/assets.ts'
import { type ContractFacts, hasConstant, readContractFacts } from './contract-facts.ts'
import { matchLog } from './logs-and-calls.ts'
import { canonicalSignature, similarEvents } from './similar-events.ts'
import { holds, isOnChain, readingKey, type Watch, watchesCalls } from './watches.ts'

const refreshMs = 10 * 60_000
/** A contract that is missing may be deployed soon, and one that has matched has other balances. */
const recheckMs = 15_000
const maxWarnings = 3

export const innerCallsUnseen =
  'inner calls, such as those of a Safe or a timelock, are unseen while `callTraces` is false'
const tracesMissing = `inner calls, such as those of a Safe or a timelock, are unseen, because its source has no traces; ${tracesRemedy}`

interface SightOptions {
  readonly assets?: readonly Token[] | undefined
  /** Only false matters: monitors of calls have traces otherwise. */
  readonly callTraces?: boolean | undefined
  /** A scan reads one chain, so a monitor of another is no mistake. It also reports missing traces by itself. */
  readonly isScan?: boolean
}

/** The state of one watch on one source. */
interface View extends Pick<MonitorStatus, 'hasCode' | 'controls' | 'balances' | 'recent' | 'lastMatch' | 'matches'> {
  readonly watch: Watch
  /** The signatures that resemble its event, by their topic. */
  readonly similar: ReadonlyMap<string, string>
  /** Whether its event was found in the contract's code or logs. */
  hasEvent?: boolean
  /** Whether the contract's code has its event, function or view. It is `undefined` without code. */
  isInCode?: boolean
  /** Whether its own event, function or view has matched. `matches` counts all of the monitor's on this address. */
  hasMatched?: boolean | undefined
  /** A similar event that was found in the code or logs. */
  otherEvent?: string | undefined
  checkAtMs: number
}

interface SourceSight {
  readonly views: readonly View[]
  readonly eventViews: ReadonlyMap<string, readonly View[]>
  chainId?: number | undefined
  /** The value is `undefined` until a call of a contract has arrived. */
  hasLogs?: boolean
  hasTraces?: boolean | undefined
  unchecked?: string | undefined
}

/** Finds out whether each monitor can see its contract, from the answers of nodes and from the transactions that arrive. */
export class MonitorSight {
  readonly #sources = new Map<string, SourceSight>()
  readonly #options: SightOptions

  /** @param sources The names of the sources that the monitors are judged by. */
  constructor(watches: readonly Watch[], sources: readonly string[], options: SightOptions) {
    this.#options = options
    const events = new Map(
      watches.flatMap(({ watched }) => (watched?.kind === 'event' ? [[watched.hash, watched]] : [])),
    )
    const similar = new Map([...events].map(([hash, watched]) => [hash, similarEvents(watched)]))
    for (const name of sources) {
      const views = watches.map(
        (watch): View => ({
          watch,
          similar: similar.get(watch.watched?.hash ?? '') ?? new Map(),
          matches: 0,
          checkAtMs: 0,
        }),
      )
      const ofEvents = views.filter(({ watch }) => watch.watched?.kind === 'event')
      this.#sources.set(name, { views, eventViews: Map.groupBy(ofEvents, ({ watch }) => watch.address) })
    }
  }

  /** Each address of each monitor on each source. A contract need not exist on every chain, so one source that sees it is enough. */
  get statuses(): MonitorStatus[] {
    return [...this.#sources].flatMap(([source, sight]) => {
      const blind = new Set(sight.views.filter((_, index) => this.#isBlind(index)))
      const shown = sight.views.filter(({ watch }) => isOnChain(watch, sight.chainId) || this.#lacksChain(watch))
      // With lists, each event needs to exist on only one of the addresses.
      const itemOf = ({ watch }: View) => `${watch.monitorIndex} ${watch.watched?.hash}`
      const concernOf = (view: View) => (blind.has(view) ? problemOf(view, sight) : warningOf(view, sight))
      const found = new Set(shown.filter((view) => concernOf(view) === undefined).map(itemOf))
      return [...Map.groupBy(shown, ({ watch }) => readingKey(watch)).values()].map((views) => {
        const first = views[0] as View
        const { watch, hasCode, controls, balances, recent, matches, lastMatch } = first
        const { chainId, unchecked } = sight
        const problem = views.every((view) => blind.has(view)) ? problemOf(first, sight) : undefined
        // An ABI also lists inherited events that the contract never logs.
        const missing = watchesWholeAbi(watch) ? [] : views.filter((view) => !found.has(itemOf(view)))
        const suspect = views.every(concernOf) ? views : missing
        const warnings = new Set(suspect.slice(0, maxWarnings).map(concernOf))
        if (watchesCalls(watch) && sight.hasTraces === false && this.#expectsTraces) warnings.add(tracesMissing)
        const recentMatches = views.reduce((sum, view) => sum + (view.recent?.matches ?? 0), 0)
        return {
          name: watch.name,
          address: watch.address,
          source,
          chainId,
          chain: chainId === undefined ? undefined : chainText(chainId),
          hasCode,
          controls,
          balances,
          recent: recent && { ...recent, matches: recentMatches },
          matches,
          lastMatch,
          unchecked,
          warning: problem === undefined && warnings.size > 0 ? [...warnings].join('. Also, ') : undefined,
          problem,
        }
      })
    })
  }

  get #expectsTraces(): boolean {
    return this.#options.callTraces !== false && !this.#options.isScan
  }

  /** Returns whether a monitor should have a source of its chain, and has none. */
  #lacksChain(watch: Watch): boolean {
    return !this.#options.isScan && !this.#sources.values().some(({ chainId }) => isOnChain(watch, chainId))
  }

  /** The sources on which monitors with only an address miss most of what they watch, each in one sentence. */
  get impairments(): string[] {
    return [...this.#sources]
      .filter(([, { hasLogs, views }]) => hasLogs === false && views.some(({ watch }) => isAddressMonitor(watch)))
      .map(([name]) => `source ${name} has no logs, so monitors see no upgrades, owners or tokens that contracts pay`)
  }

  /** Learns from the transactions of a batch, and from their matches. */
  observe(source: string, subjects: readonly FeatureSubject[], matches: readonly Anomaly[]): void {
    const sight = this.#sources.get(source)
    if (sight === undefined) return
    for (const { transaction } of subjects) {
      const { logs, input, isFailed, chainId } = transaction
      sight.chainId = chainId ?? sight.chainId
      if (logs !== undefined) sight.hasLogs = true
      else if (input !== '0x' && !isFailed) sight.hasLogs ??= false
      sight.hasTraces = transaction.innerCalls !== undefined
      if (sight.eventViews.size === 0) continue
      for (const log of logs ?? []) for (const view of sight.eventViews.get(log.address) ?? []) noteLog(view, log)
    }
    for (const { monitors, addresses, transaction, matches: details } of matches)
      for (const view of sight.views.filter(({ watch }) => monitors?.includes(watch.name))) {
        if (!addresses?.some(({ address, role }) => role === 'contract' && address === view.watch.address)) continue
        const own = view.watch.watched && canonicalSignature(view.watch.watched)
        view.hasMatched ||= details?.some(({ kind, signature }) => signature === own && kind !== 'revert')
        view.matches++
        view.lastMatch = transaction.hash
        if (isAddressMonitor(view.watch) || view.watch.balance) view.checkAtMs = 0
      }
  }

  /** Forgets that the contracts of a source were seen to work, and has them checked again soon. A new chain may lack them. */
  forgetChain(source: string): void {
    for (const view of this.#sources.get(source)?.views ?? []) {
      view.hasMatched = false
      view.hasEvent = false
      view.otherEvent = undefined
      view.checkAtMs = 0
    }
  }

  /** Asks the nodes of a source about the contracts, now and then again from time to time, until `signal` aborts. */
  async keepChecking(source: string, access: NodeAccess, signal: AbortSignal): Promise<void> {
    const sight = this.#sources.get(source)
    if (sight === undefined) return
    sight.unchecked = notAskedYet
    while (!signal.aborted) {
      try {
        using node = sight.views.some(isDue) ? await openNode(access, signal) : undefined
        if (node !== undefined) await this.check(source, node, signal)
        if (node !== undefined && this.#expectsTraces && sight.views.some(({ watch }) => watchesCalls(watch)))
          sight.hasTraces ??= await offersTraces(node, signal)
        sight.unchecked = undefined
      } catch (error) {
        sight.unchecked = describeError(error).message
      }
      await pause(recheckMs, signal).catch(mayFail())
    }
  }

  /** Asks a node about the contracts whose facts are missing or old. */
  async check(source: string, node: OpenNode, signal: AbortSignal): Promise<void> {
    const sight = this.#sources.get(source)
    if (sight === undefined) return
    sight.chainId = node.identity.chainId ?? sight.chainId
    for (const view of sight.views)
      if (!isOnChain(view.watch, sight.chainId)) view.checkAtMs = performance.now() + refreshMs
    const due = sight.views.filter(isDue)
    const facts = await readContractFacts(
      node,
      { watches: due.map(({ watch }) => watch), tokens: this.#options.assets },
      signal,
    )
    for (const view of due) {
      noteFacts(view, facts.get(view.watch.address) as ContractFacts)
      const isAwaited = view.hasCode === false && this.#isBlind(sight.views.indexOf(view))
      view.checkAtMs = isAwaited ? 0 : performance.now() + refreshMs
    }
  }

  #isBlind(index: number): boolean {
    return this.#sources.values().every((sight) => problemOf(sight.views[index] as View, sight) !== undefined)
  }
}

/** Asks a node for the traces of its head. A genesis block has none, so the first transaction decides then. */
async function offersTraces({ client, headHeight }: OpenNode, signal: AbortSignal): Promise<boolean> {
  const call = { method: 'debug_traceBlockByNumber', params: [hexHeight(headHeight), { tracer: 'callTracer' }] }
  return headHeight === 0 || Array.isArray((await client.answers([call], signal))[0]?.result)
}

function isDue({ checkAtMs }: View): boolean {
  return checkAtMs <= performance.now()
}

function noteLog(view: View, { topics: [topic = ''] }: TransactionLog): void {
  view.hasEvent ||= topic === view.watch.watched?.hash
  view.otherEvent ??= view.similar.get(topic)
}

function noteFacts(view: View, { code, controls, balances, recent }: ContractFacts): void {
  const { watch, similar } = view
  const { watched, when = {} } = watch
  view.hasCode = code === undefined ? view.hasCode : code !== '0x'
  view.balances = [...balances]
  if (isAddressMonitor(watch)) view.controls = [...controls]
  if (watched === undefined || watch.balance) return
  const isInCode = (topic: string) => hasConstant(code ?? '', topic)
  if (code !== undefined && code !== '0x')
    view.isInCode = isInCode(watched.kind === 'event' ? watched.hash : watched.hash.slice(0, 10))
  if (watched.kind !== 'event') return
  view.hasEvent ||= isInCode(watched.hash)
  if (!view.hasEvent) view.otherEvent ??= similar.get(similar.keys().find(isInCode) ?? '')
  for (const log of recent?.logs ?? []) noteLog(view, log)
  // A log does not show the sender or the value of its transaction.
  if (recent === undefined || Object.keys(when).some((field) => field.startsWith('tx.'))) return
  const matching = recent.logs.filter(
    (log) => log.topics[0] === watched.hash && matchLog(watched, log, (fields) => holds(watch, fields)),
  )
  view.recent = { blocks: recent.blocks, matches: matching.length }
}

/** Returns why a monitor cannot match on a source. One with only an address may watch a wallet, which has no code. */
function problemOf({ watch, hasCode, hasEvent, otherEvent, hasMatched }: View, sight: SourceSight): string | undefined {
  const { watched, address } = watch
  if (!isOnChain(watch, sight.chainId))
    return `no source serves ${chainText(watch.chainId ?? 0)}; add one, or correct \`chainId\``
  if (watch.balance) return undefined
  // The system contracts of some chains work without code.
  if (watched === undefined || hasMatched) return undefined
  const chain = sight.chainId === undefined ? 'this chain' : chainText(sight.chainId)
  if (hasCode === false && !hasEvent) return `${address} has no code on ${chain}; correct the address or the source`
  if (watched.kind !== 'event') return undefined
  if (sight.hasLogs === false) return 'its source has no logs; read a node, or give each transaction its `logs`'
  if (hasEvent || otherEvent === undefined) return undefined
  return `the contract logs ${otherEvent}, not ${watched.signature}; correct \`event\``
}

/** A signature that the code lacks is probably misspelt. It is no problem for `health`, since other code may run in its place. */
function warningOf(view: View, sight: SourceSight): string | undefined {
  const { watch, isInCode, hasEvent, hasMatched } = view
  if (!watch.watched || isInCode !== false || hasEvent || hasMatched || problemOf(view, sight)) return undefined
  const { kind, signature } = watch.watched
  return `the contract's code has no ${kind} ${signature}; unless it runs the code of another contract, correct the name or the types`
}

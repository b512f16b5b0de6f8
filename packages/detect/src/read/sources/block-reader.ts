import {
  type BlockSubject,
  blockSubjectOf,
  type FeatureSubject,
  type Readings,
  subjectsOf,
} from '../features/feature-subject.ts'
import type { ChainBlock, Transaction } from '../transactions/transaction.ts'
import { chainIdOf } from '../transactions/transaction-json.ts'
import { heightSchema, hexHeight } from './block-answers.ts'
import { lacksTransactions, withLogs, withReceipts, withTraces, withUncheckedLogs } from './block-effects.ts'
import type { Attempt } from './block-retries.ts'
import type { Coverage, Part } from './coverage.ts'
import type { JsonRpcClient, RpcCall } from './json-rpc-client.ts'
import { type BloomCheck, bloomCheck } from './logs-bloom.ts'
import { incompleteBlock, prunedWords, type RpcAnswer } from './rpc-answer.ts'

const refusalPauseMs = 10 * 60_000

/** Returns the answer of a node to each call, in order. */
export type AskNode = (calls: readonly RpcCall[]) => Promise<readonly RpcAnswer[]>

/** The transactions of a block with what was read for them. */
export interface ReadState {
  readonly subjects: readonly FeatureSubject[]
  /** The readings whose cause is unknown. */
  readonly ofBlock?: Readings | undefined
  /** Why something is missing or inexact. */
  readonly problem?: string | undefined
  /** Whether the node answered for a later block instead, so that it has probably deleted the state of this one. */
  readonly isPruned?: boolean | undefined
  /** The callback runs once the block is not read again. */
  readonly accept: () => void
}

/** Reads the balances and views that monitors need. */
export interface StateReader {
  /** The monitored contracts. */
  readonly addresses: readonly string[]
  /** Whether a monitor watches calls, so that a missing trace can hide a match. */
  readonly needsTraces: boolean
  /** Whether the state of the next block is needed even if it has no transactions. */
  readonly needsNextBlock: boolean
  /** Forgets what was read from a height on, because these blocks have left the chain. */
  forgetFrom(height: number): void
  read(block: ChainBlock, ask: AskNode, attempt: Attempt): Promise<ReadState>
}

/** Decides about which few transactions a node is asked. */
export interface Suspects {
  choose(block: ChainBlock): readonly Transaction[]
  /** Returns the suspects of one block in their order, with the balances that the node tells. */
  withBalances(suspects: readonly Transaction[], ask: AskNode): Promise<readonly Transaction[]>
}

export const tracesRemedy = 'read a node that offers debug_traceBlockByHash, or set `callTraces: false` to do without'

export interface BlockReaderOptions {
  readonly suspects?: Suspects | undefined
  readonly client: JsonRpcClient
  readonly coverage: Pick<Coverage, 'offered'>
  readonly monitors: StateReader | undefined
  /** Whether logs are worth more requests and a long wait. By default they are so only with monitors. */
  readonly needsLogs?: boolean
  readonly callTraces: boolean | undefined
  readonly onGap: (message: string) => void
}

export interface ReadBlock {
  readonly block: ChainBlock
  readonly subjects: readonly FeatureSubject[]
  readonly blockSubject?: BlockSubject | undefined
  /** Why the monitors have not seen all of the block. */
  readonly unread?: string | undefined
  /** Whether nothing but its old state is missing, which the latest state has replaced. */
  readonly isEstimated?: boolean | undefined
}

interface Reading {
  readonly ask: AskNode
  readonly attempt: Attempt
}

/** A block after one step of its reading. */
interface Enriched {
  readonly block: ChainBlock
  /** Why the step has not added everything. */
  readonly problem?: string | undefined
}

/** Reads the logs, traces and state of blocks, and decides whether a block is done. */
export class BlockReader {
  /** `null` if the node does not tell it. */
  chainId: number | null | undefined
  readonly #options: BlockReaderOptions
  readonly #matchesBloom: BloomCheck
  /** The parts that the nodes have never offered. It is still asked for, but no block waits for it. */
  readonly #absent = new Set<Part>()
  /** The parts that a block has waited for in vain. If the nodes have never offered them, no further block waits. */
  readonly #givenUp = new Set<Part>()
  #receipts = new Map<string, RpcAnswer | undefined>()
  #wasTraced = true
  #offersTraces = false
  /** Whether the node refused both kinds of receipts for the last block. */
  #lacksReceipts = false
  readonly #needsLogs: boolean
  readonly #askAtMs = { traces: 0, balances: 0 }
  /** Whether the node lacked the state of the last block. The next one then does not wait for its own. */
  #wasPruned = false

  constructor(options: BlockReaderOptions) {
    this.#options = options
    this.#needsLogs = options.needsLogs ?? options.monitors !== undefined
    this.#matchesBloom = bloomCheck(options.monitors?.addresses ?? [])
  }

  /** Asks for the receipts of several blocks at once. Must be called before they are read. */
  async prefetch(blocks: readonly ChainBlock[], signal: AbortSignal): Promise<void> {
    if (blocks.length > 0 && this.chainId === undefined) {
      const [answer] = await this.#options.client.answers([{ method: 'eth_chainId', params: [] }], signal)
      if (answer?.failure === undefined || isUnknownMethod(answer)) this.chainId = chainIdOf(answer?.result) ?? null
    }
    const filled = blocks.filter(({ transactions }) => transactions.length > 0)
    const calls = filled.map(({ hash }) => ({ method: 'eth_getBlockReceipts', params: [hash] }))
    const answers = await this.#options.client.answers(calls, signal)
    this.#receipts = new Map(filled.map(({ hash }, index) => [hash, answers[index]]))
  }

  /** @throws CodedError `DETECT_BLOCK_INCOMPLETE` if the block must be read again. */
  async read(bare: ChainBlock, attempt: Attempt, signal: AbortSignal): Promise<ReadBlock> {
    const { monitors, onGap } = this.#options
    monitors?.forgetFrom(Number(bare.number))
    const cut = this.#checkTransactions(bare, attempt)
    const isEmpty = bare.transactions.length === 0
    if (isEmpty && !monitors?.needsNextBlock) {
      const blockSubject = monitors && blockSubjectOf(onChain(bare, this.chainId), { isComplete: cut === undefined })
      return { block: bare, subjects: [], blockSubject, unread: cut }
    }
    const ask: AskNode = (calls) => this.#options.client.answers(calls, signal)
    const logged: Enriched = isEmpty ? { block: bare } : await this.#addLogs(bare, { ask, attempt })
    const traced = isEmpty ? logged : await this.#addTraces(logged.block, { ask, attempt })
    const block = await this.#askAboutSuspects(onChain(traced.block, this.chainId), ask)
    if (monitors === undefined) {
      if (logged.problem !== undefined) onGap(`the logs of block ${block.number} are not seen: ${logged.problem}`)
      return { block, subjects: subjectsOf(block) }
    }
    const state = await this.#readState(monitors, block, { ask, attempt })
    const unseen = cut ?? logged.problem ?? traced.problem
    const isComplete = unseen === undefined && (isEmpty || !this.#absent.has('logs'))
    return {
      block,
      subjects: state.subjects,
      blockSubject: blockSubjectOf(block, { readings: state.ofBlock, isComplete }),
      unread: unseen ?? state.problem,
      isEstimated: state.isPruned && unseen === undefined,
    }
  }

  // Each of the next four steps throws if the block is worth another attempt, and otherwise says what it lacks.

  #checkTransactions(bare: ChainBlock, attempt: Attempt): string | undefined {
    const { client, monitors } = this.#options
    if (monitors === undefined || !lacksTransactions(bare, this.#receipts.get(bare.hash)?.result)) return undefined
    const problem = `${client.node} returns fewer transactions than the block has`
    if (!attempt.isLast) throw incompleteBlock(bare.number, problem)
    return problem
  }

  async #addLogs(bare: ChainBlock, { ask, attempt }: Reading): Promise<Enriched> {
    const { block = bare, problem, isRefused } = await this.#readLogs(bare, ask, attempt)
    // A rate limit or a broken connection is known to pass, so it is always worth a long delay.
    const isLast = !this.#needsLogs && isRefused ? attempt.mayApproximate : attempt.isLast
    if (problem !== undefined && this.#waitsFor('logs', isLast)) throw incompleteBlock(bare.number, problem)
    return { block, problem }
  }

  /** Adds the calls and payments of contracts, if the user or a monitor asks for them. */
  async #addTraces(block: ChainBlock, { ask, attempt }: Reading): Promise<Enriched> {
    const { client, monitors, callTraces, onGap } = this.#options
    if (!callTraces) return { block }
    const [answer] = await ask([{ method: 'debug_traceBlockByHash', params: [block.hash, { tracer: 'callTracer' }] }])
    const traced = withTraces(block, answer?.result)
    if (traced !== undefined) {
      this.#offersTraces = true
      this.#wasTraced = true
      return { block: traced }
    }
    const isPruned = answer?.failure?.kind === 'other' && prunedWords.test(answer.failure.message)
    const cause = `${client.node} ${isPruned ? 'lacks the state to trace old blocks, which an archive node keeps' : 'returns no call traces'}`
    const isMissed = (this.#offersTraces || isPruned) && monitors?.needsTraces
    const problem = isMissed ? `${cause}, so inner calls are unseen` : undefined
    // Only the first block of an outage waits for its traces, and briefly.
    if (this.#wasTraced) {
      if (problem !== undefined && !attempt.mayApproximate) throw incompleteBlock(block.number, problem)
      onGap(`${cause}, so inner calls and coins that contracts pay are not seen${isPruned ? '' : `; ${tracesRemedy}`}`)
    }
    this.#wasTraced = false
    return { block, problem }
  }

  async #readState(monitors: StateReader, block: ChainBlock, reading: Reading): Promise<ReadState> {
    const { attempt } = reading
    const askState: AskNode = (calls) => this.#askState(block, calls, reading)
    const mayApproximate = attempt.mayApproximate || this.#wasPruned
    const state = await monitors.read(block, askState, { ...attempt, mayApproximate })
    if (state.problem !== undefined && !state.isPruned && this.#waitsFor('state', attempt.isLast))
      throw incompleteBlock(block.number, state.problem)
    state.accept()
    this.#wasPruned = state.isPruned === true
    return state
  }

  /** Returns whether a block that lacks a part is read again. */
  #waitsFor(part: Part, isLast: boolean): boolean {
    if (isLast) this.#givenUp.add(part)
    return !isLast && (this.#options.coverage.offered.has(part) || !this.#givenUp.has(part))
  }

  /** Asks how many transactions an address had sent before a block; `undefined` if the node does not tell. */
  async sentBy(address: string, height: number, signal: AbortSignal): Promise<number | undefined> {
    const params = [address, hexHeight(Math.max(0, height - 1))]
    const [answer] = await this.#options.client.answers([{ method: 'eth_getTransactionCount', params }], signal)
    return heightSchema.safeParse(answer?.result).data
  }

  /** Tries the receipts of the block, and if logs are needed also single receipts and `eth_getLogs`. */
  async #readLogs(
    bare: ChainBlock,
    ask: AskNode,
    attempt: Attempt,
  ): Promise<{ readonly block?: ChainBlock | undefined; readonly problem?: string; readonly isRefused?: boolean }> {
    const { client } = this.#options
    const answers = [this.#receipts.get(bare.hash) ?? {}]
    let block = withReceipts(bare, answers[0]?.result, this.#matchesBloom)
    if (block === undefined && this.#needsLogs) {
      const calls = bare.transactions.map(({ hash }) => ({ method: 'eth_getTransactionReceipt', params: [hash] }))
      // The first call shows whether hundreds more are of use.
      const single = [...(await ask(calls.slice(0, 1)))]
      if (single[0]?.result) single.push(...(await ask(calls.slice(1))))
      answers.push(...single)
      const receipts = single.map(({ result }) => result)
      block = withReceipts(bare, receipts, this.#matchesBloom)
      // This comes last because logs do not show which transactions failed.
      const isRefused = answers.every((answer) => isUnknownMethod(answer) || (this.#lacksReceipts && answer.failure))
      if (block === undefined && (attempt.mayApproximate || isRefused)) {
        this.#lacksReceipts = answers.every(({ failure }) => failure)
        answers.push(...(await ask([{ method: 'eth_getLogs', params: [{ blockHash: bare.hash }] }])))
        block = withLogs(bare, answers.at(-1)?.result, this.#matchesBloom)
      }
    }
    if (answers.slice(0, 2).some(({ result }) => result)) this.#lacksReceipts = false
    if (this.#isAbsent('logs', answers, attempt) || block !== undefined) return { block }
    const failure = answers.find((answer) => answer.failure)?.failure
    const isThrottled = failure?.kind === 'rate' && this.#options.coverage.offered.has('logs')
    const results = answers.map(({ result }) => result)
    return {
      block: withUncheckedLogs(bare, results),
      problem:
        failure?.message ?? `${client.node} returns no receipts, or fewer logs than the bloom of the block shows`,
      isRefused: failure?.kind !== 'request' && !isThrottled,
    }
  }

  /** Asks for state, and in the same batch whether the node still has this block at its height. */
  async #askState(
    block: ChainBlock,
    calls: readonly RpcCall[],
    { ask, attempt }: Reading,
  ): Promise<readonly RpcAnswer[]> {
    if (calls.length === 0) return []
    const header = { method: 'eth_getBlockByNumber', params: [`0x${block.number.toString(16)}`, false] }
    const all = await ask(this.#absent.has('state') ? calls : [...calls, header])
    const answers = all.slice(0, calls.length)
    const { hash = block.hash } = (all[calls.length]?.result ?? {}) as { readonly hash?: unknown }
    if (String(hash).toLowerCase() !== block.hash)
      throw incompleteBlock(block.number, 'the chain was reorganised while it was read')
    return this.#isAbsent('state', answers, attempt) ? answers.map(() => ({})) : answers
  }

  /** Returns whether the nodes do not offer a part at all. One refusal does not prove that. */
  #isAbsent(part: Part, answers: readonly RpcAnswer[], { mayApproximate }: Attempt): boolean {
    const { offered } = this.#options.coverage
    if (answers.some(({ result }) => result)) offered.add(part)
    if (offered.has(part)) this.#absent.delete(part)
    else if (mayApproximate && answers.every(isUnknownMethod)) this.#absent.add(part)
    return this.#absent.has(part)
  }

  /** Adds the traces and balances of a few transactions. Many providers offer neither, so a refusal is no fault. */
  async #askAboutSuspects(block: ChainBlock, ask: AskNode): Promise<ChainBlock> {
    const { suspects, callTraces } = this.#options
    const chosen = suspects?.choose(block) ?? []
    if (suspects === undefined || chosen.length === 0) return block
    const calls = chosen.map(({ hash }) => ({
      method: 'debug_traceTransaction',
      params: [hash, { tracer: 'callTracer' }],
    }))
    const traces = callTraces ? [] : await this.#askIfWilling('traces', calls, ask)
    const traced = chosen.map(
      (one, index) => withTraces({ ...block, transactions: [one] }, [traces[index] ?? {}])?.transactions[0] ?? one,
    )
    const known = await suspects.withBalances(traced, (queries) => this.#askIfWilling('balances', queries, ask))
    return { ...block, transactions: block.transactions.map((one) => known[chosen.indexOf(one)] ?? one) }
  }

  /** A refusal of the whole request may have cost a timeout, which must not delay every block. So a pause follows it. */
  async #askIfWilling(
    kind: 'traces' | 'balances',
    calls: readonly RpcCall[],
    ask: AskNode,
  ): Promise<readonly RpcAnswer[]> {
    if (performance.now() < this.#askAtMs[kind]) return []
    const answers = await ask(calls)
    if (answers.every(({ failure }) => failure?.kind === 'request'))
      this.#askAtMs[kind] = performance.now() + refusalPauseMs
    return answers
  }
}

/** Old signatures and system transactions name no chain. */
function onChain(block: ChainBlock, chainId: number | null | undefined): ChainBlock {
  if (!chainId) return block
  return {
    ...block,
    chainId,
    transactions: block.transactions.map((one) => (one.chainId === chainId ? one : { ...one, chainId })),
  }
}

function isUnknownMethod({ failure }: RpcAnswer): boolean {
  return failure?.kind === 'method'
}

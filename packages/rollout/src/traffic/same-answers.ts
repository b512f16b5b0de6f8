import type { GateReport } from '@windlass/facts/gate-state'
import { callRpc } from '@windlass/facts/replica-call'
import { isRecord } from '@windlass/interfaces/json-text'
import { canonicalJson } from '@windlass/target/canonical-json'
import { z } from 'zod'
import type { CanaryGate } from '../plan/plan.ts'
import type { TargetContext } from '../store/target-context.ts'

interface Call {
  readonly method: string
  readonly params: readonly unknown[]
}

/** How far below the head to compare, so that competing blocks do not count as a difference. */
const depth = 2
/** The number of heights sampled across the whole chain, and again among recent blocks, whose state every node has. */
const heights = 12
const recentBlocks = 60
const transactions = 4
const quietTransactions = 20
const mostLogBlocks = 100
/** Calls in one request: nodes limit them. */
const batch = 40
const longestAnswer = 300
const lookMs = 2_000

const blockSchema = z.object({
  hash: z.string(),
  transactions: z.array(
    z.object({ hash: z.string(), from: z.string(), to: z.string().nullish(), input: z.string().optional() }),
  ),
})

type Spec = Extract<CanaryGate, { kind: 'same-answers' }>

/** Passes once the new version gives the same answers to generated calls as the old one; fails at a difference. */
export async function* sameAnswers(context: TargetContext, gate: Spec): AsyncGenerator<GateReport> {
  while (!context.signal.aborted) {
    yield await compareNodes(context, gate)
    await context.clock.sleep({ ms: lookMs, signal: context.signal })
  }
}

async function compareNodes(context: TargetContext, { port, old, next }: Spec): Promise<GateReport> {
  const names = { old: `${old.component} ${old.ordinal}`, next: `${next.component} ${next.ordinal}` }
  const ask = async (version: 'old' | 'next', calls: readonly Call[]) => {
    const node = version === 'old' ? old : next
    const results: unknown[] = []
    while (results.length < calls.length) {
      const part = calls.slice(results.length, results.length + batch)
      const answer = await callRpc({ ...context, ...node, port, calls: part, callMs: 20_000 })
      if (answer.state === 'silent') throw new Silence(`${names[version]} does not answer: ${answer.reason}`)
      results.push(...answer.results)
    }
    return results
  }
  try {
    const head = [{ method: 'eth_blockNumber', params: [] }]
    const [ours, theirs] = [Number((await ask('old', head))[0]), Number((await ask('next', head))[0])]
    if (!(theirs >= ours - depth)) throw new Silence(`${names.next} is at height ${theirs}, ${names.old} at ${ours}`)
    const top = Math.max(0, Math.min(ours, theirs) - depth)
    const recent = Math.max(0, top - recentBlocks)
    const chosen = [...new Set([...spread(0, recent), ...spread(recent, top)])]
    const blocks = await ask(
      'old',
      chosen.map((height) => ({ method: 'eth_getBlockByNumber', params: [hex(height), true] })),
    )
    const calls = chosen.flatMap((height, index) =>
      callsAt({ height, after: chosen[index - 1] ?? -1, found: blocks[index], hasState: height >= recent }),
    )
    const differences = async (asked: readonly Call[]) => {
      const [before, after] = await Promise.all([ask('old', asked), ask('next', asked)])
      return asked.flatMap((call, index) =>
        agree(before[index], after[index]) ? [] : [{ call, answers: [before[index], after[index]] as const }],
      )
    }
    const found = await differences(calls)
    // Nodes may see a new block at different times: only what stays different counts.
    if (found.length > 0) await context.clock.sleep({ ms: lookMs, signal: context.signal })
    const [different] = found.length > 0 ? await differences(found.map(({ call }) => call)) : []
    if (different === undefined)
      return { state: 'pass', reason: `${names.next} answers ${calls.length} calls like ${names.old}` }
    const { method, params } = different.call
    const [from, to] = excerpts(...different.answers)
    const asked = `${method}(${canonicalJson(params).slice(1, -1)})`
    return { state: 'fail', reason: `${asked} differs: ${names.old} answers ${from}, ${names.next} answers ${to}` }
  } catch (error) {
    if (error instanceof Silence) return { state: 'waiting', reason: error.message }
    throw error
  }
}

/** A node cannot be compared yet. */
class Silence extends Error {}

function spread(from: number, to: number): readonly number[] {
  return Array.from({ length: heights }, (_, index) => Math.round(from + ((to - from) * index) / (heights - 1)))
}

/** Returns the calls that wallets and explorers make about a block. In a quiet chain they include the logs of earlier blocks. */
function callsAt(options: {
  readonly height: number
  /** The last height before it that is compared. */
  readonly after: number
  readonly found: unknown
  readonly hasState: boolean
}): readonly Call[] {
  const { height, after, found, hasState } = options
  const at = hex(height)
  const block = blockSchema.safeParse(found)
  const all = block.success ? block.data.transactions : []
  const sent = all.slice(0, transactions)
  const fromBlock = hex(all.length > quietTransactions ? height : Math.max(after + 1, height - mostLogBlocks))
  return [
    { method: 'eth_getBlockByNumber', params: [at, true] },
    { method: 'eth_getLogs', params: [{ fromBlock, toBlock: at }] },
    ...sent.map(({ hash }) => ({ method: 'eth_getTransactionReceipt', params: [hash] })),
    ...(hasState ? sent : []).flatMap(({ from, to, input }): readonly Call[] => [
      { method: 'eth_getBalance', params: [from, at] },
      ...(to ? [{ method: 'eth_call', params: [{ from, to, data: input ?? '0x' }, at] }] : []),
    ]),
  ]
}

/** Whether two answers agree in all fields that both have: a newer program may add some. */
function agree(one: unknown, other: unknown): boolean {
  if (Array.isArray(one) && Array.isArray(other))
    return one.length === other.length && one.every((item, index) => agree(item, other[index]))
  if (!isRecord(one) || !isRecord(other)) return canonicalJson(one ?? null) === canonicalJson(other ?? null)
  return Object.keys(one).every((key) => !(key in other) || agree(one[key], other[key]))
}

/** Both answers, from shortly before the first character that differs. */
function excerpts(...answers: readonly [unknown, unknown]): readonly string[] {
  const texts = answers.map((answer) => (answer === undefined ? 'an error' : canonicalJson(answer)))
  const differs = [...(texts[0] ?? '')].findIndex((character, index) => character !== texts[1]?.[index])
  const start = Math.max(0, differs - longestAnswer / 3)
  const end = start + longestAnswer
  return texts.map((text) => `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`)
}

function hex(height: number): string {
  return `0x${height.toString(16)}`
}

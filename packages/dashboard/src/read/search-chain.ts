import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import type { AddressDetail, Found } from '../answers.ts'
import { blockSchema, countSchema, digitsSchema, type TransactionRow } from '../chain-records.ts'
import { Decoder } from '../decode/decoder.ts'
import type { ProjectAbis } from '../decode/project-abis.ts'
import type { AddressHistories } from './address-histories.ts'
import {
  type Ask,
  type AskRefusal,
  askerOf,
  blocksFrom,
  findNodes,
  type NodePlace,
  refusalAskerOf,
} from './ask-nodes.ts'
import { readContracts } from './read-contracts.ts'
import { readTransaction } from './read-transaction.ts'
import { silenceOf } from './replica-places.ts'

/**
 * Finds a block by number or hash, a transaction or an address. Every node is asked until one knows it: a block of a
 * fork is not on all of them.
 */
export async function searchChain(options: {
  readonly target: Target
  readonly release: Release | undefined
  readonly text: string
  /** The only chain to look at. */
  readonly chain?: string | undefined
  readonly histories: AddressHistories
  readonly abis: ProjectAbis
  readonly signal: AbortSignal
}): Promise<Found> {
  const { target, release, chain, histories, abis, signal } = options
  const text = options.text.trim().toLowerCase()
  const look = lookFor(text, histories)
  if (look === undefined) return { kind: 'invalid', reason: whyInvalid(text) }
  if (release === undefined) return { kind: 'unknown', reason: 'Nothing runs, so no node can be asked.' }
  const chains = await findNodes(target, release, signal)
  if (chains.size === 0) return { kind: 'nothing', reason: 'This release has no chain.' }
  const unasked: string[] = []
  let hasAnswer = false
  let unused: Found | undefined
  for (const [component, { spec, nodes }] of chains) {
    if (component !== (chain ?? component)) continue
    if (spec.custom) unasked.push(`${component} is a custom chain, which cannot be searched.`)
    for (const node of spec.custom ? [] : nodes) {
      const one = node.absence ? 'silent' : await lookAt(node, look, { target, abis, signal })
      if (one === 'silent') unasked.push(silenceOf(node))
      else hasAnswer = true
      if (one === 'silent' || one === undefined) continue
      // Every chain has every address: the one where it was used is meant.
      if (one.kind !== 'address' || one.address.transactions.length > 0 || one.address.balanceWei !== '0') return one
      unused ??= one
      break
    }
  }
  if (unused !== undefined) return unused
  if (unasked.length === 0)
    return { kind: 'nothing', reason: `No node knows ${text}. It may be on another chain, or not be mined yet.` }
  const lead = hasAnswer
    ? `The nodes that answer do not know ${text}, but not all could be asked.`
    : 'No node could be asked.'
  return { kind: 'unknown', reason: [lead, ...unasked].join(' ') }
}

function whyInvalid(text: string): string {
  return /^0x[0-9a-f]*$/.test(text)
    ? 'This is no whole hash or address: they have 64 and 40 digits after 0x. Block numbers are decimal.'
    : 'Search for the number of a block, or for a whole hash or address.'
}

/** Returns what a node knows; `undefined` only if it has said that it knows nothing. */
async function lookAt(
  node: NodePlace,
  look: Look,
  { target, abis, signal }: Pick<AskedNode, 'abis' | 'signal'> & { readonly target: Target },
): Promise<Found | 'silent' | undefined> {
  let isSilent = false
  const ask: Ask = async (...calls) => {
    const answers = await askerOf(target, node, signal)(...calls)
    // A node answers `null` for what it does not know.
    isSilent ||= calls.some((_, index) => answers[index] === undefined)
    return answers
  }
  const askRefusal = refusalAskerOf(target, node, signal)
  const found = await look({ ask, askRefusal, component: node.component, abis, signal })
  return found ?? (isSilent ? 'silent' : undefined)
}

/** A node to ask, its chain, and the ABIs that decode its answers. */
interface AskedNode {
  readonly ask: Ask
  readonly askRefusal: AskRefusal
  readonly component: string
  readonly abis: ProjectAbis
  readonly signal: AbortSignal
}

type Look = (node: AskedNode) => Promise<Found | undefined>

function lookFor(text: string, histories: AddressHistories): Look | undefined {
  if (/^0x[0-9a-f]{40}$/.test(text)) return (node) => findAddress(node, text, histories)
  if (/^0x[0-9a-f]{64}$/.test(text))
    return async (node) => (await findBlock(node, [['eth_getBlockByHash', text, true]])) ?? findTransaction(node, text)
  const digits = text.replaceAll(/[,_\s]/g, '')
  return /^\d{1,15}$/.test(digits) ? (node) => findBlock(node, blocksFrom(Number(digits), 1, true)) : undefined
}

async function findBlock(
  { ask, component, abis, signal }: AskedNode,
  calls: ReturnType<typeof blocksFrom>,
): Promise<Found | undefined> {
  const { data: block } = blockSchema.safeParse((await ask(...calls))[0])
  if (block === undefined) return undefined
  const decoder = new Decoder((await abis.read(signal)).contracts)
  return { kind: 'block', component, block: { ...block, transactions: withFunctionNames(block.transactions, decoder) } }
}

function withFunctionNames(rows: readonly TransactionRow[], decoder: Decoder): TransactionRow[] {
  const selectors = new Set(rows.map(({ call }) => call))
  const names = new Map([...selectors].map((selector) => [selector, selector && decoder.functionName(selector)]))
  return rows.map((row) => ({ ...row, call: names.get(row.call) ?? row.call }))
}

async function findTransaction({ component, ...node }: AskedNode, hash: string): Promise<Found | undefined> {
  const transaction = await readTransaction({ ...node, hash })
  return transaction && { kind: 'transaction', component, transaction }
}

const accountSchema = z.tuple([countSchema, digitsSchema, countSchema.catch(0), z.string().catch('0x')])

async function findAddress(node: AskedNode, address: string, histories: AddressHistories): Promise<Found | undefined> {
  const { ask, component, abis, signal } = node
  const methods = ['eth_getBalance', 'eth_getTransactionCount', 'eth_getCode']
  const calls = methods.map((method) => [method, address, 'latest'] as const)
  const { data } = accountSchema.safeParse(await ask(['eth_blockNumber'], ...calls))
  if (data === undefined) return undefined
  const [toHeight, balanceWei, sentTransactions, code] = data
  const history = await histories.read({ ask, chain: component, address, toHeight })
  const decoder = new Decoder((await abis.read(signal)).contracts)
  const isContract = code !== '0x'
  const contract = isContract ? (await readContracts(ask, [address], decoder)).get(address)?.named : undefined
  const transactions = withFunctionNames(history.transactions, decoder)
  const detail: AddressDetail = {
    address,
    balanceWei,
    sentTransactions,
    isContract,
    contract,
    ...history,
    transactions,
  }
  return { kind: 'address', component, address: detail }
}

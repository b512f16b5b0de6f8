import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import type { AddressDetail, Found } from '../answers.ts'
import { blockSchema, countSchema, digitsSchema, type TransactionRow } from '../chain-records.ts'
import { Decoder } from '../decode/decoder.ts'
import type { ProjectAbis } from '../decode/project-abis.ts'
import type { AddressHistories } from './address-histories.ts'
import { type Ask, type AskRefusal, askerOf, blocksFrom, findNodes, refusalAskerOf } from './ask-nodes.ts'
import { readContracts } from './read-contracts.ts'
import { readTransaction } from './read-transaction.ts'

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
  if (look === undefined)
    return { kind: 'nothing', reason: 'Search for the number of a block, or for a whole hash or address.' }
  const all = await findNodes(target, release, signal)
  const chains = new Map([...all].filter(([component, { spec }]) => !spec.custom && component === (chain ?? component)))
  let unused: Found | undefined
  for (const [component, { nodes }] of chains)
    for (const node of nodes) {
      const [ask, askRefusal] = [askerOf(target, node, signal), refusalAskerOf(target, node, signal)]
      const one = await look({ ask, askRefusal, component, abis, signal })
      if (one === undefined) continue
      // Every chain has every address: the one where it was used is meant.
      if (one.kind !== 'address' || one.address.transactions.length > 0 || one.address.balanceWei !== '0') return one
      unused ??= one
      break
    }
  if (unused !== undefined) return unused
  if (chains.size === 0)
    return {
      kind: 'nothing',
      reason: all.size === 0 ? 'This release has no chain.' : 'Custom chains cannot be searched.',
    }
  return { kind: 'nothing', reason: `No node knows ${text}. It may be on another chain, or not be mined yet.` }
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
  const isHeight = /^(\d{1,15}|0x[0-9a-f]{1,12})$/.test(digits)
  return isHeight ? (node) => findBlock(node, blocksFrom(Number(digits), 1, true)) : undefined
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

import type { AddressDetail } from '../answers.ts'
import { blockSchema, type TransactionRow } from '../chain-records.ts'
import { type Ask, blocksFrom } from './ask-nodes.ts'

/** Blocks read at once, and in all. */
const scannedAtOnce = 20
const scannedBlocks = 400
/** Enough to know an address by; a busy chain has that many within a few blocks. */
const enoughTransactions = 200
/** Reading hundreds of full blocks may take long: then the page shows what was found, and in which blocks. */
const enoughMs = 1_500
/** People open a few addresses at a time. */
const keptHistories = 20

type History = Pick<AddressDetail, 'transactions' | 'fromHeight' | 'toHeight'>
/** With the hashes of its lowest and its highest block. */
type Scan = History & { readonly fromHash: string | undefined; readonly toHash: string | undefined }

interface ScanRequest {
  readonly ask: Ask
  readonly address: string
  /** Height of the node's head. */
  readonly toHeight: number
}

/**
 * The transactions of addresses in the latest blocks, the latest first: a node has no index of them. An address that is
 * asked for again costs only the blocks since.
 */
export class AddressHistories {
  readonly #known = new Map<string, Scan>()

  async read({ chain, ...place }: ScanRequest & { readonly chain: string }): Promise<History> {
    const key = `${chain} ${place.address}`
    const scan = await readOn(this.#known.get(key), place)
    this.#known.delete(key)
    this.#known.set(key, scan)
    const [oldest = key] = this.#known.keys()
    if (this.#known.size > keptHistories) this.#known.delete(oldest)
    const { transactions, fromHeight, toHeight } = scan
    return { transactions, fromHeight, toHeight }
  }
}

/** Adds the blocks since an earlier scan. If its highest block has been replaced, begins again. */
async function readOn(known: Scan | undefined, place: ScanRequest): Promise<Scan> {
  const lowest = Math.max(0, place.toHeight - scannedBlocks + 1)
  if (known === undefined || known.toHeight < lowest || known.toHeight > place.toHeight) return scan(place, lowest)
  const news = await scan(place, known.toHeight)
  if (news.fromHeight > known.toHeight) return news
  if (news.fromHash !== known.toHash) return scan(place, lowest)
  const added = news.transactions.filter(({ height }) => (height ?? 0) > known.toHeight)
  const transactions = [...added, ...known.transactions]
  // The range ends above the first transaction that is left out.
  const fromHeight = Math.max(known.fromHeight, lowest, (transactions[2 * enoughTransactions]?.height ?? -1) + 1)
  return { ...news, transactions: transactions.filter(({ height }) => (height ?? 0) >= fromHeight), fromHeight }
}

/** Reads blocks from the head down to `lowest`, or until there is enough. */
async function scan({ ask, address, toHeight }: ScanRequest, lowest: number): Promise<Scan> {
  const startedMs = performance.now()
  const transactions: TransactionRow[] = []
  let fromHeight = toHeight + 1
  let [fromHash, toHash]: (string | undefined)[] = []
  const isEnough = () => transactions.length >= enoughTransactions || performance.now() - startedMs > enoughMs
  while (fromHeight > lowest && !isEnough()) {
    const count = Math.min(scannedAtOnce, fromHeight - lowest)
    const answers = await ask(...blocksFrom(fromHeight - 1, count, true))
    const blocks = answers.map((answer) => blockSchema.safeParse(answer).data)
    const rows = blocks.flatMap((block) => block?.transactions ?? [])
    transactions.push(...rows.filter(({ from, to }) => [from, to ?? ''].some((one) => one.toLowerCase() === address)))
    fromHeight -= count
    fromHash = blocks.at(-1)?.hash
    toHash ??= blocks[0]?.hash
  }
  return { transactions, fromHeight, toHeight, fromHash, toHash }
}

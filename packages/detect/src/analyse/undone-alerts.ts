import type { Source, SourcedBatch } from '../read/sources/source.ts'
import { publicChains } from '../read/transactions/public-chains.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import { type Anomaly, jsonOf, type ScoredTransactionJson } from '../store/scored-transaction.ts'

/** The earlier alerts whose blocks have left the chain with a batch. */
export class UndoneAlerts {
  /** The hashes of the blocks that the source itself has dropped. */
  readonly dropped: readonly string[]
  readonly #source: string
  /** The block of the batch, if it comes from a node. */
  readonly #block: SourcedBatch['block']
  readonly #transactionHashes: ReadonlySet<string>
  readonly #resetChainId: number | undefined

  /** @param alerts The alerts that the batch has raised. */
  constructor(source: Pick<Source, 'kind' | 'name'>, batch: SourcedBatch, alerts: readonly Anomaly[]) {
    this.#source = source.name
    this.dropped = batch.dropped
    this.#block = source.kind === 'node' ? batch.block : undefined
    this.#transactionHashes = new Set(this.#block ? alerts.map(({ transaction }) => transaction.hash) : [])
    this.#resetChainId = resetChainId(batch)
  }

  has({ source, hash, blockHash, blockNumber, chainId }: ScoredTransactionJson): boolean {
    if (source !== this.#source) return false
    if (this.dropped.includes(blockHash ?? '')) return true
    if (this.#block === undefined || blockHash === this.#block.hash) return false
    if (chainId !== undefined && chainId === this.#resetChainId) return true
    // After a crash, a node source drops no blocks. It delivers their heights or transactions again.
    return Number(blockNumber) === this.#block.height || this.#transactionHashes.has(hash)
  }

  /** Finds the undone blocks that the source has not named, by their listed anomalies. */
  async findOtherBlocks(anomalies: AnomalyStore): Promise<readonly string[]> {
    const candidates =
      this.#resetChainId === undefined
        ? await Promise.all([...this.#transactionHashes].map((hash) => anomalies.find(hash)))
        : await listAll(anomalies)
    const blocks = candidates.flatMap((one) => (one?.blockHash && this.has(jsonOf(one)) ? one.blockHash : []))
    return blocks.filter((hash) => !this.dropped.includes(hash))
  }
}

/**
 * Returns the ID of the chain that was reset before a batch. A source that was switched to another network, or to a local copy
 * of a public one, undoes nothing: its earlier alerts are still true.
 */
function resetChainId({ newChain, block }: SourcedBatch): number | undefined {
  return block?.height === 0 && !publicChains.has(newChain?.chainId ?? 0) ? newChain?.chainId : undefined
}

async function listAll(anomalies: AnomalyStore): Promise<readonly Anomaly[]> {
  const { total } = await anomalies.list({ limit: 1, skip: 0 })
  return total === 0 ? [] : (await anomalies.list({ limit: total, skip: 0 })).anomalies
}

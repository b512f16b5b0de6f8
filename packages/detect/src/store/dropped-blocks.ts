import type { SharedCache } from './redis/shared-cache.ts'
import type { Anomaly } from './scored-transaction.ts'

const maxKept = 2_000

/** Remembers the latest blocks that left the chain. Only the rules see a reorganisation, and scoring may be behind them. */
export class DroppedBlocks {
  readonly #hashes = new Set<string>()
  readonly #shared: SharedCache | undefined

  constructor(shared?: SharedCache) {
    this.#shared = shared
  }

  /** Returns whether this process has seen the block leave the chain. */
  has(hash: string): boolean {
    return this.#hashes.has(hash)
  }

  add(hashes: readonly string[]): void {
    if (hashes.length === 0) return
    for (const hash of hashes) this.#hashes.add(hash)
    for (const oldest of [...this.#hashes].slice(0, -maxKept)) this.#hashes.delete(oldest)
    this.#shared?.set(new Map(hashes.map((hash) => [hash, '1'])))
  }

  /** Notes that a block is on the chain, to which a second reorganisation may have returned it. */
  restore(hash: string): void {
    if (this.#hashes.delete(hash)) this.#shared?.set(new Map([[hash, '0']]))
  }

  /** Returns those of some blocks that any process has seen leave the chain. */
  async among(hashes: readonly string[]): Promise<string[]> {
    const marks = await this.#shared?.get(hashes)
    return hashes.filter((hash, index) => this.has(hash) || marks?.[index] === '1')
  }

  /** Returns the anomalies whose blocks no process has seen leave the chain. */
  async remaining(anomalies: readonly Anomaly[]): Promise<readonly Anomaly[]> {
    const hashes = [...new Set(anomalies.flatMap(({ blockHash }) => blockHash ?? []))]
    if (hashes.length === 0) return anomalies
    const dropped = new Set(await this.among(hashes))
    return anomalies.filter(({ blockHash }) => !dropped.has(blockHash ?? ''))
  }
}

import type { Block } from '@ethereumjs/block'
import type { EVMMockBlockchainInterface } from '@ethereumjs/evm'
import type { BlockReader } from '../consensus/engine.ts'

/**
 * Resolves BLOCKHASH: reads ancestors of the block being executed from its own branch, which may not be the canonical
 * one.
 */
export class Ancestors implements EVMMockBlockchainInterface {
  readonly #block: BlockReader
  #tip: Block | undefined
  /** The tip and those of its ancestors that were read, by their distance from it. */
  #read: { readonly hash: Uint8Array; readonly parentHash: Uint8Array }[] = []

  constructor(block: BlockReader, tip?: Block) {
    this.#block = block
    this.#tip = tip
  }

  /** Sets the parent of the next block to execute. */
  below(tip: Block): void {
    this.#tip = tip
    this.#read = []
  }

  async getBlock(number: number): Promise<{ hash(): Uint8Array }> {
    const read = this.#read
    const distance = Number(this.#tip?.header.number ?? -1) - number
    while (read.length <= distance) {
      const child = read.at(-1)
      const block = child === undefined ? this.#tip : await this.#block(child.parentHash)
      if (block === undefined) break
      // Calls that run at the same time may share it.
      if (read.at(-1) === child) read.push({ hash: block.hash(), parentHash: block.header.parentHash })
    }
    return { hash: () => read[distance]?.hash ?? new Uint8Array(32) }
  }

  async putBlock(): Promise<void> {}

  shallowCopy(): Ancestors {
    return new Ancestors(this.#block, this.#tip)
  }
}

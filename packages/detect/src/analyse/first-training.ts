import { PassThrough } from 'node:stream'
import type { Model } from '../models/model.ts'
import { trainForest } from '../models/train-model.ts'
import { readSampleRows } from '../read/sources/sample-rows.ts'
import type { BlockSource, SourcedBlock } from '../read/sources/source.ts'
import { allAtOnce } from '../read/waiting/in-turns.ts'

const interimForest = { trees: 20, sampleSize: 256, seed: 1 }

/** Trains a small forest on the bundled sample. It scores live blocks until the first model exists, and is never stored. */
export async function interimModel(trainedAtMs: number): Promise<Model> {
  return { id: 'model-000000', ...allAtOnce(trainForest(await readSampleRows(), interimForest, trainedAtMs)) }
}

/** Lets the first training use the blocks of a node while they are analysed. A source can be read only once. */
export class SharedBlocks {
  /** Stands in for the node in the training. */
  readonly copy: BlockSource
  readonly #source: BlockSource
  readonly #copies = new PassThrough({ objectMode: true })

  constructor(source: BlockSource) {
    this.#source = source
    this.copy = { kind: source.kind, name: source.name, state: source.state, blocks: () => this.#copies }
  }

  /** Yields the blocks of the node, and copies them as long as `isWanted` returns true. */
  async *blocks(isWanted: () => boolean, signal: AbortSignal): AsyncGenerator<SourcedBlock> {
    for await (const block of this.#source.blocks({ signal })) {
      if (isWanted()) this.#copies.write(block)
      else this.#copies.destroy()
      yield block
    }
  }

  /** Tells the training that no more blocks follow. */
  end(): void {
    this.#copies.end()
  }
}

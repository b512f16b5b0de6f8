import { mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'

/** Number of blocks to keep, which limits the depth of reorganisations that can be traced block by block. */
export const rememberedBlocks = 128

const cursorSchema = z.strictObject({
  /** Hash of the genesis block, which identifies the chain; `chain ID` with its number if no node has that block. */
  genesisHash: z.string(),
  /** Latest committed blocks, lowest first. */
  blocks: z.array(z.strictObject({ height: z.int().min(0), hash: z.string() })).max(rememberedBlocks),
})

/** The position up to which a chain was read. */
export type Cursor = z.output<typeof cursorSchema>
type KnownBlock = Cursor['blocks'][number]

/**
 * Returns `undefined` if there is no file.
 *
 * @throws CodedError `DETECT_CURSOR_CORRUPT`
 */
export async function readCursor(path: string): Promise<Cursor | undefined> {
  try {
    return cursorSchema.parse(JSON.parse(await readFile(path, 'utf8')))
  } catch (cause) {
    if (systemCode(cause) === 'ENOENT') return undefined
    throw new CodedError('DETECT_CURSOR_CORRUPT', `${path} is not a valid cursor`, {
      hint: 'Remove the file to start at the head of the chain.',
      cause,
    })
  }
}

export async function writeCursor(path: string, cursor: Cursor): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeAtomically({ path, content: Buffer.from(JSON.stringify(cursor)) })
}

/** Tracks the latest blocks that were read from a chain, and those dropped by a reorganisation. */
export class FollowedChain {
  /** Lowest first. */
  blocks: readonly KnownBlock[]
  /** Height of the next block to read; `undefined` at the start. */
  nextHeight: number | undefined
  #dropped: string[] = []

  constructor(blocks: readonly KnownBlock[]) {
    this.blocks = blocks
    this.nextHeight = this.last && this.last.height + 1
  }

  get last(): KnownBlock | undefined {
    return this.blocks.at(-1)
  }

  /** Drops all blocks from a height on, after a reorganisation. */
  dropFrom(height: number): void {
    const dropped = this.blocks.filter((block) => block.height >= height).map(({ hash }) => hash)
    this.#dropped = [...dropped, ...this.#dropped]
    this.blocks = this.blocks.filter((block) => block.height < height)
    this.nextHeight = height
  }

  /** Adds the next block. Returns the hashes of the blocks dropped since the last one, lowest first. */
  extend(block: KnownBlock): readonly string[] {
    this.blocks = [...this.blocks, block].slice(-rememberedBlocks)
    this.nextHeight = block.height + 1
    return this.#dropped.splice(0)
  }
}

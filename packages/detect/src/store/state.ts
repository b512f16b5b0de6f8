import { CodedError } from '@windlass/errors/coded-error'
import { BlockJournal } from './block-journal.ts'
import { invalidSnapshot, type SnapshotContent, writeSnapshot } from './snapshot.ts'

/** Number of blocks that can be undone. Ethereum finalises a block after 64 others. */
const revertibleBlocks = 128
/** 128 MiB. On chains whose blocks change more numbers, fewer blocks can be undone. */
const maxJournalNumbers = 2 ** 24
const defaultPageLength = 16

/** State of one part of the pipeline. Its size is fixed, so memory stays constant. */
export interface Region {
  readonly numbers: Float64Array
  /** Records numbers in the undo log. Must be called before they change. */
  readonly saveOld: (offset: number, length: number) => void
}

/** Fills an empty region from stored numbers of another length. */
type Resize = (stored: Float64Array) => void

interface NamedRegion extends Region {
  readonly name: string
  /** For each page, the journal that contains its old numbers. */
  readonly savedIn: Uint32Array
  readonly pageLength: number
  readonly resize: Resize | undefined
}

/** The complete state of the pipeline in flat arrays. Snapshots copy them, and journals of old numbers undo blocks. */
export class State {
  readonly #regions: NamedRegion[] = []
  readonly #isFinal: boolean
  #journals: BlockJournal[] = []
  /** Journal of the current block. The initial one is for changes before the first block. */
  #current = new BlockJournal(-1)
  /** Number of the current journal. It increases whenever a block starts or is undone. */
  #journal = 1
  /** The last block that can no longer be undone. */
  #settledBlock = -1

  readonly #tentative = new BlockJournal(-1)
  #isTentative = false

  /** @param isFinal Whether no block is ever undone, as in a file. */
  constructor({ isFinal = false }: { readonly isFinal?: boolean } = {}) {
    this.#isFinal = isFinal
  }

  /** The latest block; -1 before the first. */
  get block(): number {
    return this.#journals.at(-1)?.block ?? this.#settledBlock
  }

  get regions(): SnapshotContent['regions'] {
    return this.#regions
  }

  /**
   * Adds a region.
   *
   * @param pageLength Numbers that are recorded together in the undo log: for a region of records, the record length.
   */
  region(name: string, length: number, pageLength = defaultPageLength, resize?: Resize): Region {
    const index = this.#regions.length
    const numbers = new Float64Array(length)
    const savedIn = new Uint32Array(Math.ceil(length / pageLength))
    const saveOld = (offset: number, count: number) => {
      if (this.#isTentative) this.#tentative.add(index, numbers, offset, count)
      if (this.#isFinal || this.#isTentative) return
      const last = Math.floor((offset + count - 1) / pageLength)
      for (let page = Math.floor(offset / pageLength); page <= last; page++) {
        if (savedIn[page] === this.#journal) continue
        savedIn[page] = this.#journal
        const start = page * pageLength
        this.#current.add(index, numbers, start, Math.min(pageLength, length - start))
      }
    }
    this.#regions.push({ name, numbers, saveOld, savedIn, pageLength, resize })
    return { numbers, saveOld }
  }

  /** Starts a block: later changes belong to it. Ignores an earlier block, whose changes belong to the current one. */
  enter(block: number): void {
    if (block <= this.block) return
    this.#journal++
    let settled: BlockJournal | undefined
    const journalNumbers = () => this.#journals.reduce((sum, { capacity }) => sum + capacity, 0)
    while (this.#journals.length >= revertibleBlocks || journalNumbers() > maxJournalNumbers) {
      settled = this.#journals.shift()
      this.#settledBlock = settled?.block ?? -1
    }
    // A journal that has grown while a file was added would leave no room for others.
    const spare = settled !== undefined && settled.capacity <= maxJournalNumbers / 8 ? settled : undefined
    this.#current = spare?.reuseFor(block) ?? new BlockJournal(block)
    this.#journals.push(this.#current)
  }

  /**
   * Undoes all changes of the blocks above `block`.
   *
   * @throws CodedError `DETECT_REVERT_TOO_DEEP` if the journals of these blocks were dropped; nothing is undone then.
   */
  revertTo(block: number): void {
    if (block < this.#settledBlock)
      throw new CodedError('DETECT_REVERT_TOO_DEEP', `block ${block} is more than ${revertibleBlocks} blocks back`, {
        hint: 'Restore an older snapshot, or start with an empty history.',
      })
    while (this.#journals.length > 0 && this.block > block) this.#journals.pop()?.undo(this.#regions)
    this.#current = this.#journals.at(-1) ?? new BlockJournal(-1)
    this.#journal++
  }

  /** Runs an action, and then undoes all that it has changed. The action must not start a block or call this method. */
  tentatively<Result>(action: () => Result): Result {
    this.#isTentative = true
    try {
      return action()
    } finally {
      this.#isTentative = false
      this.#tentative.undo(this.#regions)
      this.#tentative.reuseFor(-1)
    }
  }

  /**
   * Returns a snapshot with only those records of the tables whose first two numbers are chosen, and the most records that
   * one table has in it. Regions of a single number are included too. A state with larger tables can restore it.
   */
  extract(isChosen: (key0: number, key1: number) => boolean): {
    readonly snapshot: Uint8Array
    readonly records: number
  } {
    let records = 0
    const tables = this.#regions.filter(({ resize }) => resize !== undefined)
    const singles = this.#regions.filter(({ numbers }) => numbers.length === 1)
    const regions = tables.map(({ name, numbers, pageLength }) => {
      const starts: number[] = []
      for (let at = 0; at < numbers.length; at += pageLength)
        if ((numbers[at] !== 0 || numbers[at + 1] !== 0) && isChosen(numbers[at] as number, numbers[at + 1] as number))
          starts.push(at)
      const chosen = new Float64Array(starts.length * pageLength)
      for (const [index, at] of starts.entries()) chosen.set(numbers.subarray(at, at + pageLength), index * pageLength)
      records = Math.max(records, starts.length)
      return { name, numbers: chosen }
    })
    return { snapshot: writeSnapshot({ settledBlock: -1, regions: [...regions, ...singles], journals: [] }), records }
  }

  /** Returns the complete state, compressed. */
  snapshot(): Uint8Array {
    return writeSnapshot({ settledBlock: this.#settledBlock, regions: this.#regions, journals: this.#journals })
  }

  /**
   * Replaces the state with a snapshot. Regions that it lacks are then empty, and those that this state lacks are
   * ignored. If regions are resized, the blocks of the snapshot can no longer be undone.
   *
   * @throws CodedError `DETECT_SNAPSHOT_INVALID` if the snapshot has another layout; the state is unchanged then.
   */
  restore({ settledBlock, regions, journals }: SnapshotContent): void {
    // For each stored region, the index of the current one, or -1. Of several with the same name, the first counts.
    const places = regions.map(({ name }, index) =>
      regions.findIndex((one) => one.name === name) < index ? -1 : this.#regions.findIndex((one) => one.name === name),
    )
    const kept = regions.flatMap(({ numbers: stored }, index) => {
      const region = this.#regions[places[index] as number]
      return region === undefined ? [] : [{ ...region, stored, fits: stored.length === region.numbers.length }]
    })
    if (kept.length === 0 || kept.some(({ fits, resize }) => !fits && resize === undefined))
      throw invalidSnapshot('it was written with other settings')
    for (const { numbers } of this.#regions) numbers.fill(0)
    for (const { numbers, stored, fits, resize } of kept)
      if (fits) numbers.set(stored)
      else resize?.(stored)
    const isResized = kept.some(({ fits }) => !fits)
    this.#settledBlock = (isResized ? journals.at(-1)?.block : undefined) ?? settledBlock
    this.#journals = isResized ? [] : journals.map((journal) => BlockJournal.restore(journal, places))
    this.#current = this.#journals.at(-1) ?? new BlockJournal(-1)
    this.#journal++
  }
}

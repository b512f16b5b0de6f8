const initialCapacity = 4_096

/**
 * Undo log of one block. Each entry has the index of the region, the offset, the count and the old numbers. The array
 * is reused for later blocks to keep memory constant.
 */
export class BlockJournal {
  block: number
  #numbers: Float64Array
  #length = 0

  constructor(block: number, numbers: Float64Array = new Float64Array(initialCapacity)) {
    this.block = block
    this.#numbers = numbers
  }

  /** Length of the array, used or not. */
  get capacity(): number {
    return this.#numbers.length
  }

  get numbers(): Float64Array {
    return this.#numbers.subarray(0, this.#length)
  }

  /**
   * Continues a stored journal.
   *
   * @param places For each region of that time, its index now.
   */
  static restore(
    { block, numbers }: { readonly block: number; readonly numbers: Float64Array },
    places: readonly number[],
  ): BlockJournal {
    for (let at = 0; at < numbers.length; at += 3 + (numbers[at + 2] as number))
      numbers[at] = places[numbers[at] as number] as number
    const journal = new BlockJournal(block, numbers)
    journal.#length = numbers.length
    return journal
  }

  /** Clears the journal for another block. */
  reuseFor(block: number): this {
    this.block = block
    this.#length = 0
    return this
  }

  /** Appends `length` numbers of a region before they change. */
  add(region: number, numbers: Float64Array, offset: number, length: number): void {
    const start = this.#length
    const end = start + 3 + length
    if (end > this.#numbers.length) {
      const larger = new Float64Array(Math.max(end, 2 * this.#numbers.length))
      larger.set(this.numbers)
      this.#numbers = larger
    }
    const journal = this.#numbers
    journal[start] = region
    journal[start + 1] = offset
    journal[start + 2] = length
    // For so few numbers, a loop is faster than creating a view.
    for (let at = 0; at < length; at++) journal[start + 3 + at] = numbers[offset + at] as number
    this.#length = end
  }

  /** Restores the old numbers in their regions, latest change first. */
  undo(regions: readonly { readonly numbers: Float64Array }[]): void {
    if (this.#length === 0) return
    const numbers = this.#numbers
    const starts: number[] = []
    for (let at = 0; at < this.#length; at += 3 + (numbers[at + 2] as number)) starts.push(at)
    for (const start of starts.reverse()) {
      const region = regions[numbers[start] as number]?.numbers
      if (region === undefined) continue
      const offset = numbers[start + 1] as number
      const length = numbers[start + 2] as number
      for (let at = 0; at < length; at++) region[offset + at] = numbers[start + 3 + at] as number
    }
  }
}

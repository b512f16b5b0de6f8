import { isCodeKey } from './code-key.ts'

const wordsPerHash = 4
const digitsPerWord = 8

/**
 * Set of hashes in hex that takes 16 to 40 bytes per hash, because a state has millions of records. It stores half of
 * each hash, which is enough to identify it.
 */
export class HashSet {
  /**
   * Slots of four words; a slot of zeros is free. The first word of a hash determines the slot to start searching at.
   */
  #words = new Uint32Array(2 ** 12 * wordsPerHash)
  #size = 0

  get size(): number {
    return this.#size
  }

  has(hex: string): boolean {
    return this.#holds(this.#slotOf(wordsOf(hex)))
  }

  /** Returns false if the set already contained the hash. */
  add(hex: string): boolean {
    const words = wordsOf(hex)
    const slot = this.#slotOf(words)
    if (this.#holds(slot)) return false
    this.#words.set(words, slot)
    this.#size++
    if (this.#size * wordsPerHash * 5 > this.#words.length * 4) this.#grow()
    return true
  }

  #holds(slot: number): boolean {
    return this.#words.subarray(slot, slot + wordsPerHash).some((word) => word !== 0)
  }

  /** Returns the slot of a hash, or the free slot to store it in. */
  #slotOf(words: Uint32Array): number {
    const all = this.#words
    const slots = all.length / wordsPerHash
    let slot = ((words[0] ?? 0) & (slots - 1)) * wordsPerHash
    while (this.#holds(slot) && !words.every((word, index) => word === all[slot + index]))
      slot = (slot + wordsPerHash) % all.length
    return slot
  }

  #grow(): void {
    const before = this.#words
    this.#words = new Uint32Array(before.length * 2)
    for (let at = 0; at < before.length; at += wordsPerHash) {
      const words = before.subarray(at, at + wordsPerHash)
      if (words.some((word) => word !== 0)) this.#words.set(words, this.#slotOf(words))
    }
  }
}

/**
 * Returns the last 128 bits of a key. Those of code are inverted, because the code of a contract can be equal to a trie
 * node and then has the same hash.
 */
function wordsOf(hex: string): Uint32Array {
  const start = hex.length - wordsPerHash * digitsPerWord
  const words = Uint32Array.from({ length: wordsPerHash }, (_, index) =>
    Number.parseInt(hex.slice(start + index * digitsPerWord, start + (index + 1) * digitsPerWord), 16),
  )
  return isCodeKey(hex) ? words.map((word) => ~word) : words
}

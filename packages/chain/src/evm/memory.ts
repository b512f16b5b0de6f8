import { LeftToLibrary } from './failures.ts'
import { maxSmallWord, type Word } from './word.ts'

export const noBytes: Uint8Array = new Uint8Array()

const initialBytes = 4_096
/** A larger array is not kept for the next call. */
const maxKeptBytes = 2 ** 16

const priceOfWords = (words: number): number => 3 * words + Math.floor((words * words) / 512)

/** The memory of a call. A range must be paid for and added before it is used; an empty one may be anywhere. */
export class Memory {
  bytes = new Uint8Array(initialBytes)
  view = new DataView(this.bytes.buffer)
  /** Bytes in use, a multiple of 32. All later ones are zeros. */
  size = 0

  /** Returns the gas for growing to include a range. */
  priceOf(start: Word, length: Word): number {
    if (length === 0) return 0
    const end = Number(start) + Number(length)
    return end <= this.size ? 0 : priceOfWords(Math.ceil(end / 32)) - priceOfWords(this.size / 32)
  }

  growTo(end: number): void {
    if (end > maxSmallWord) throw new LeftToLibrary('the memory exceeds 2 GiB')
    this.size = Math.ceil(end / 32) * 32
    if (this.size > this.bytes.length) this.#replace(2 * this.size, this.bytes)
  }

  /** Returns a range without copying it. */
  range(start: Word, length: Word): Uint8Array {
    return length === 0 ? noBytes : this.bytes.subarray(Number(start), Number(start) + Number(length))
  }

  copyOf(start: Word, length: Word): Uint8Array {
    return length === 0 ? noBytes : this.bytes.slice(Number(start), Number(start) + Number(length))
  }

  /** Fills a range with the bytes of `source` from `offset` on, and with zeros after its end. */
  write(start: Word, length: Word, source: Uint8Array, offset: Word): void {
    if (length === 0) return
    const at = Number(start)
    const part = typeof offset === 'number' ? source.subarray(offset, offset + Number(length)) : noBytes
    this.bytes.set(part, at)
    if (part.length < length) this.bytes.fill(0, at + part.length, at + Number(length))
  }

  clear(): void {
    if (this.bytes.length > maxKeptBytes) this.#replace(initialBytes, noBytes)
    else this.bytes.fill(0, 0, this.size)
    this.size = 0
  }

  #replace(length: number, content: Uint8Array): void {
    this.bytes = new Uint8Array(length)
    this.bytes.set(content)
    this.view = new DataView(this.bytes.buffer)
  }
}

import { constants } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzipSync, gzip } from 'node:zlib'
import { systemCode } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'

const headerBytes = 12

/**
 * A JSON document that can still be written when the disk is full. It has two files of a fixed size, which are overwritten in
 * turn, so that one is whole whenever the process dies. Each holds the number of its write (8 bytes), the length of its content
 * (4 bytes), and the content as gzip, whose checksum reveals a torn write.
 */
export class SlotFile {
  readonly #path: string
  readonly #reservedBytes: number
  #writes = 0n
  #lastText = ''
  #writing: Promise<unknown> = Promise.resolve()

  constructor(path: string, reservedBytes: number) {
    this.#path = path
    this.#reservedBytes = reservedBytes
  }

  /** The newest whole content; `undefined` if there is none. */
  async read(): Promise<unknown> {
    const slots = await Promise.all([this.#readSlot(0n), this.#readSlot(1n)])
    const [newest] = slots.filter((slot) => slot !== undefined).toSorted((a, b) => Number(b.writes - a.writes))
    this.#writes = newest?.writes ?? 0n
    return newest?.value
  }

  /** Returns when `value`, as it is now, is on disk. */
  write(value: unknown): Promise<void> {
    const text = JSON.stringify(value)
    const written = this.#writing.then(() => this.#write(text))
    this.#writing = written.catch(mayFail())
    return written
  }

  async #write(text: string): Promise<void> {
    if (text === this.#lastText) return
    const content = await promisify(gzip)(text, { level: 1 })
    const writes = this.#writes + 1n
    const header = Buffer.alloc(headerBytes)
    header.writeBigUInt64BE(writes)
    header.writeUInt32BE(content.length, 8)
    const bytes = Buffer.concat([header, content])
    await using file = await open(this.#pathOf(writes), constants.O_WRONLY | constants.O_CREAT, 0o600)
    const { size } = await file.stat()
    await file.writeFile(
      size < this.#reservedBytes && bytes.length < this.#reservedBytes
        ? Buffer.concat([bytes], this.#reservedBytes)
        : bytes,
    )
    await file.datasync()
    this.#writes = writes
    this.#lastText = text
  }

  async #readSlot(slot: bigint): Promise<{ readonly writes: bigint; readonly value: unknown } | undefined> {
    const bytes = await readFile(this.#pathOf(slot)).catch((error: unknown) => {
      if (systemCode(error) !== 'ENOENT') throw error
    })
    if (bytes === undefined) return undefined
    try {
      const content = bytes.subarray(headerBytes, headerBytes + bytes.readUInt32BE(8))
      return { writes: bytes.readBigUInt64BE(), value: JSON.parse(gunzipSync(content).toString()) }
    } catch {
      return undefined
    }
  }

  #pathOf(writes: bigint): string {
    return `${this.#path}.${writes % 2n}`
  }
}

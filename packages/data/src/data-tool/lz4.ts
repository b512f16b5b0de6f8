import type { ByteReader } from './byte-reader.ts'
import { damagedArchive } from './task.ts'

/* Node.js has no decoder for LZ4. */

const flagBits = { dictionary: 0x01, checksum: 0x04, size: 0x08, blockChecksum: 0x10, independent: 0x20 }
/** A match may reach this far back, also into the block before. */
const windowBytes = 65_536
const magicBytes = 4
const uncompressedBit = 2 ** 31
/** Below this length, a loop is faster than a native copy. */
const shortCopyBytes = 48

const damaged = () => damagedArchive('an lz4 block is damaged')
const wrongChecksum = () => damagedArchive('an lz4 checksum does not match, so the file is damaged')

/** Decodes the frame at the position of the reader, and verifies every checksum and size that it carries. */
export async function* lz4Frame(reader: ByteReader): AsyncGenerator<Buffer> {
  const { flags, blockBytes, contentBytes } = await readHeader(reader)
  const contentHash = flags & flagBits.checksum ? new XxHash32() : undefined
  let decodedBytes = 0
  let window: Buffer = Buffer.alloc(0)
  for (;;) {
    const word = (await reader.exactly(4)).readUInt32LE()
    if (word === 0) break
    if (word % uncompressedBit > blockBytes) throw damaged()
    const block = await reader.exactly(word % uncompressedBit)
    if (flags & flagBits.blockChecksum) await verifyChecksum(reader, new XxHash32().update(block))
    const output = Buffer.allocUnsafe(window.length + blockBytes)
    const start = window.copy(output)
    const end = word >= uncompressedBit ? start + block.copy(output, start) : decodeBlock(block, output, start)
    const decoded = output.subarray(start, end)
    contentHash?.update(decoded)
    decodedBytes += decoded.length
    yield decoded
    if (!(flags & flagBits.independent)) window = output.subarray(Math.max(0, end - windowBytes), end)
  }
  if (contentHash) await verifyChecksum(reader, contentHash)
  if (contentBytes > 0 && contentBytes !== decodedBytes) throw damagedArchive('an lz4 frame has the wrong size')
}

interface FrameHeader {
  readonly flags: number
  readonly blockBytes: number
  /** Zero if the frame does not state its size. */
  readonly contentBytes: number
}

async function readHeader(reader: ByteReader): Promise<FrameHeader> {
  await reader.skip(magicBytes)
  const flags = (await reader.peek(1)).readUInt8()
  if (flags & flagBits.dictionary) throw damagedArchive('it needs an lz4 dictionary')
  const descriptor = await reader.exactly(flags & flagBits.size ? 10 : 2)
  const checksum = (new XxHash32().update(descriptor).digest() >>> 8) & 0xff
  if ((await reader.exactly(1)).readUInt8() !== checksum) throw wrongChecksum()
  return {
    flags,
    blockBytes: 2 ** (8 + 2 * ((descriptor.readUInt8(1) >> 4) & 7)),
    contentBytes: flags & flagBits.size ? Number(descriptor.readBigUInt64LE(2)) : 0,
  }
}

async function verifyChecksum(reader: ByteReader, hash: XxHash32): Promise<void> {
  if ((await reader.exactly(4)).readUInt32LE() !== hash.digest()) throw wrongChecksum()
}

/** A block alternates between literal bytes and matches with earlier output. Returns where the output ends. */
function decodeBlock(block: Buffer, output: Buffer, start: number): number {
  let read = 0
  let written = start
  const lengthFrom = (nibble: number) => {
    let length = nibble
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = block[read++] ?? 0
    return length
  }
  for (;;) {
    const token = block[read++] ?? 0
    const literals = lengthFrom(token >> 4)
    if (read + literals > block.length || written + literals > output.length) throw damaged()
    if (literals > shortCopyBytes) block.copy(output, written, read, read + literals)
    else for (let index = 0; index < literals; index++) output[written + index] = block[read + index] ?? 0
    read += literals
    written += literals
    if (read === block.length) return written

    const distance = (block[read++] ?? 0) | ((block[read++] ?? 0) << 8)
    const length = lengthFrom(token & 15) + 4
    const from = written - distance
    if (distance === 0 || from < 0 || written + length > output.length) throw damaged()
    if (length > shortCopyBytes && distance >= length) output.copyWithin(written, from, from + length)
    else for (let index = 0; index < length; index++) output[written + index] = output[from + index] ?? 0
    written += length
  }
}

const prime1 = 0x9e3779b1 | 0
const prime2 = 0x85ebca77 | 0
const prime3 = 0xc2b2ae3d | 0
const prime4 = 0x27d4eb2f
const prime5 = 0x165667b1
const stripeBytes = 16

const rotateLeft = (value: number, bits: number): number => (value << bits) | (value >>> (32 - bits))
const round = (lane: number, word: number): number => Math.imul(rotateLeft(lane + Math.imul(word, prime2), 13), prime1)

/** Computes XXH32 with seed 0, the checksum of LZ4 frames. Pods run this tool without packages, so it cannot use a library. */
class XxHash32 {
  readonly #lanes = Int32Array.of(prime1 + prime2, prime2, 0, -prime1)
  #tail: Buffer = Buffer.alloc(0)
  #totalBytes = 0

  update(chunk: Buffer): this {
    const input = this.#tail.length === 0 ? chunk : Buffer.concat([this.#tail, chunk])
    const words = new DataView(input.buffer, input.byteOffset, input.length)
    const end = input.length - (input.length % stripeBytes)
    let [a = 0, b = 0, c = 0, d = 0] = this.#lanes
    for (let offset = 0; offset < end; offset += stripeBytes) {
      a = round(a, words.getInt32(offset, true))
      b = round(b, words.getInt32(offset + 4, true))
      c = round(c, words.getInt32(offset + 8, true))
      d = round(d, words.getInt32(offset + 12, true))
    }
    this.#lanes.set([a, b, c, d])
    this.#tail = Buffer.from(input.subarray(end))
    this.#totalBytes += chunk.length
    return this
  }

  /** Returns the checksum as an unsigned 32-bit integer. */
  digest(): number {
    const [a = 0, b = 0, c = 0, d = 0] = this.#lanes
    const merged = rotateLeft(a, 1) + rotateLeft(b, 7) + rotateLeft(c, 12) + rotateLeft(d, 18)
    let hash = ((this.#totalBytes < stripeBytes ? prime5 : merged) + this.#totalBytes) | 0
    let rest = this.#tail
    for (; rest.length >= 4; rest = rest.subarray(4))
      hash = Math.imul(rotateLeft(hash + Math.imul(rest.readInt32LE(), prime3), 17), prime4)
    for (const byte of rest) hash = Math.imul(rotateLeft(hash + Math.imul(byte, prime5), 11), prime1)
    hash = Math.imul(hash ^ (hash >>> 15), prime2)
    hash = Math.imul(hash ^ (hash >>> 13), prime3)
    return (hash ^ (hash >>> 16)) >>> 0
  }
}

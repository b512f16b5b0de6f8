/** Points and pairings with mcl in WebAssembly. Its JavaScript interface has one curve for a process; its C interface has more. */
import { randomFillSync } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { hexKey } from './bytes-to-hex.ts'

type Pointer = number
type Group = 'G1' | 'G2'

/** The functions of mcl's `bn.h`, with an underscore before their names. */
type Mcl = { readonly wasmMemory: { readonly buffer: ArrayBuffer } } & {
  readonly [Name in
    | '_malloc'
    | `_mclBn_${'init' | 'setMapToMode' | 'millerLoopVec' | 'finalExp' | `verifyOrder${Group}`}`
    | `_mclBnFp_${'setBigEndianMod' | 'setInt32' | 'serialize' | 'mapToG1'}`
    | `_mclBn${Group}_${'isValid' | 'isValidOrder' | 'isZero' | 'add' | 'mulVec' | 'normalize'}`
    | `_mclBnGT_${'setInt32' | 'mul' | 'isOne'}`
    | '_mclBnFp2_mapToG2'
    | '_mclBnFr_setBigEndianMod']: (...values: number[]) => number
}

/** How the precompiled contracts encode the points of a curve. */
export interface CurveFormat {
  /** Number of the curve in mcl. */
  readonly id: number
  /** The prime of its field, as an encoded coordinate. */
  readonly prime: Uint8Array
  /** Whether the imaginary part of a coordinate in G2 comes before the real part. */
  readonly isImaginaryFirst: boolean
  /** Whether every point of the curve is in G1. */
  readonly hasPrimeOrder: boolean
}

/** Sizes in the memory of mcl, which is built for fields of up to 384 bits. */
const fieldBytes = 48
const scalarBytes = 32
const buildConstant = 46
const pairingBytes = 12 * fieldBytes
const degrees = { G1: 1, G2: 2 }
const sizeOf = (group: Group): number => 3 * degrees[group] * fieldBytes
/** Points that are multiplied or paired at once. */
const batchSize = 64
/** The map to the curve of RFC 9380. */
const standardMap = 5

export async function loadCurve(format: CurveFormat): Promise<MclCurve> {
  const { default: createModule } = await import('mcl-wasm/dist/mcl_c.js')
  const mcl: Mcl = await createModule({ cryptoGetRandomValues: randomFillSync })
  if (mcl._mclBn_init(format.id, buildConstant) !== 0) throw new Error(`mcl does not have the curve ${format.id}`)
  return new MclCurve(mcl, format)
}

/** The operations of the precompiled contracts. Each returns `undefined` unless its input is clearly valid. */
export class MclCurve {
  readonly #mcl: Mcl
  readonly #format: CurveFormat
  /** Length of an encoded number of the field. */
  readonly #width: number
  readonly #points: Readonly<Record<Group, Pointer>>
  readonly #scalars: Pointer
  readonly #bytes: Pointer
  readonly #total: Pointer
  readonly #part: Pointer
  /** Three of the four points of a Groth16 proof are those of its verifier, and their check takes a third of its time. */
  readonly #membersOfG2 = new LRUCache<string, boolean>({ max: 256 })
  #view = new Uint8Array()

  constructor(mcl: Mcl, format: CurveFormat) {
    this.#mcl = mcl
    this.#format = format
    this.#width = format.prime.length
    this.#points = { G1: mcl._malloc(batchSize * sizeOf('G1')), G2: mcl._malloc(batchSize * sizeOf('G2')) }
    this.#scalars = mcl._malloc(batchSize * scalarBytes)
    this.#bytes = mcl._malloc(this.#width)
    this.#total = mcl._malloc(pairingBytes)
    this.#part = mcl._malloc(pairingBytes)
    // Additions accept points outside the subgroup, so that check is separate.
    mcl._mclBn_verifyOrderG1(0)
    mcl._mclBn_verifyOrderG2(0)
  }

  add(group: Group, input: Uint8Array): Uint8Array | undefined {
    const second = input.subarray(this.#lengthOf(group))
    if (!this.#readPoint(group, input, this.#total) || !this.#readPoint(group, second, this.#part)) return undefined
    this.#mcl[`_mclBn${group}_add`](this.#total, this.#total, this.#part)
    return this.#encode(group, this.#total)
  }

  /** Returns the sum of points that are each followed by their factor. */
  multiply(group: Group, input: Uint8Array): Uint8Array | undefined {
    const mcl = this.#mcl
    const pointLength = this.#lengthOf(group)
    this.#memory.fill(0, this.#total, this.#total + sizeOf(group))
    for (const batch of batchesOf(input, pointLength + scalarBytes)) {
      for (const [index, term] of batch.entries()) {
        if (!this.#readMember(group, term, index)) return undefined
        this.#memory.set(term.subarray(pointLength), this.#bytes)
        mcl._mclBnFr_setBigEndianMod(this.#scalars + index * scalarBytes, this.#bytes, scalarBytes)
      }
      mcl[`_mclBn${group}_mulVec`](this.#part, this.#points[group], this.#scalars, batch.length)
      mcl[`_mclBn${group}_add`](this.#total, this.#total, this.#part)
    }
    return this.#encode(group, this.#total)
  }

  /** Returns the word 1 if the product of the pairings of points of G1 and G2 is one, otherwise the word 0. */
  checkPairings(input: Uint8Array): Uint8Array | undefined {
    const mcl = this.#mcl
    const firstLength = this.#lengthOf('G1')
    mcl._mclBnGT_setInt32(this.#total, 1)
    for (const batch of batchesOf(input, firstLength + this.#lengthOf('G2'))) {
      let count = 0
      for (const pair of batch) {
        const [first, second] = [pair.subarray(0, firstLength), pair.subarray(firstLength)]
        if (!this.#readMember('G1', first, count) || !this.#readMember('G2', second, count)) return undefined
        if (!isZeros(first) && !isZeros(second)) count++
      }
      if (count === 0) continue
      mcl._mclBn_millerLoopVec(this.#part, this.#points.G1, this.#points.G2, count)
      mcl._mclBnGT_mul(this.#total, this.#total, this.#part)
    }
    mcl._mclBn_finalExp(this.#total, this.#total)
    const word = new Uint8Array(32)
    word[31] = mcl._mclBnGT_isOne(this.#total)
    return word
  }

  /** Maps a number of the field to a point. Only for BLS12-381. */
  map(group: Group, input: Uint8Array): Uint8Array | undefined {
    const mcl = this.#mcl
    mcl._mclBn_setMapToMode(standardMap)
    if (isZeros(input) || !this.#readNumbers(input, degrees[group], this.#part)) return undefined
    const status = (group === 'G1' ? mcl._mclBnFp_mapToG1 : mcl._mclBnFp2_mapToG2)(this.#total, this.#part)
    return status !== 0 || mcl[`_mclBn${group}_isZero`](this.#total) ? undefined : this.#encode(group, this.#total)
  }

  /** The view becomes empty when the memory grows. */
  get #memory(): Uint8Array {
    if (this.#view.length === 0) this.#view = new Uint8Array(this.#mcl.wasmMemory.buffer)
    return this.#view
  }

  #lengthOf(group: Group): number {
    return 2 * degrees[group] * this.#width
  }

  /** Reads a point to a place in the batch. Returns whether it is in the subgroup. */
  #readMember(group: Group, input: Uint8Array, index: number): boolean {
    const point = this.#points[group] + index * sizeOf(group)
    if (!this.#readPoint(group, input, point)) return false
    if (group === 'G1') return this.#format.hasPrimeOrder || this.#mcl._mclBnG1_isValidOrder(point) === 1
    const key = hexKey(input.subarray(0, this.#lengthOf(group)))
    const isMember = this.#membersOfG2.get(key) ?? this.#mcl._mclBnG2_isValidOrder(point) === 1
    this.#membersOfG2.set(key, isMember)
    return isMember
  }

  /** Reads the point at the start of `input`, with zeros for infinity. Returns whether it is on the curve. */
  #readPoint(group: Group, input: Uint8Array, point: Pointer): boolean {
    const count = 2 * degrees[group]
    const length = this.#lengthOf(group)
    this.#memory.fill(0, point, point + sizeOf(group))
    if (isZeros(input.subarray(0, length))) return true
    // The points with x = 0 have the order 3, which formulas for large subgroups need not handle.
    if (isZeros(input.subarray(0, length / 2)) || !this.#readNumbers(input, count, point)) return false
    this.#mcl._mclBnFp_setInt32(point + count * fieldBytes, 1)
    return this.#mcl[`_mclBn${group}_isValid`](point) === 1
  }

  /** Returns whether all numbers are in the field. */
  #readNumbers(input: Uint8Array, count: number, to: Pointer): boolean {
    const { prime, isImaginaryFirst } = this.#format
    for (let index = 0; index < count; index++) {
      const number = input.subarray(index * this.#width, (index + 1) * this.#width)
      if (Buffer.compare(number, prime) >= 0) return false
      this.#memory.set(number, this.#bytes)
      const place = isImaginaryFirst && count === 4 ? index ^ 1 : index
      this.#mcl._mclBnFp_setBigEndianMod(to + place * fieldBytes, this.#bytes, this.#width)
    }
    return true
  }

  #encode(group: Group, point: Pointer): Uint8Array {
    const encoded = new Uint8Array(this.#lengthOf(group))
    if (this.#mcl[`_mclBn${group}_isZero`](point)) return encoded
    this.#mcl[`_mclBn${group}_normalize`](point, point)
    for (let index = 0; index < 2 * degrees[group]; index++) {
      const length = this.#mcl._mclBnFp_serialize(this.#bytes, this.#width, point + index * fieldBytes)
      const littleEndian = this.#memory.subarray(this.#bytes, this.#bytes + length)
      encoded.set(littleEndian.reverse(), (index + 1) * this.#width - length)
    }
    return encoded
  }
}

function isZeros(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0)
}

/** Splits `input` into items of a length, and those into batches. */
function* batchesOf(input: Uint8Array, length: number): Generator<Uint8Array[]> {
  for (let start = 0; start < input.length; start += batchSize * length) {
    const count = Math.min(batchSize, (input.length - start) / length)
    yield Array.from({ length: count }, (_, index) =>
      input.subarray(start + index * length, start + (index + 1) * length),
    )
  }
}

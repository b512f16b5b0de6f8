// biome-ignore-all lint/style/noNonNullAssertion: all indexes are within the fixed lengths
/** The compression function of BLAKE2b (RFC 7693). Each word of 64 bits is two of 32, the low one first. */

const initialValues = Int32Array.of(
  ...[0xf3bcc908, 0x6a09e667, 0x84caa73b, 0xbb67ae85, 0xfe94f82b, 0x3c6ef372, 0x5f1d36f1, 0xa54ff53a],
  ...[0xade682d1, 0x510e527f, 0x2b3e6c1f, 0x9b05688c, 0xfb41bd6b, 0x1f83d9ab, 0x137e2179, 0x5be0cd19],
)

/** For each of ten rounds, the order of the words of the message. */
const schedule = Uint8Array.from(
  [
    ...['0123456789abcdef', 'ea489fd61c02b753', 'b8c052fdae367194', '7931dcbe265a40f8', '905724afe1bc683d'],
    ...['2c6a0b834d75fe19', 'c51fed4a0763928b', 'db7ec13950f4862a', '6fe9b308c2d714a5', 'a2847615fb9e3cd0'],
  ].join(''),
  (digit) => 2 * Number.parseInt(digit, 16),
)

const work = new Int32Array(32)
const message = new Int32Array(32)

/** Returns the new state for the input of EIP-152: rounds, state, message, offset, and whether the block is the last. */
export function compressBlake2(input: Uint8Array): Uint8Array {
  const view = new DataView(input.buffer, input.byteOffset, input.length)
  const half = (start: number, index: number) => view.getInt32(start + 4 * index, true)
  for (let index = 0; index < 32; index++) message[index] = half(68, index)
  for (let index = 0; index < 16; index++) {
    const offset = index >= 8 && index < 12 ? half(196, index - 8) : 0
    const lastBlock = (index === 12 || index === 13) && input[212] === 1 ? -1 : 0
    work[index] = half(4, index)
    work[16 + index] = initialValues[index]! ^ offset ^ lastBlock
  }
  const rounds = view.getUint32(0)
  for (let round = 0; round < rounds; round++)
    // Four columns, then four diagonals.
    for (let step = 0; step < 8; step++) mix(step & 3, step >> 2, 16 * (round % 10) + 2 * step)
  const output = new DataView(new ArrayBuffer(64))
  for (let index = 0; index < 16; index++)
    output.setInt32(4 * index, half(4, index) ^ work[index]! ^ work[16 + index]!, true)
  return new Uint8Array(output.buffer)
}

const carryOf = (first: number, second: number): number =>
  ((first & second) | ((first | second) & ~(first + second))) >>> 31

/** The function G, whose two halves differ only in how far they rotate. */
function mix(column: number, slope: number, place: number): void {
  const a = 2 * column
  const b = 8 + 2 * ((column + slope) & 3)
  const c = 16 + 2 * ((column + 2 * slope) & 3)
  const d = 24 + 2 * ((column + 3 * slope) & 3)
  let aLow = work[a]!
  let aHigh = work[a + 1]!
  let bLow = work[b]!
  let bHigh = work[b + 1]!
  let cLow = work[c]!
  let cHigh = work[c + 1]!
  let dLow = work[d]!
  let dHigh = work[d + 1]!
  for (let half = 0; half < 2; half++) {
    const word = schedule[place + half]!
    const sum = (aLow + bLow) | 0
    aHigh = (aHigh + bHigh + message[word + 1]! + carryOf(aLow, bLow) + carryOf(sum, message[word]!)) | 0
    aLow = (sum + message[word]!) | 0
    // To the right by 32 bits, then by 16.
    let low = dLow ^ aLow
    let high = dHigh ^ aHigh
    dLow = half === 0 ? high : (low >>> 16) | (high << 16)
    dHigh = half === 0 ? low : (high >>> 16) | (low << 16)
    cHigh = (cHigh + dHigh + carryOf(cLow, dLow)) | 0
    cLow = (cLow + dLow) | 0
    // By 24 bits, then by 63.
    low = bLow ^ cLow
    high = bHigh ^ cHigh
    bLow = half === 0 ? (low >>> 24) | (high << 8) : (low << 1) | (high >>> 31)
    bHigh = half === 0 ? (high >>> 24) | (low << 8) : (high << 1) | (low >>> 31)
  }
  work[a] = aLow
  work[a + 1] = aHigh
  work[b] = bLow
  work[b + 1] = bHigh
  work[c] = cLow
  work[c + 1] = cHigh
  work[d] = dLow
  work[d + 1] = dHigh
}

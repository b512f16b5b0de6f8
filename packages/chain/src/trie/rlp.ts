/** RLP (Ethereum yellow paper, appendix B) in one pass over the bytes, several times as fast as the EVM library. */

/** First bytes of an empty string and of an empty list. */
const emptyString = 0x80
const emptyList = 0xc0
/** Maximum length that fits into the first byte. */
const shortLength = 55

/** Bytes, or a list of items. */
export type RlpItem = Uint8Array | readonly RlpItem[]

export function encodeRlp(item: RlpItem): Uint8Array {
  return item instanceof Uint8Array ? encodeString(item) : encodeList(item.map(encodeRlp))
}

/** Returns an integer as big-endian bytes without leading zeros, as RLP requires. */
export function integerBytes(value: bigint): Uint8Array {
  if (value === 0n) return new Uint8Array()
  const hex = value.toString(16)
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex')
}

export function encodeString(bytes: Uint8Array): Uint8Array {
  const single = bytes.length === 1 && (bytes[0] ?? 0) < emptyString
  return single ? bytes : withLength(emptyString, [bytes], bytes.length)
}

/** Encodes a list of items that are already encoded. */
export function encodeList(items: readonly Uint8Array[]): Uint8Array {
  let length = 0
  for (const item of items) length += item.length
  return withLength(emptyList, items, length)
}

/** Concatenates parts after a prefix with their total length, which takes up to five bytes. */
function withLength(first: number, parts: readonly Uint8Array[], length: number): Uint8Array {
  const lengthBytes =
    length <= shortLength ? 0 : length < 0x100 ? 1 : length < 0x1_0000 ? 2 : length < 0x100_0000 ? 3 : 4
  const encoded = new Uint8Array(1 + lengthBytes + length)
  encoded[0] = lengthBytes === 0 ? first + length : first + shortLength + lengthBytes
  for (let index = 0; index < lengthBytes; index++) encoded[lengthBytes - index] = (length >> (8 * index)) & 0xff
  let position = 1 + lengthBytes
  for (const part of parts) {
    encoded.set(part, position)
    position += part.length
  }
  return encoded
}

/** An item of an encoded list. */
export interface EncodedItem {
  /** The complete item, including its length prefix. */
  readonly encoding: Uint8Array
  readonly content: Uint8Array
  readonly isList: boolean
}

/** Returns the items of a list, which share its memory. The list must be valid. */
export function readList(encoded: Uint8Array): readonly EncodedItem[] {
  const { content } = readItem(encoded, 0)
  const items: EncodedItem[] = []
  for (let position = 0; position < content.length; ) {
    const item = readItem(content, position)
    items.push(item)
    position += item.encoding.length
  }
  return items
}

function readItem(bytes: Uint8Array, start: number): EncodedItem {
  const end = itemEnd(bytes, start)
  const content = bytes.subarray(contentStart(bytes, start), end)
  return { encoding: bytes.subarray(start, end), content, isList: isListAt(bytes, start) }
}

export function isListAt(bytes: Uint8Array, start: number): boolean {
  return (bytes[start] ?? 0) >= emptyList
}

/** Returns the position after the prefix of the item at `start`. */
export function contentStart(bytes: Uint8Array, start: number): number {
  const first = bytes[start] ?? 0
  if (first < emptyString) return start
  return start + 1 + Math.max(0, first - (first >= emptyList ? emptyList : emptyString) - shortLength)
}

/** Returns the position after the item at `start`. */
export function itemEnd(bytes: Uint8Array, start: number): number {
  const first = bytes[start] ?? 0
  if (first < emptyString) return start + 1
  const short = first - (first >= emptyList ? emptyList : emptyString)
  if (short <= shortLength) return start + 1 + short
  const content = contentStart(bytes, start)
  let length = 0
  for (let index = start + 1; index < content; index++) length = length * 0x100 + (bytes[index] ?? 0)
  return content + length
}

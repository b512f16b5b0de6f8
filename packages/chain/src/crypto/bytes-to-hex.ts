import { bigIntToBytes, type PrefixedHexString, setLengthLeft } from '@ethereumjs/util'

/**
 * Returns bytes in hex as a key of a map. The function of the EVM library concatenates the text of single bytes, which
 * a map must flatten before each lookup.
 */
export function hexKey({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('hex')
}

/** Returns the hexadecimal form of bytes, for megabytes a hundred times as fast as `@ethereumjs/util`. */
export function bytesToHex(bytes: Uint8Array): PrefixedHexString {
  return `0x${hexKey(bytes)}`
}

/** Returns a number, or bytes without leading zeros, as a word of the EVM: 32 bytes. */
export function wordBytes(value: bigint | Uint8Array): Uint8Array {
  return setLengthLeft(typeof value === 'bigint' ? bigIntToBytes(value) : value, 32)
}

export function wordHex(value: bigint | Uint8Array): PrefixedHexString {
  return bytesToHex(wordBytes(value))
}

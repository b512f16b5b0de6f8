import { hexKey } from '../../crypto/bytes-to-hex.ts'

/**
 * Keys of state records are hashes in hex: those of trie nodes without a prefix, those of contract code with this one.
 */
const codePrefix = '63'
const hashDigits = 64

/** Returns the key of contract code by its hash. */
export function codeKey(codeHash: Uint8Array): string {
  return codePrefix + hexKey(codeHash)
}

/** Whether the key of a state record belongs to code. */
export function isCodeKey(key: string): boolean {
  return key.length > hashDigits
}

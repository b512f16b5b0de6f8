import { TextDecoder } from 'node:util'

/** Decodes a user's text file, without its byte-order mark. Each invalid byte becomes U+FFFD. */
export function decodeText(bytes: Uint8Array): string {
  return decoderFor(bytes).decode(bytes)
}

/**
 * Returns the decoder for a file that begins with these bytes: UTF-8, or UTF-16 as PowerShell writes it, if a byte-order mark or
 * the zero byte of a Latin letter indicates that.
 */
export function decoderFor([first, second]: Uint8Array): TextDecoder {
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  return new TextDecoder(isLittleEndian ? 'utf-16le' : isBigEndian ? 'utf-16be' : 'utf-8')
}

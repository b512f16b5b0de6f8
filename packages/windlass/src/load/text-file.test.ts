import { decodeText } from '@windlass/interfaces/decode-text'
import { describe, expect, it } from 'vitest'
import { encodeLike } from './text-file.ts'

const text = 'name: café\n'
const littleEndian = Buffer.from(text, 'utf16le')
const bigEndian = Buffer.from(littleEndian).swap16()

describe('a text file', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16, as saved by Notepad and PowerShell', Buffer.concat([Buffer.from([0xff, 0xfe]), littleEndian])],
    ['UTF-16 without a byte-order mark', littleEndian],
    ['big-endian UTF-16', Buffer.concat([Buffer.from([0xfe, 0xff]), bigEndian])],
    ['big-endian UTF-16 without a byte-order mark', bigEndian],
  ])('is read from %s, and written back in the same encoding', (_, bytes) => {
    expect(decodeText(bytes)).toBe(text)
    expect(Buffer.from(encodeLike(bytes, text)).equals(bytes)).toBe(true)
  })

  it('may be empty', () => {
    expect(decodeText(Buffer.alloc(0))).toBe('')
  })
})

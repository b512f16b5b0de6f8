import { existsSync, globSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { decoderFor, decodeText } from '@windlass/interfaces/decode-text'

/** The file name that means standard input in all commands. */
export const standardInput = '-'

/** Path of a file that comes with Windlass: in the installed package, whose programs are bundled, or the repository. */
export function shippedFile(path: string): URL {
  const installed = new URL(`../../${path}`, import.meta.url)
  return existsSync(installed) ? installed : new URL(`../../../../${path}`, import.meta.url)
}

/** File access for packages that have no side effects of their own. */
export const stackFiles = { readFile: readTextFile, exists: existsSync, readJsonFiles }

/** A file that cannot be read has an empty text, so that the caller can name it. */
function readJsonFiles(folder: string): Record<string, string> {
  const textOf = (name: string) => {
    try {
      return readFileSync(`${folder}/${name}`, 'utf8')
    } catch {
      return ''
    }
  }
  return Object.fromEntries(
    globSync(['*.json', '{*,*/*}/*keystore*.json'], { cwd: folder }).map((name) => [name, textOf(name)]),
  )
}

async function readTextFile(path: string, options: { readonly signal?: AbortSignal }): Promise<string> {
  return decodeText(path === standardInput ? await readStandardInput(options) : await readFile(path, options))
}

let input: Promise<Buffer> | undefined

/** Cached, because a command may load a description twice but can read its input only once. */
function readStandardInput({ signal }: { readonly signal?: AbortSignal }): Promise<Buffer> {
  signal?.addEventListener('abort', () => process.stdin.destroy(signal.reason), { once: true })
  input ??= Array.fromAsync<Buffer>(process.stdin).then((chunks) => Buffer.concat(chunks))
  return input
}

/** Encodes a text like the file that it replaces: in its encoding, and with its byte-order mark. */
export function encodeLike(file: Uint8Array, text: string): Uint8Array {
  const { encoding } = decoderFor(file)
  const mark = encodeText('\ufeff', encoding)
  const bytes = encodeText(text, encoding)
  return mark.equals(file.subarray(0, mark.length)) ? Buffer.concat([mark, bytes]) : bytes
}

function encodeText(text: string, encoding: string): Buffer {
  if (encoding === 'utf-8') return Buffer.from(text)
  const bytes = Buffer.from(text, 'utf16le')
  return encoding === 'utf-16le' ? bytes : bytes.swap16()
}

import { existsSync, globSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'

/** The file name that means standard input in all commands. */
export const standardInput = '-'

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

export interface TextFile {
  /** The text has no byte-order mark. */
  readonly text: string
  /** Encodes another text like this file: in its encoding, with its byte-order mark. */
  encode(text: string): Uint8Array
}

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
  return decodeText(path === standardInput ? await readStandardInput(options) : await readFile(path, options)).text
}

let input: Promise<Buffer> | undefined

/** Cached, because a command may load a description twice but can read its input only once. */
function readStandardInput({ signal }: { readonly signal?: AbortSignal }): Promise<Buffer> {
  signal?.addEventListener('abort', () => process.stdin.destroy(signal.reason), { once: true })
  input ??= Array.fromAsync<Buffer>(process.stdin).then((chunks) => Buffer.concat(chunks))
  return input
}

/** Decodes a text file: UTF-8, or UTF-16 if a byte-order mark or the zero bytes of Latin letters indicate it. */
export function decodeText(bytes: Uint8Array): TextFile {
  const encoding = encodingOf(bytes)
  const marked = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes)
  const mark = marked.startsWith('\ufeff') ? '\ufeff' : ''
  return { text: marked.slice(mark.length), encode: (text) => encodeText(mark + text, encoding) }
}

function encodingOf([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

function encodeText(text: string, encoding: Encoding): Uint8Array {
  if (encoding === 'utf-8') return Buffer.from(text)
  const bytes = Buffer.from(text, 'utf16le')
  return encoding === 'utf-16le' ? bytes : bytes.swap16()
}

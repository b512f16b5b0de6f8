import { readFile } from 'node:fs/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { decodeText } from '@windlass/interfaces/decode-text'
import { type GenesisFile, genesisFileSchema, genesisProblems } from '../schemas/genesis.ts'

/** Parses the text of a `genesis.json` in the format of go-ethereum. `place` is its name in error messages. */
export function parseGenesisFile(text: string, place: string): GenesisFile {
  let json: unknown
  try {
    // With a reviver, a large file takes several times the time and memory.
    json = JSON.parse(text.replace(/^\uFEFF/, ''), /[:,[]\s*\d{16}/.test(text) ? keepLongNumbers : undefined)
  } catch (cause) {
    throw invalid(place, `it is not JSON: ${syntaxProblem(text, String(cause))}`)
  }
  const result = genesisFileSchema.safeParse(json)
  if (result.success) return result.data
  const problems = genesisProblems(result.error).map(
    ({ path, message }) => `${path.join('.') || 'the file'}: ${message}`,
  )
  throw invalid(place, problems.join('; '))
}

/** The place and cause of a syntax error; V8 names the position of most, but says little about the usual ones. */
function syntaxProblem(text: string, message: string): string {
  const lineAt = (position: number) => `line ${text.slice(0, position).split('\n').length}`
  for (const { index, groups } of text.matchAll(/"(?:[^"\\]|\\.)*"|(?<comment>\/[/*]|#)|(?<comma>,)\s*[}\]]/g)) {
    if (groups?.['comment']) return `${lineAt(index)} has a comment`
    if (groups?.['comma']) return `${lineAt(index)} ends with a comma, but nothing follows it`
  }
  const position = /at position (\d+)/.exec(message)?.[1]
  const place = position === undefined ? '' : `${lineAt(Number(position))}: `
  return place + message.replace(/^SyntaxError: | in JSON at position.*/gs, '')
}

/** Returns a whole number that JavaScript would round, such as a balance in wei, as its digits. */
function keepLongNumbers(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const digits = context?.source
  return typeof value === 'number' && !Number.isSafeInteger(value) && /^\d+$/.test(digits ?? '') ? digits : value
}

/** @throws CodedError `CHAIN_GENESIS_INVALID` */
export async function readGenesisText(file: string): Promise<string> {
  try {
    return decodeText(await readFile(file))
  } catch (cause) {
    throw invalid(file, 'it cannot be read', cause)
  }
}

function invalid(place: string, problem: string, cause?: unknown): CodedError {
  return new CodedError('CHAIN_GENESIS_INVALID', `the genesis file ${place} is not valid: ${problem}`, {
    hint: 'Use the genesis.json that the chain was created with, in the format of go-ethereum.',
    cause,
  })
}

import { Turn } from '../../turn-time.ts'

/** JSON as one text or in pieces. Joining the pieces of 100 MB would hold up other calls for over 100 ms. */
export type JsonText = string | readonly string[]

const pieceLength = 2 ** 20
/** Fields of traces that can be long, and how many levels below them are converted item by item. */
const longFields = new Map(Object.entries({ result: 2, calls: 2, structLogs: 1 }))

/** Converts a value to JSON, and long hex text four times as fast as the language does. */
export function textOf(value: unknown): string {
  return typeof value === 'string' && value.length > 10_000 && /^\w*$/.test(value)
    ? `"${value}"`
    : JSON.stringify(value ?? null)
}

/** Converts a long answer to JSON without holding up other calls. */
export async function piecesOf(answer: unknown): Promise<readonly string[]> {
  const pieces: string[] = []
  const turn = new Turn()
  let text = ''
  const write = async (value: unknown, levels: number): Promise<void> => {
    if (turn.isOver) await turn.next()
    if (text.length > pieceLength) {
      pieces.push(text)
      text = ''
    }
    if (typeof value !== 'object' || value === null || 'toJSON' in value || levels === 0) {
      text += textOf(value)
      return
    }
    const isList = Array.isArray(value)
    let separator = ''
    text += isList ? '[' : '{'
    for (const [key, item] of isList ? value.entries() : Object.entries(value)) {
      if (item === undefined && !isList) continue
      text += isList ? separator : `${separator}${JSON.stringify(key)}:`
      separator = ','
      await write(item, longFields.get(String(key)) ?? levels - 1)
    }
    text += isList ? ']' : '}'
  }
  await write(answer, 3)
  return [...pieces, text]
}

/** Converts long JSON to bytes without holding up other calls. Node.js takes much longer for it when it sends the text. */
export async function sendable(json: JsonText): Promise<string | Buffer> {
  if (typeof json === 'string') return json.length < pieceLength ? json : Buffer.from(json)
  const turn = new Turn()
  let length = 0
  for (const piece of json) {
    length += Buffer.byteLength(piece)
    if (turn.isOver) await turn.next()
  }
  const bytes = Buffer.allocUnsafe(length)
  let at = 0
  for (const piece of json) {
    at += bytes.write(piece, at)
    if (turn.isOver) await turn.next()
  }
  return bytes
}

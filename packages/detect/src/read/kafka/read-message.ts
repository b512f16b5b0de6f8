import type { Message } from '@platformatic/kafka'
import { isCodedError } from '@windlass/errors/coded-error'
import { type FeatureSubject, subjectOf, subjectsOf } from '../features/feature-subject.ts'
import {
  blockHashOf,
  contentOf,
  fieldsIn,
  mayHaveLargeNumber,
  parseLargeNumbersAsText,
  parseTransactionJson,
} from '../transactions/json-content.ts'
import { ignoredField } from '../transactions/known-fields.ts'
import { readBlock } from '../transactions/read-block.ts'
import { type ReadTransaction, readTransaction } from '../transactions/read-transaction.ts'
import { type LogRecord, readLogRecord } from '../transactions/waiting-logs.ts'
import type { TopicMessage } from './partition-fetcher.ts'

type ReceivedMessage = Pick<Message, 'timestamp'> & { readonly value: Buffer | null | undefined }

/** First byte of the three-byte UTF-8 byte-order mark. No JSON text starts with it. */
const byteOrderMark = 0xef

/** The content of a message: transactions, another entity of an export, or the reason why it is invalid. */
export type MessageContent =
  | {
      readonly kind: 'transaction'
      /** Several if the message contains a whole block or a list. */
      readonly subjects: readonly FeatureSubject[]
      readonly corrections: readonly string[]
      /** The logs that a list has beside its transactions. */
      readonly logs?: readonly LogRecord[] | undefined
    }
  | { readonly kind: 'other'; readonly entity: string; readonly logs?: readonly LogRecord[] | undefined }
  | Extract<ReadTransaction, { kind: 'invalid' }>

export interface ReadMessage {
  readonly message: TopicMessage
  readonly content: MessageContent
  /** The block of its first transaction or log; -1 without one. */
  readonly height: number
}

/** Parses a message and finds its block. */
export function withContent(message: TopicMessage): ReadMessage {
  const content = readMessage(message)
  if (content.kind === 'invalid') return { message, content, height: -1 }
  const height =
    content.kind === 'other' ? content.logs?.[0]?.block_number : content.subjects[0]?.transaction.blockNumber
  return { message, content, height: Number(height ?? -1) }
}

/** Returns the transactions of messages, in their order. */
export function subjectsIn(messages: readonly ReadMessage[]): FeatureSubject[] {
  return messages.flatMap(({ content }) => (content.kind === 'transaction' ? content.subjects : []))
}

/** Parses the value of a message: a transaction, a block or a list of these, in JSON. */
export function readMessage({ value, timestamp }: ReceivedMessage): MessageContent {
  if (value === null || value === undefined) return { kind: 'invalid', problem: 'no value' }
  const text = value.toString('utf8', value[0] === byteOrderMark ? 3 : 0)
  const seenAtSeconds = Number(timestamp) / 1000
  const content = readText(text, parseTransactionJson, seenAtSeconds)
  // Most producers quote large amounts, and their messages need only the faster parser.
  return content.kind === 'invalid' && mayHaveLargeNumber(text)
    ? readText(text, parseLargeNumbersAsText, seenAtSeconds)
    : content
}

function readText(text: string, parse: (text: string) => unknown, seenAtSeconds: number): MessageContent {
  let json: unknown
  try {
    json = parse(text)
  } catch {
    return { kind: 'invalid', problem: 'not valid JSON' }
  }
  const content = contentOf(json)
  return Array.isArray(content) && content.length > 0
    ? readList(content, seenAtSeconds)
    : readContent(content, seenAtSeconds)
}

/** Reads a list. One invalid item makes the whole list invalid. */
function readList(list: readonly unknown[], seenAtSeconds: number): MessageContent {
  const subjects: FeatureSubject[] = []
  const corrections: string[] = []
  const found: LogRecord[] = []
  let other: Extract<MessageContent, { kind: 'other' }> | undefined
  for (const [index, item] of list.entries()) {
    const read = readContent(contentOf(item), seenAtSeconds)
    if (read.kind === 'invalid') return { kind: 'invalid', problem: `item ${index}: ${read.problem}` }
    found.push(...(read.logs ?? []))
    if (read.kind === 'other') other = read
    else {
      subjects.push(...read.subjects)
      corrections.push(...read.corrections)
    }
  }
  const logs = found.length > 0 ? found : undefined
  if (subjects.length === 0 && other !== undefined) return { ...other, logs }
  return { kind: 'transaction', subjects, corrections, logs }
}

function readContent(json: unknown, seenAtSeconds: number): MessageContent {
  if (isFullBlock(json)) return readWholeBlock(json)
  const read = readTransaction(json, { what: 'the message', seenAtSeconds })
  if (read.kind === 'other' && read.entity === 'log') {
    const log = readLogRecord(json)?.data
    return log?.block_number === undefined ? read : { ...read, logs: [log] }
  }
  if (read.kind !== 'transaction') return read
  const { transaction, baseFeePerGasWei } = subjectOf(read.transaction)
  const subjects = [{ transaction, baseFeePerGasWei, blockHash: blockHashOf(json) ?? undefined, index: indexOf(json) }]
  return { kind: 'transaction', subjects, corrections: read.corrections }
}

/** Returns the position of a transaction in its block, if its JSON has a valid one. */
function indexOf(json: unknown): number | undefined {
  const fields = fieldsIn(json)
  const index = Number(
    fields.transaction_index ?? ignoredField(fields, 'transactionIndex') ?? fields.index ?? Number.NaN,
  )
  return Number.isInteger(index) && index >= 0 ? index : undefined
}

/** Returns whether the JSON is a response to `eth_getBlockByNumber` with full transactions. */
function isFullBlock(json: unknown): boolean {
  if (typeof json !== 'object' || json === null || !('transactions' in json)) return false
  const { transactions } = json
  return Array.isArray(transactions) && typeof transactions[0] === 'object'
}

function readWholeBlock(json: unknown): MessageContent {
  try {
    const block = readBlock({ json, origin: 'the message' })
    const subjects = subjectsOf(block).map((subject, index) => ({ ...subject, blockHash: block.hash, index }))
    return { kind: 'transaction', subjects, corrections: [] }
  } catch (error) {
    if (isCodedError(error)) return { kind: 'invalid', problem: error.message }
    throw error
  }
}

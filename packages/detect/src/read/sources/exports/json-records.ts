import { type FileRecord, limitExceeded, mebibyte } from '../../files/file-record.ts'
import { contentOf, parseTransactionJson } from '../../transactions/json-content.ts'

/** These limits apply to one record with the white space before it. A list of records may have any size. */
const maxRecordMebibytes = 256
const maxRecordValues = 10_000_000
/** APIs put their list of rows under one of these keys, near the start of the response. */
const listKey = /"(?:result|rows|data)"\s*:\s*$/
const maxEnvelopeLength = 16_384
const maxEnvelopeDepth = 3

/** A list whose items are records. */
interface RecordList {
  /** The text up to and including its opening bracket. */
  readonly opening: string
  readonly depth: number
  readonly origin: string
  items: number
}

/**
 * Splits a stream of JSON into records: top-level objects, and the items of a top-level list or of the list in an API
 * response. It only finds their boundaries, and leaves their syntax to `JSON.parse`.
 */
export class JsonRecords {
  readonly #path: string
  /** The part of the current record that was in earlier chunks. */
  #text = ''
  #values = 0
  #depth = 0
  #isInString = false
  #isEscaped = false
  #line = 1
  #startLine = 1
  #list: RecordList | undefined
  /** Whether the current top-level value only wraps records that were already yielded. */
  #isEnvelope = false

  constructor(path: string) {
    this.#path = path
  }

  /**
   * Yields the records that a chunk completes.
   *
   * @throws SyntaxError for invalid JSON, CodedError `DETECT_BLOCKS_UNREADABLE` for a record beyond the limits.
   */
  *push(chunk: string): Generator<FileRecord> {
    let start = 0
    for (let at = this.#nextDelimiter(chunk, 0); at < chunk.length; at = this.#nextDelimiter(chunk, at + 1)) {
      const delimiter = chunk[at]
      const list = this.#list
      if (delimiter === '{' || delimiter === '[') {
        if (this.#depth++ === 0) this.#startLine = this.#line
        if (delimiter === '{' || list !== undefined || !this.#opensList(chunk.slice(start, at))) continue
        const origin = this.#startLine === 1 ? this.#path : this.#origin
        this.#list = { opening: this.#take(chunk.slice(start, at + 1)), depth: this.#depth, origin, items: 0 }
        this.#isEnvelope = true
        start = at + 1
        continue
      }
      if (this.#depth === list?.depth) {
        const text = this.#take(chunk.slice(start, at))
        const isEmptyList = delimiter !== ',' && list.items === 0 && text.trim() === ''
        if (!isEmptyList) yield this.#parse(text)
        list.items++
        start = at + 1
        if (delimiter === ',') continue
        this.#text = list.opening + delimiter
        this.#list = undefined
      }
      if (--this.#depth > 0) continue
      const record = this.#parse(this.#take(chunk.slice(start, at + 1)))
      if (!this.#isEnvelope) yield record
      this.#isEnvelope = false
      start = at + 1
    }
    this.#text += chunk.slice(start)
    if (this.#text.length > maxRecordMebibytes * mebibyte)
      throw limitExceeded(this.#origin, `${maxRecordMebibytes} MiB for one JSON record`)
    if (this.#values > maxRecordValues)
      throw limitExceeded(this.#origin, `${maxRecordValues.toLocaleString('en')} values in one JSON record`)
  }

  /** @throws SyntaxError if the stream has ended inside a value. */
  end(): void {
    if (this.#depth > 0) throw new SyntaxError(`${this.#place} is not valid JSON: a quote or bracket is never closed`)
  }

  /** Returns the position of the next bracket, or of the next comma between two records; else the length of the chunk. */
  #nextDelimiter(chunk: string, from: number): number {
    for (let at = this.#isInString ? this.#skipString(chunk, from) + 1 : from; at < chunk.length; at++) {
      const character = chunk[at]
      if (character === ' ' || character === '\r' || character === '\t') continue
      if (character === '\n') this.#line++
      else if (character === '{' || character === '[') {
        this.#values++
        return at
      } else if (this.#depth === 0) throw new SyntaxError(`line ${this.#line} is not valid JSON`)
      else if (character === '"') at = this.#skipString(chunk, at + 1)
      else if (character === '}' || character === ']') return at
      else if (character === ',') {
        if (this.#depth === this.#list?.depth) return at
        this.#values++
      }
    }
    return chunk.length
  }

  /** Returns the position of the closing quote, or the length of the chunk if the string continues in the next. */
  #skipString(chunk: string, from: number): number {
    let at = from
    while (at < chunk.length) {
      if (this.#isEscaped) at++
      const quote = chunk.indexOf('"', at)
      const end = quote < 0 ? chunk.length : quote
      let backslashes = 0
      while (end - backslashes > at && chunk[end - backslashes - 1] === '\\') backslashes++
      this.#isEscaped = backslashes % 2 === 1
      at = end
      if (!this.#isEscaped) break
    }
    this.#isInString = at >= chunk.length
    return at
  }

  /** Returns whether the list that follows this text contains records. */
  #opensList(latest: string): boolean {
    if (this.#depth === 1) return true
    const before = this.#text + latest
    if (this.#isEnvelope || this.#depth > maxEnvelopeDepth || before.length > maxEnvelopeLength) return false
    if (!listKey.test(before.slice(-32))) return false
    try {
      return Array.isArray(contentOf(JSON.parse(`${before}[]${'}'.repeat(this.#depth - 1)}`)))
    } catch {
      // The error is reported when the whole value is parsed.
      return false
    }
  }

  #take(latest: string): string {
    const text = this.#text + latest
    this.#text = ''
    this.#values = 0
    return text
  }

  #parse(text: string): FileRecord {
    try {
      return { json: parseTransactionJson(text), origin: this.#origin }
    } catch (cause) {
      throw new SyntaxError(`${this.#place} is not valid JSON`, { cause })
    }
  }

  get #place(): string {
    return this.#list ? `item ${this.#list.items}, up to line ${this.#line},` : `line ${this.#startLine}`
  }

  get #origin(): string {
    return this.#list ? `${this.#list.origin} [${this.#list.items}]` : `${this.#path}, line ${this.#startLine}`
  }
}

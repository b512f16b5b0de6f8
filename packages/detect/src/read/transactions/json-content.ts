/** Keys under which exporters and clients wrap transactions. */
const envelopes = [
  'result', // a JSON-RPC response, Etherscan, Dune
  'params', // the notification of a subscription
  'payload', // Kafka Connect
  'after', // Debezium
  'data', // CloudEvents
  'rows',
  'transaction',
  'block',
] as const

const maxEnvelopes = 5

/**
 * Removes the envelopes from the JSON of a message, file or line. Returns a transaction, a block, … or a list of these.
 */
export function contentOf(json: unknown): unknown {
  let content = json
  for (let opened = 0; opened < maxEnvelopes; opened++) {
    if (typeof content !== 'object' || content === null || 'from' in content || 'transactions' in content) break
    if ('result' in content && content.result === null) return null
    const fields = fieldsIn(content)
    const key = envelopes.find((name) => typeof fields[name] === 'object' && fields[name] !== null)
    if (key === undefined) break
    content = fields[key]
  }
  return content
}

/** Returns the fields of a JSON object or array, each still to be checked. Any other value has none. */
export function fieldsIn(json: unknown): Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null ? (json as Readonly<Record<string, unknown>>) : {}
}

const hash = /^0x[0-9a-fA-F]{64}$/

/** Returns the block hash in the JSON of a transaction from a node or ethereum-etl; `null` if there is none. */
export function blockHashOf(json: unknown): string | null {
  const { blockHash, block_hash: exported } = fieldsIn(contentOf(json))
  const value = blockHash ?? exported
  return typeof value === 'string' && hash.test(value) ? value.toLowerCase() : null
}

/** Matches whole strings, to skip them, and integers that may exceed the precision of a JSON number. */
const stringOrLongNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g
const hasLongNumber = /[:,[\s]\d{16}/

/**
 * Parses JSON that may contain transactions. ethereum-etl writes exact amounts in wei as JSON numbers: in its output,
 * integers of 16 or more digits are parsed as strings, which avoids rounding. Other exporters may have rounded them
 * already.
 *
 * @throws SyntaxError if the text is not valid JSON.
 */
export function parseTransactionJson(text: string): unknown {
  // A search is fastest if its first character is rare, and JSON is full of quotes.
  const isExport = text.includes('_address"') && text.includes('"from_address"')
  if (!isExport || !hasLongNumber.test(text)) return JSON.parse(text)
  return JSON.parse(text.replaceAll(stringOrLongNumber, (token) => (token.startsWith('"') ? token : `"${token}"`)))
}

export function mayHaveLargeNumber(text: string): boolean {
  return /:\s*(?:\d{16}|[\d.]+[eE])/.test(text)
}

/**
 * Parses JSON, and keeps each number from 2^53 on as its text, so that no digit is lost. It is slower than `JSON.parse`.
 *
 * @throws SyntaxError if the text is not valid JSON, and RangeError if it is nested too deeply.
 */
export function parseLargeNumbersAsText(text: string): unknown {
  return JSON.parse(text, (_key, value: unknown, context?: { readonly source?: string }) =>
    typeof value === 'number' && value > Number.MAX_SAFE_INTEGER ? context?.source : value,
  )
}

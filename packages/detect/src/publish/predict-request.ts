import { unknownParties } from '../analyse/record-verdict.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import { mayHaveLargeNumber, parseLargeNumbersAsText } from '../read/transactions/json-content.ts'
import { readTransaction } from '../read/transactions/read-transaction.ts'
import { type TransactionJson, transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import { badRequest, type ServerApp } from './requests.ts'

type Fields = Readonly<Record<string, unknown>>

export interface PredictRequest {
  readonly transaction: TransactionJson
  /** The hash that the response repeats. That of a short request may be any text. */
  readonly hash: string
}

const noHash = `0x${'0'.repeat(64)}`
/** The fields that wallets and libraries give a transaction before it is signed. */
const unsignedFields: ReadonlySet<string> = new Set([
  ...Object.keys(transactionJsonSchema.omit({ hash: true, blockNumber: true }).shape),
  'data',
  'gasLimit',
])
const shortFields: ReadonlySet<string> = new Set([
  ...Object.keys(transactionJsonSchema.shape),
  'from_address',
  'to_address',
])

/**
 * Parses a complete transaction, an unsigned one, or a short request with only `hash`, `value`, `gas` and `gasPrice`.
 * Nothing is filled in if there is an unknown field, because that may be a typo.
 *
 * @throws CodedError `DETECT_BAD_REQUEST`
 */
export function parsePredictRequest(json: unknown, nowMs: number, place?: string): PredictRequest {
  const fields = typeof json === 'object' && json !== null ? (json as Fields) : {}
  const { hash } = fields
  const isUnsigned = hash === undefined && 'from' in fields
  // `null` is a valid recipient and block number. For the other two, Python's clients send it instead of omitting the field.
  const lacksField = [
    fields['to'],
    fields['blockNumber'],
    fields['from'] ?? undefined,
    fields['timestamp'] ?? undefined,
  ].includes(undefined)
  const isShort = typeof hash === 'string' && lacksField
  const allowed = isUnsigned ? unsignedFields : shortFields
  const unknown = isUnsigned || isShort ? Object.keys(fields).filter((name) => !allowed.has(name)) : []
  let completed = json
  if (unknown.length === 0 && isUnsigned) completed = completeUnsigned(fields, nowMs)
  if (unknown.length === 0 && isShort) completed = completeShort(fields, nowMs)

  const read = readTransaction(completed, { what: 'the request', seenAtSeconds: nowMs / 1000 })
  if (read.kind === 'transaction') {
    const { transaction } = read
    return { transaction, hash: isShort && transaction.hash === noHash ? hash : transaction.hash }
  }
  let problem = read.kind === 'other' ? `it is a ${read.entity}, not a transaction` : read.problem
  if (isUnsigned && unknown.length > 0 && !('blockNumber' in fields))
    problem = `${unknown[0]}: not a field of an unsigned transaction, which needs \`from\`, \`to\`, and \`value\` or \`data\`; as a signed one: ${problem}`
  throw badRequest(place === undefined ? problem : `${place}: ${problem}`)
}

function completeUnsigned({ data, gasLimit, ...fields }: Fields, nowMs: number): Fields {
  const { input = data, gas = gasLimit ?? 0, maxFeePerGas, gasPrice = maxFeePerGas } = fields
  return {
    hash: noHash,
    blockNumber: null,
    timestamp: Math.floor(nowMs / 1000),
    value: input === undefined ? undefined : 0,
    ...fields,
    input: input ?? '0x',
    // A limit of 0 marks both numbers as unknown.
    gas: gasPrice === undefined ? 0 : gas,
    gasPrice: gasPrice ?? 0,
  }
}

function completeShort(
  { from_address: sender, to_address: recipient = unknownParties.to, ...fields }: Fields,
  nowMs: number,
): Fields {
  const { hash, from = sender, to = recipient, blockNumber = null, timestamp } = fields
  return {
    ...fields,
    hash: hashSchema.safeParse(hash).success ? hash : noHash,
    from: from ?? unknownParties.from,
    // Without a sender, `null` means an unknown recipient, and not the creation of a contract.
    to: from ? to : (to ?? unknownParties.to),
    blockNumber,
    timestamp: timestamp ?? Math.floor(nowMs / 1000),
  }
}

/** Makes the routes of a scope read JSON numbers from 2^53 on as their text, so that no digit is lost. */
export function readLargeNumbersExactly(scope: ServerApp): void {
  const parseDefault = scope.getDefaultJsonParser('error', 'error')
  scope.addContentTypeParser<string>('application/json', { parseAs: 'string' }, (request, text, done) => {
    parseDefault(request, text, (error, json) => {
      if (error !== null || !mayHaveLargeNumber(text)) return done(error, json)
      let exact: unknown
      try {
        exact = parseLargeNumbersAsText(text)
      } catch {
        // The text is valid JSON, so the reviver has run out of stack.
        return done(badRequest('the request is nested too deeply'))
      }
      done(null, exact)
    })
  })
}

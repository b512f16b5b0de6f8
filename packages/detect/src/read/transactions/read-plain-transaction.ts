import { counterLimit } from './quantity.ts'
import type { TransactionLog } from './transaction.ts'
import { type TransactionJson, timestampLimitSeconds } from './transaction-json.ts'

type Fields = Readonly<Record<string, unknown>>

/** Lengths with 0x. */
const hashLength = 66
const addressLength = 42
const data = /^0x[0-9a-fA-F]*$/
const digits = /^(?:\d{1,77}|0x[0-9a-fA-F]{1,64})$/

const optionalAmounts = ['type', 'nonce', 'maxFeePerGas', 'maxPriorityFeePerGas', 'baseFeePerGas'] as const
const lists = ['accessList', 'blobVersionedHashes', 'authorizationList', 'internalTransfers'] as const

/**
 * Parses the usual format of a transaction. Gives the same result as `transactionJsonSchema`, several times as fast.
 *
 * Returns `undefined` if a field is missing, invalid or unusual, or a list besides the logs is not empty. Then use the schema, which also
 * describes the errors.
 */
export function readPlainTransaction(fields: Fields): TransactionJson | undefined {
  const value = amountOf(fields.value)
  const gas = amountOf(fields.gas)
  const gasPrice = amountOf(fields.gasPrice)
  const blockNumber = amountOf(fields.blockNumber)
  const timestamp = amountOf(fields.timestamp)
  if (value === undefined || gas === undefined || gasPrice === undefined) return undefined
  if (blockNumber === undefined || timestamp === undefined) return undefined
  if (gas >= counterLimit || blockNumber >= counterLimit || timestamp >= timestampLimitSeconds) return undefined
  const id = lowerCaseOf(fields.hash, hashLength)
  const from = lowerCaseOf(fields.from, addressLength)
  const to = fields.to === null ? null : lowerCaseOf(fields.to, addressLength)
  if (id === undefined || from === undefined || to === undefined) return undefined
  const read: TransactionJson = { hash: id, from, to, value, gas, gasPrice, blockNumber, timestamp }
  for (const name of optionalAmounts) {
    if (fields[name] === undefined) continue
    const amount = amountOf(fields[name])
    if (amount === undefined) return undefined
    read[name] = amount
  }
  if ((read.type ?? 0n) > 255n || (read.nonce ?? 0n) >= counterLimit) return undefined
  for (const name of lists) {
    const list = fields[name]
    if (list === undefined) continue
    if (!Array.isArray(list) || list.length > 0) return undefined
    read[name] = []
  }
  if (fields.logs !== undefined) {
    const logs = Array.isArray(fields.logs) ? fields.logs.map(logOf) : [undefined]
    if (!logs.every((log) => log !== undefined)) return undefined
    read.logs = logs
  }
  const { input, status, chainId } = fields
  if (chainId !== undefined) read.chainId = chainId
  if (status !== undefined) read.status = status
  if (input === undefined) return read
  if (typeof input !== 'string' || input.length % 2 === 1 || !data.test(input)) return undefined
  read.input = input
  return read
}

function logOf(log: Fields | null): TransactionLog | undefined {
  const address = lowerCaseOf(log?.address, addressLength)
  if (log === null || address === undefined || !Array.isArray(log.topics) || log.topics.length > 4) return undefined
  const topics = log.topics.map((topic) => lowerCaseOf(topic, hashLength))
  const isValid = typeof log.data === 'string' && data.test(log.data) && topics.every((topic) => topic !== undefined)
  return isValid ? { address, topics, data: log.data as string } : undefined
}

/** Most strings already are in lower case. */
function lowerCaseOf(value: unknown, length: number): string | undefined {
  if (typeof value !== 'string' || value.length !== length || !value.startsWith('0x')) return undefined
  if (isLowerCaseHex(value)) return value
  const text = value.toLowerCase()
  return isLowerCaseHex(text) ? text : undefined
}

const isHexDigit = Uint8Array.from({ length: 128 }, (_, code) => Number(/[0-9a-f]/.test(String.fromCharCode(code))))

/** Checks the digits after 0x. Takes half the time of a regular expression. */
function isLowerCaseHex(text: string): boolean {
  let areDigits = 1
  for (let at = 2; at < text.length; at++) areDigits &= isHexDigit[text.charCodeAt(at)] as number
  return areDigits === 1
}

function amountOf(value: unknown): bigint | undefined {
  // Short numbers take half the time by way of a JavaScript number.
  if (typeof value === 'string')
    return digits.test(value) ? BigInt(value.length <= 12 ? Number(value) : value) : undefined
  return Number.isSafeInteger(value) && (value as number) >= 0 ? BigInt(value as number) : undefined
}

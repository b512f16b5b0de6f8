import { isCodedError } from '@windlass/errors/coded-error'
import { evmTurn, Turn } from '../../turn-time.ts'
import { type Caller, invalidParams, RpcError, type RpcMethod, rpcErrorCodes, serverError } from './rpc-method.ts'

/** Maximum number of calls per request, which is the batch size of viem. */
export const maxBatchCalls = 1_000

/** Length of a response after which the remaining calls of a batch get an error. */
const maxBatchAnswerLength = 25_000_000

/** An ID beyond 2^53 is kept as raw JSON, because a number would lose digits. */
type Id = string | number | object | null
const longId = /"id"\s*:\s*-?\d{16}/

/** Calls that execute transactions again, and how many others each of them counts as. */
const expensiveMethod = /^(debug|trace)_/
const expensiveCost = 20

/** Calls with long answers. */
const longAnswer = /^(debug|trace|txpool)_/

/** Calls that may compute for long. Only one of them begins in a turn of the event loop, so that short calls get in between. */
const longCall = /^(debug|trace)_|^eth_(call|estimateGas|createAccessList|simulate|getLogs)/

const maxValues = 100_000

const unknownCaller: Caller = { client: '' }

interface Call {
  readonly method: string
  readonly params?: unknown
  readonly id?: Id
}

declare global {
  // ECMAScript 2026; the library of TypeScript does not have it yet.
  interface JSON {
    rawJSON(text: string): object
    isRawJSON(value: unknown): boolean
    parse(
      text: string,
      reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown,
    ): unknown
  }
}

/** Called for each answered call. `method` is `unknown` if there is no such method. */
export type CallObserver = (call: { method: string; seconds: number; errorCode: number | undefined }) => void

/** A parsed request that has not been answered. */
interface JsonRpcRequest {
  /** Number of calls, of which expensive ones count several times. */
  readonly cost: number
  /** Returns the response, a long one as bytes; `undefined` for notifications. Never rejects. */
  readonly answer: (caller?: Caller) => Promise<string | Buffer | undefined>
}

export interface JsonRpc {
  read(text: string): JsonRpcRequest
}

/** Serves JSON-RPC 2.0: single calls, batches and notifications. */
export function createJsonRpc(
  methods: readonly RpcMethod[],
  onCall: CallObserver,
  /** Called for internal errors. */
  onFailure: (error: unknown, method: string) => void,
): JsonRpc {
  const byName = new Map(methods.map((method) => [method.name, method]))
  const turn = new Turn()

  const answerCall = async (request: unknown, caller: Caller): Promise<JsonText | undefined> => {
    if (!isCall(request)) return failure(idOf(request), new RpcError(rpcErrorCodes.invalidRequest, 'invalid request'))
    const call = request
    const startMs = performance.now()
    let errorCode: number | undefined
    let answer: JsonText | undefined
    const method = byName.get(call.method)
    try {
      if (method === undefined)
        throw new RpcError(
          rpcErrorCodes.methodNotFound,
          `the method ${call.method.slice(0, 100)} does not exist/is not available`,
        )
      if (longCall.test(call.method)) {
        if (turn.isOver) await turn.next(caller.client)
        // A call that ends within its first turn never waits behind those that have begun.
        evmTurn.restart()
      }
      const result = await method.call(call.params, caller)
      if (call.id !== undefined) {
        const start = `{"jsonrpc":"2.0","id":${JSON.stringify(call.id)},"result":`
        answer = longAnswer.test(call.method) ? [start, ...(await piecesOf(result)), '}'] : `${start}${textOf(result)}}`
      }
    } catch (error) {
      const known = rpcErrorOf(error)
      if (known.code === rpcErrorCodes.internal && known !== error) onFailure(error, call.method)
      errorCode = known.code
      if (call.id !== undefined) answer = failure(call.id, known)
    }
    onCall({ method: method?.name ?? 'unknown', seconds: (performance.now() - startMs) / 1000, errorCode })
    return answer
  }

  const answerBatch = async (batch: readonly unknown[], caller: Caller): Promise<JsonText | undefined> => {
    const pieces: string[] = []
    // Sequentially, so that a batch uses no more resources at a time than a single call.
    let length = 0
    const batchTurn = new Turn()
    for (const call of batch) {
      if (batchTurn.isOver) await batchTurn.next()
      const answer = length > maxBatchAnswerLength ? responseTooLarge(call) : await answerCall(call, caller)
      if (answer === undefined) continue
      pieces.push(pieces.length === 0 ? '[' : ',')
      for (const piece of typeof answer === 'string' ? [answer] : answer) {
        pieces.push(piece)
        length += piece.length
      }
    }
    return pieces.length === 0 ? undefined : [...pieces, ']']
  }
  const refused = (code: number, message: string): JsonRpcRequest => {
    const answer = failure(null, new RpcError(code, message))
    return { cost: 1, answer: async () => answer }
  }
  return {
    read(text) {
      if (text.length > maxValues && hasTooManyValues(text))
        return refused(rpcErrorCodes.invalidRequest, `the request has more than ${maxValues} values`)
      let request: unknown
      try {
        request = longId.test(text) ? JSON.parse(text, keepLongId) : JSON.parse(text)
      } catch {
        return refused(rpcErrorCodes.parse, 'parse error: the request is not JSON')
      }
      const answer = async (caller = unknownCaller) => {
        const json = await (Array.isArray(request) ? answerBatch(request, caller) : answerCall(request, caller))
        return json && sendable(json)
      }
      if (!Array.isArray(request)) return { cost: costOf(request), answer }
      const { length } = request
      if (length === 0) return refused(rpcErrorCodes.invalidRequest, 'empty batch')
      if (length > maxBatchCalls)
        return refused(
          rpcErrorCodes.invalidRequest,
          `batch too large: ${length} calls where ${maxBatchCalls} are allowed`,
        )
      return { cost: request.reduce((sum: number, call) => sum + costOf(call), 0), answer }
    },
  }
}

function keepLongId(key: string, value: unknown, { source }: { readonly source?: string }): unknown {
  const isLong = key === 'id' && typeof value === 'number' && !Number.isSafeInteger(value) && source !== undefined
  return isLong ? JSON.rawJSON(source) : value
}

function costOf(call: unknown): number {
  const method = typeof call === 'object' && call !== null && 'method' in call ? call.method : undefined
  return typeof method === 'string' && expensiveMethod.test(method) ? expensiveCost : 1
}

function responseTooLarge(call: unknown): string | undefined {
  if (!isCall(call) || call.id === undefined) return undefined
  return failure(call.id, new RpcError(rpcErrorCodes.responseTooLarge, 'response too large'))
}

function rpcErrorOf(error: unknown): RpcError {
  if (error instanceof RpcError) return error
  if (isCodedError(error, 'CHAIN_STATE_PRUNED') || isCodedError(error, 'CHAIN_CALL_TIMEOUT'))
    return serverError(error.message)
  if (error instanceof RangeError && error.message.includes('call stack'))
    return invalidParams('the values are nested too deeply')
  return new RpcError(rpcErrorCodes.internal, 'internal error: see the log of the node')
}

/** Checked without a schema, which takes longer than most calls. */
function isCall(request: unknown): request is Call {
  if (typeof request !== 'object' || request === null) return false
  const { jsonrpc, method, params, id } = request as Record<string, unknown>
  return (
    jsonrpc === '2.0' &&
    typeof method === 'string' &&
    (params == null || typeof params === 'object') &&
    (id === undefined || isId(id))
  )
}

function isId(id: unknown): id is Id {
  return id === null || typeof id === 'string' || typeof id === 'number' || JSON.isRawJSON(id)
}

function idOf(request: unknown): Id {
  const id = typeof request === 'object' && request !== null && 'id' in request ? request.id : null
  return isId(id) ? id : null
}

/** Whether a request has more values than any call needs. Parsing and checking all of them could take seconds. */
function hasTooManyValues(text: string): boolean {
  let count = 0
  for (const sign of [',', '[', '{'])
    for (let at = text.indexOf(sign); at >= 0; at = text.indexOf(sign, at + 1)) if (++count > maxValues) return true
  return false
}

function failure(id: Id, { code, message, data }: RpcError): string {
  return JSON.stringify({ jsonrpc: '2.0', id, error: { code, message, data } })
}

/** JSON as one text or in pieces. Joining the pieces of 100 MB would hold up other calls for over 100 ms. */
type JsonText = string | readonly string[]

const pieceLength = 2 ** 20
/** Fields of traces that can be long, and how many levels below them are converted item by item. */
const longFields = new Map(Object.entries({ result: 2, calls: 2, structLogs: 1 }))

/** Converts a value to JSON, and long hex text four times as fast as the language does. */
function textOf(value: unknown): string {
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

import { CodedError } from '@windlass/errors/coded-error'
import { maskValues } from '@windlass/interfaces/secret-names'
import { z } from 'zod'
import { dataSchema } from '../transactions/hex.ts'
import type { CallFailure } from '../transactions/transaction.ts'
import type { RpcReply } from './rpc-transport.ts'

/** Gateways in front of nodes return errors in various formats. */
const errorSchema = z.union([
  z.string().transform((message) => ({ code: undefined, message, data: undefined })),
  z.object({
    code: z.coerce.number().optional().catch(undefined),
    message: z.string().catch('without a message'),
    data: z
      .object({ rate: z.object({ backoff_seconds: z.number().positive() }) })
      .or(dataSchema)
      .optional()
      .catch(undefined),
  }),
])

const responseSchema = z.object({
  /** `null` if the node could not parse the request. */
  id: z.unknown().optional(),
  result: z.unknown().optional(),
  error: errorSchema.nullish(),
  /** Error message of a gateway that does not use JSON-RPC. */
  message: z.string().optional().catch(undefined),
})

/**
 * Why a node rejects a request: the batch is too large, too many calls in a short time, a used-up quota, an unsupported
 * method, a contract that failed, or anything else.
 */
export type RefusalKind = 'size' | 'rate' | 'quota' | 'method' | 'reverted' | 'other'

/** The answer to one call. The kind `request` means a broken connection, a limit or an invalid response. */
export interface RpcAnswer {
  readonly result?: unknown
  readonly failure?: { readonly kind: RefusalKind | 'request'; readonly message: string } | undefined
  /** The details of a failure of the kind `reverted`. */
  readonly revert?: CallFailure | undefined
}

/** An error with which a node rejects a request. */
export class RpcRefusal extends Error {
  readonly kind: RefusalKind
  /** Time for which the node asks not to be called again. */
  readonly retryAfterMs: number | undefined

  constructor(message: string, kind: RefusalKind, retryAfterMs: number | undefined) {
    super(message)
    this.kind = kind
    this.retryAfterMs = retryAfterMs
  }
}

/** EIP-1474 has -32005 for any exceeded limit. Providers also use HTTP statuses as codes. */
const codes: readonly (readonly [RefusalKind, readonly (number | undefined)[]])[] = [
  ['method', [-32601, -32004]],
  ['quota', [402]],
  ['rate', [429, -32005, -32007]],
  ['size', [413, -32600, -32700]],
]
/** Errors of nodes that do not support batches often have no message. */
const badRequests = [400, 415, 422]

/** The order matters, because "too many requests in batch" is about the batch, and "daily request limit" about a quota. */
const messages: readonly (readonly [RefusalKind, RegExp])[] = [
  ['size', /batch|too (large|big)/i],
  ['quota', /daily|monthly|per (day|month)|quota|credit|payment/i],
  ['rate', /rate|throughput|capacity|compute units|throttl|(per |\/)(second|sec|minute)|too many|try again/i],
]

/** The code of a revert in go-ethereum, and that of any failed execution in Nethermind. */
const executionCodes: readonly (number | undefined)[] = [3, -32015]
/** Under their general code, clients describe a failed execution with these words. A contract cannot remove them. */
const executionWords =
  /revert|VM (exception|execution|error)|invalid (opcode|jump)|out of gas|stack (underflow|limit)|out of bounds|uint64 overflow/i

/** The error of a call of a contract may quote the contract, so its text never makes it a limit of the provider. */
function kindOfCall(status: number, code: number | undefined, message: string): RefusalKind {
  if (executionCodes.includes(code)) return 'reverted'
  const isGeneral = codes.every(([, known]) => !known.includes(code))
  return isGeneral && executionWords.test(message) ? 'reverted' : kindOf(status, code, '')
}

/** Providers refuse too wide a search with the code of a rate limit, but waiting does not help. */
function kindOfSearch(status: number, code: number | undefined, message: string): RefusalKind {
  return /range|results|blocks|response size|many logs/i.test(message) ? 'other' : kindOf(status, code, message)
}

const kindsByMethod: Readonly<Record<string, typeof kindOf>> = {
  eth_call: kindOfCall,
  eth_getLogs: kindOfSearch,
}

function kindOf(status: number, code: number | undefined, message: string): RefusalKind {
  const named = messages.find(([, pattern]) => pattern.test(message))?.[0]
  const coded = codes.find(([, known]) => known.includes(code) || known.includes(status))?.[0]
  if (coded === 'method') return coded
  return named ?? coded ?? (badRequests.includes(status) || /limit|exceed/i.test(message) ? 'size' : 'other')
}

/**
 * Returns the answers to calls in order. A provider may quote its address in an error, so `keys` are masked there.
 *
 * @throws RpcRefusal if the node refused the request or named a limit, CodedError `DETECT_NODE_ANSWER` if the response is invalid.
 */
export function answersOf(
  { status, json, retryAfterMs }: RpcReply,
  { host, keys }: { readonly host: string; readonly keys: readonly string[] },
  calls: readonly { readonly method: string }[],
): RpcAnswer[] {
  // A node that rejects the whole batch returns a single object.
  const responses = z.array(responseSchema).safeParse(Array.isArray(json) ? json : [json])
  const byId = new Map<unknown, RpcAnswer>()
  for (const { id, result, error } of responses.data ?? []) {
    if (!error) {
      if (result !== undefined) byId.set(id, { result })
      continue
    }
    const { code, message, data } = error
    const call = typeof id === 'number' ? calls[id] : undefined
    const name = code === undefined ? 'an error' : `error ${code}`
    const text = `${name} (${maskValues(message, keys)})${call === undefined ? '' : ` to ${call.method}`}`
    const waitMs = retryAfterMs ?? (typeof data === 'object' ? data.rate.backoff_seconds * 1_000 : undefined)
    const kind = (kindsByMethod[call?.method ?? ''] ?? kindOf)(status, code, message)
    const isComplete = responses.data?.length === calls.length
    const isAboutCall = kind === 'reverted' || kind === 'method' || (kind === 'other' && waitMs === undefined)
    if (call === undefined || !isAboutCall || !isComplete) throw new RpcRefusal(text, kind, waitMs)
    const revert = { error: maskValues(message, keys), output: typeof data === 'string' ? data : undefined }
    byId.set(id, { failure: { kind, message: text }, revert: kind === 'reverted' ? revert : undefined })
  }
  if (status !== 200 && !byId.values().some(({ failure }) => failure)) {
    const message = responses.data?.[0]?.message
    const reason = message === undefined ? '' : ` (${maskValues(message, keys)})`
    throw new RpcRefusal(`HTTP status ${status}${reason}`, kindOf(status, undefined, message ?? ''), retryAfterMs)
  }
  if (byId.size === 0) throw wrongAnswer(host, 'no JSON-RPC response')
  return calls.map(({ method }, id) => {
    const answer = byId.get(id)
    if (answer === undefined) throw wrongAnswer(host, `nothing to ${method}`)
    return answer
  })
}

/** The reason of an unread block has these words if the node has deleted that block or its state. */
export const prunedWords =
  /prun|archive|missing trie|historical|state.*(not available|unavailable)|no state|does not return it/i

/** Creates the error for a block that is read again. */
export function incompleteBlock(height: bigint, problem: string): CodedError {
  return new CodedError('DETECT_BLOCK_INCOMPLETE', `block ${height} is not read completely: ${problem}`, {
    hint: 'The detector tries again. If this lasts, repair the node or add another address to `urls`.',
  })
}

/** Creates the error for an unexpected response of a node. */
export function wrongAnswer(node: string, what: string, cause?: unknown): CodedError {
  return new CodedError('DETECT_NODE_ANSWER', `${node} answered ${what}`, {
    hint: 'Check that the address is that of the JSON-RPC port of an Ethereum node.',
    cause,
    details: { node },
  })
}

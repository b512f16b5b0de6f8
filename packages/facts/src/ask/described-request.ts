import { describeError } from '@windlass/errors/describe-error'
import type { CallRequest } from '@windlass/interfaces/caller'
import type { AnswerValue, ChainRequest } from '@windlass/interfaces/chain-requests'
import { valuesAt } from './answer-values.ts'
import type { AskedNode, Silence } from './node-report.ts'
import { callReplica, jsonBody } from './replica-call.ts'

interface Answer {
  readonly state: 'answered'
  values(value: AnswerValue | undefined): unknown[]
  /** Says that the response has no such value, and what it has instead. */
  lacks(what: string, value: AnswerValue): Silence
}

/** The block that `{height}`, `{hexHeight}` and `{hash}` stand for. */
interface Block {
  readonly height?: number
  readonly hash?: string
}

export type Ask = (request: ChainRequest, block?: Block) => Promise<Answer | Silence>

/** Sends the requests of a description to one node. Requests that several facts share are sent once. */
export function askerOf(node: AskedNode): Ask {
  const sent = new Map<string, Promise<Answer | Silence>>()
  return (request, block = {}) => {
    const call = callOf(request, block)
    const key = JSON.stringify([request.port, call])
    const answer = sent.get(key) ?? send(node, request, call)
    sent.set(key, answer)
    return answer
  }
}

/** Turns a described request into an HTTP request. Without a `block`, it has no placeholders. */
export function callOf({ get, post = '/', rpc, params }: ChainRequest, block?: Block): CallRequest {
  const { height = 0, hash = '' } = block ?? {}
  const fill = (text: string, hashText = hash) =>
    block === undefined
      ? text
      : text
          .replaceAll('{height}', String(height))
          .replaceAll('{hexHeight}', `0x${height.toString(16)}`)
          .replaceAll('{hash}', () => hashText)
  const path = fill(get ?? post, encodeURIComponent(hash))
  if (get !== undefined) return { method: 'GET', path, isRepeatable: true }
  const content = rpc === undefined ? (params ?? {}) : { jsonrpc: '2.0', id: 1, method: rpc, params: params ?? [] }
  const body = JSON.stringify(content, (_, value: unknown) => {
    if (block && value === '{height}') return height
    return typeof value === 'string' ? fill(value) : value
  })
  return { method: 'POST', path, headers: { 'content-type': 'application/json' }, body, isRepeatable: true }
}

const shownCharacters = 120

async function send(node: AskedNode, request: ChainRequest, call: CallRequest): Promise<Answer | Silence> {
  const { target, spec, reference } = node
  const headers = { ...call.headers }
  // The secret of the own nodes never goes to another operator.
  const auth = reference === undefined ? spec.custom?.auth : undefined
  try {
    const secret = auth && (await target.readSecret?.(auth))
    if (secret) headers['authorization'] = authorizationOf(secret)
  } catch (error) {
    return { state: 'silent', reason: describeError(error).message.replace(/\.$/, ''), isUnseen: true }
  }
  const answer = await callReplica({ ...node, port: request.port ?? spec.rpcPort, request: { ...call, headers } })
  if (answer.state === 'silent') return answer
  const { status, body } = answer.reply
  if (spec.external && !reference && [401, 403, 429].includes(status)) {
    const reason = status === 429 ? 'it limits the requests' : 'it refuses the login or the host name'
    return { state: 'silent', reason: `${reason} (HTTP ${status})`, isUnseen: true }
  }
  if (status === 401) {
    const reason = auth ? 'it refuses the secret of `facts.auth`' : 'it wants a login, which `facts.auth` names'
    return {
      state: 'silent',
      reason: reference === undefined ? `${reason} (HTTP 401)` : 'it wants a login (HTTP 401)',
      isWrong: true,
    }
  }
  const json = jsonBody(answer.reply)
  // Sei answers a GET without the envelope of JSON-RPC.
  const isBare = call.method === 'GET' && status === 200 && valuesAt(json, 'result').length === 0
  return {
    state: 'answered',
    values: (value) =>
      value === undefined ? [] : valuesAt(isBare && isInResult(value) ? { result: json } : json, value),
    lacks(what, value) {
      const place = `no ${what} at ${typeof value === 'string' ? value : value.path}`
      // Another operator's error may repeat the key in its address.
      const shown =
        reference === undefined && !spec.external
          ? `: ${body.replaceAll(/\s+/g, ' ').trim().slice(0, shownCharacters)}`
          : ''
      return {
        state: 'silent',
        reason: `its response to ${request.rpc ?? call.path} has ${place} (HTTP ${status}${shown})`,
        // Bitcoin Core answers with an error while it loads or converts its data.
        isWrong: status < 500 && valuesAt(json, 'error').length === 0,
      }
    },
  }
}

function isInResult(value: AnswerValue): boolean {
  return (typeof value === 'string' ? value : value.path).startsWith('result.')
}

/** Returns the `authorization` header for USER:PASSWORD or a token. */
export function authorizationOf(secret: string): string {
  return secret.includes(':') ? `Basic ${Buffer.from(secret).toString('base64')}` : `Bearer ${secret}`
}

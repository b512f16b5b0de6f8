import { isCodedError } from '@windlass/errors/coded-error'
import type { Caller, CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { GateSpec, ReferenceAddress } from '@windlass/interfaces/gate-spec'
import { z } from 'zod'
import { type Clock, withDeadline } from '../clock.ts'

export const callTimeoutMs = 4_000

/** Error codes of a target that cannot connect to a replica, which says nothing about the replica itself. */
const unseenCodes: ReadonlySet<string> = new Set([
  'CLUSTER_CREDENTIALS',
  'CLUSTER_FORBIDDEN',
  'CLUSTER_FORWARD_FAILED',
  'CLUSTER_UNAUTHENTICATED',
  'CLUSTER_UNAVAILABLE',
  'CLUSTER_UNREACHABLE',
  'WINDLASS_LOGIN_MISSING',
])

/** Whether an error concerns the way to a replica, and not the replica itself. */
export function isAccessError(error: unknown): boolean {
  return isCodedError(error) && unseenCodes.has(error.code)
}

/** The context for querying nodes. */
export interface NodeContext {
  readonly target: Caller
  readonly clock: Clock
  readonly signal: AbortSignal
}

export type ReplicaReply =
  | { readonly state: 'answered'; readonly reply: CallReply }
  /** No answer, or not in time. `isUnseen`: the request did not reach the replica, so that it may well serve. */
  | { readonly state: 'silent'; readonly reason: string; readonly isUnseen?: true }

const noResponse = 'no response within'

/** Whether the request reached the replica, and the time limit passed without a response. */
export function hasTimedOut(reply: ReplicaReply): boolean {
  return reply.state === 'silent' && reply.reason.startsWith(noResponse)
}

/**
 * Sends a request to a replica. Throws only if `signal` aborts: a replica that does not answer is a finding, not an
 * error.
 */
export async function callReplica(
  options: NodeContext & {
    readonly component: string
    readonly ordinal: number
    readonly name?: string | undefined
    readonly port: string
    readonly request: CallRequest
    /** Calls this node of another operator instead. */
    readonly reference?: ReferenceAddress | undefined
    readonly spec?: GateSpec | undefined
    /** Time limit, if it differs from the default. */
    readonly callMs?: number | undefined
  },
): Promise<ReplicaReply> {
  const { target, clock, signal, component, ordinal, name, port, request, callMs: ms = callTimeoutMs } = options
  const external = options.spec?.kind === 'chain' ? options.spec.external : undefined
  const address = options.reference ?? external?.[ordinal]?.addresses[port]
  let isConnecting = false
  const onConnecting = (is: boolean) => {
    isConnecting = is
  }
  const silent = (reason: string, isUnseen: boolean): ReplicaReply =>
    isUnseen ? { state: 'silent', reason, isUnseen } : { state: 'silent', reason }
  try {
    const result = await withDeadline({
      clock,
      ms,
      signal,
      task: (callSignal) =>
        address === undefined
          ? target.call({ component, replica: ordinal, name, port, request, onConnecting, signal: callSignal })
          : (target.callReference?.(address, request, callSignal) ?? Promise.reject('this target cannot call it')),
    })
    if (result.state === 'expired')
      return silent(`${isConnecting ? 'no connection within' : noResponse} ${ms / 1000} s`, isConnecting)
    return { state: 'answered', reply: result.value }
  } catch (error) {
    signal.throwIfAborted()
    // The reason is followed by others, so it must not end with a period.
    const reason = (error instanceof Error ? error.message : String(error)).replace(/\.$/, '')
    return silent(reason, isAccessError(error))
  }
}

/** The body as JSON; `undefined` if it is not JSON. */
export function jsonBody(reply: CallReply): unknown {
  try {
    return JSON.parse(reply.body)
  } catch {
    return undefined
  }
}

const answersSchema = z.array(z.object({ id: z.int(), result: z.unknown().optional() }))

export type RpcAnswers =
  /** Results in the order of the calls; `undefined` for a call that was answered with an error. */
  | { readonly state: 'answered'; readonly results: readonly unknown[] }
  | { readonly state: 'silent'; readonly reason: string }

/** Sends several JSON-RPC calls to one replica as one batch. */
export async function callRpc(
  options: Omit<Parameters<typeof callReplica>[0], 'request'> & {
    readonly calls: readonly { readonly method: string; readonly params: readonly unknown[] }[]
    readonly isRepeatable?: boolean
  },
): Promise<RpcAnswers> {
  const { calls, isRepeatable, ...replica } = options
  const batch = calls.map((call, id) => ({ jsonrpc: '2.0', id, ...call }))
  const answer = await callReplica({
    ...replica,
    request: {
      method: 'POST',
      path: '/',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(batch),
      isRepeatable,
    },
  })
  if (answer.state === 'silent') return answer
  const answers = answersSchema.safeParse(jsonBody(answer.reply))
  if (!answers.success) return { state: 'silent', reason: `status ${answer.reply.status} without a JSON-RPC response` }
  const byId = new Map(answers.data.map(({ id, result }) => [id, result]))
  return { state: 'answered', results: calls.map((_, id) => byId.get(id)) }
}

import { systemCode } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { isRecord, jsonIn } from '@windlass/interfaces/json-text'
import { retryAfterMs } from '@windlass/interfaces/retry-after'
import { withoutLogin } from '../target/call-reference.ts'

/** Says why a request was not accepted. It quotes neither the address nor the answer: both may contain a secret. */
export interface Refusal {
  readonly problem: string
  /** `wrong-address` needs a person to correct it. `wait` passes by itself. */
  readonly kind: 'wrong-message' | 'wrong-address' | 'wait'
  /** The id that a group of Telegram has got when it became a supergroup. */
  readonly movedTo?: string | undefined
  /** The service asks to wait this long. */
  readonly waitMs?: number | undefined
}

const timeoutMs = 10_000
const longestWaitMs = 3_600_000
const messageStatuses = [400, 413, 422]
/** Telegram, Slack and PagerDuty also answer with 400 if the chat, the channel or the key is wrong. */
const addressFaults = /chat not found|chat was|rights to send|(channel|user)_not_found|invalid_token|routing.key/i

/** Posts JSON to a service, or without `body` calls its address. Returns `undefined` if it was accepted. */
export async function callOutside(
  { url: address, body }: { readonly url: string; readonly body?: unknown },
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const parsed = URL.parse(address)
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    return { kind: 'wrong-address', problem: 'its secret is not an http(s) address' }
  const { url, headers } = withoutLogin(parsed)
  const late = AbortSignal.timeout(timeoutMs)
  // A redirect would turn a POST into a GET, and the message would be lost although it seems to be accepted.
  const request: RequestInit =
    body === undefined
      ? { headers }
      : {
          method: 'POST',
          headers: { ...headers, 'content-type': 'application/json' },
          body: JSON.stringify(body),
          redirect: 'manual',
        }
  try {
    const reply = await fetch(url, { ...request, signal: AbortSignal.any([signal, late]) })
    if (!reply.ok) return await refusalIn(reply)
    const text = await reply.text().catch(mayFail({ fallback: '' }))
    // This is how healthchecks.io answers for an unknown check.
    if (text.trim() === 'OK (not found)')
      return { kind: 'wrong-address', problem: 'the service has no check with its address' }
    // A gateway may pass on a refusal with the status 200.
    const isRefused = Object(jsonIn(text)).ok === false
    return isRefused ? { kind: 'wrong-address', problem: 'its response says that it has failed' } : undefined
  } catch (error) {
    signal.throwIfAborted()
    if (late.aborted) return { kind: 'wait', problem: `no response within ${timeoutMs / 1_000} s` }
    return { kind: 'wait', problem: `no connection (${systemCode(Object(error).cause) ?? 'unknown reason'})` }
  }
}

async function refusalIn(reply: Response): Promise<Refusal> {
  const { status, headers } = reply
  const problem = `it answers with status ${status}`
  const text = await reply.text()
  const body = jsonIn(text)
  const fields = isRecord(body) ? { ...body, ...Object(body['parameters']) } : {}
  if (status === 408 || status === 429 || status >= 500) {
    // Slack names the seconds in a header, Discord in its body, and Telegram in the `parameters` of that.
    const waitMs = retryAfterMs(fields['retry_after'] ?? headers.get('retry-after'))
    return { kind: 'wait', problem, waitMs: waitMs ? Math.min(waitMs, longestWaitMs) : undefined }
  }
  const chat = fields['migrate_to_chat_id']
  if (typeof chat === 'number')
    return { kind: 'wrong-address', problem: `its group has moved: set \`chat\` to ${chat}`, movedTo: String(chat) }
  if (messageStatuses.includes(status) && !addressFaults.test(text)) return { kind: 'wrong-message', problem }
  return { kind: 'wrong-address', problem: `${problem}, so check its address, key or chat` }
}

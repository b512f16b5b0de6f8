import { valuesAt } from '@windlass/facts/answer-values'
import { jsonBody } from '@windlass/facts/replica-call'
import type { CallReply } from '@windlass/interfaces/caller'
import type { RequestCheck } from '@windlass/stack/request-check'
import type { RouteAnswer } from '@windlass/target/ingress-route'
import { type DirectRequest, requestedUrl } from './test-request.ts'

/** The result of one test request. It never holds a header or a body. */
export interface Judgement {
  readonly state:
    | 'answers'
    /** The ingress itself gives clients an error. */
    | 'fails'
    | 'check-fails'
    /** The application answers with a server error or a defect although the route used to work, or with 3xx or 4xx instead of 2xx. */
    | 'regressed'
    | 'certificate-ordered'
    | 'certificate-missing'
    /** No controller has said that it serves the route. */
    | 'untaken'
    /** The request timed out, but the application may keep it open on purpose. */
    | 'silent'
    /** The request timed out, although the route used to respond, or its replicas respond directly. */
    | 'hangs'
    /** The route cannot be judged from here. */
    | 'unseen'
    /** The request was not sent. */
    | 'skipped'
    /** The ingress or all replicas behind it are stopped or down, or a check stands in for the request. Those have their own findings. */
    | 'unserved'
  /** A sentence without its full stop. */
  readonly facts: string
  readonly status?: number | undefined
  /** Says why a replica was queried instead of the ingress. */
  readonly detour?: string | undefined
  /**
   * The result at the ingress, if a replica was queried because the ingress was unreachable, or denied or diverted the
   * request.
   */
  readonly atIngress?: Judgement | undefined
  /** Whether the failure at the ingress decides the result, even if `replicaStatus` is good. */
  readonly isBlocked?: true
  readonly replicaStatus?: number | undefined
  /** Whether a redirect to another path or host was followed. */
  readonly isRedirected?: boolean
  /** Whether the state is `unserved` only because something is not ready, as opposed to stopped or scaled to zero. */
  readonly mayRecover?: boolean
  /** The ingress or the backend that leaves the request `unserved`, although it should run. */
  readonly deadService?: string | undefined
  /** Whether the state is `unseen` because a read of the target has failed. */
  readonly isUnread?: true
  readonly defect?: RouteAnswer['defect']
  /** Whether a request hangs only on its way through the ingress. */
  readonly isHeldByIngress?: true
  readonly isRateLimited?: true
  /** Whether the request was sent, and its time ran out. The program may only be busy. */
  readonly isTimeout?: boolean
  /** Whether clients have lost a way to connect: a check's route was removed, or HTTPS is no longer served. */
  readonly hasLostRoute?: true
  /** The status of the same request over HTTPS, if that works although its route has no TLS. */
  readonly secureStatus?: number
  /** If a good response is HTML, this lists the scripts of its own origin, until `withScripts` has requested them. */
  readonly scriptUrls?: readonly string[] | undefined
  /** Whether the response is a page whose own scripts have all loaded. That includes a page without any. */
  readonly hasLoadedScripts?: true | undefined
  /** Says which script the page lacks. That alone is no failure, because the old version may have lacked it too. */
  readonly missingScript?: string | undefined
}

/** Judges a response of the application, without regard to its earlier ones. */
export function judgeResponse(test: DirectRequest, response: RouteAnswer): Judgement {
  const { name, check, isJsonRpc } = test
  const { status, body } = response
  const isOtherProtocol = isJsonRpc && status < 300 && !body.includes('"jsonrpc"')
  const defect = isOtherProtocol ? 'a body that is not JSON-RPC' : response.defect
  const mismatch = check && mismatchOf(check.request, response)
  if (status === 429 && check?.request.expect?.status !== 429)
    return { state: 'unseen', isRateLimited: true, facts: `${name} answers 429, which does not show that it works` }
  if (defect && mismatch === undefined)
    return { state: check ? 'regressed' : 'answers', status, defect, facts: `${name} answers ${status} with ${defect}` }
  // A detector may get its keys or its allowed hosts in ways that the description does not show.
  const isRefused = check?.isBuiltIn && status >= 300 && status < 500
  if (mismatch !== undefined && !isRefused)
    return { state: 'check-fails', status, facts: `${name} fails its check: ${mismatch}` }
  const page = status === 200 && isHtml(body) ? requestedUrl(test) : undefined
  return {
    state: 'answers',
    status,
    facts: `${name} answers ${status}`,
    scriptUrls: page ? scriptUrlsIn(body, page) : undefined,
  }
}

function mismatchOf({ rpc, expect = {} }: RequestCheck, response: CallReply): string | undefined {
  const { status, text, field = rpc && expect.status === undefined ? 'result' : undefined, equals } = expect
  if (status === undefined && response.location !== undefined && response.status >= 300)
    return `it answers ${response.status} instead of 2xx (if that redirect is intended, check the path that it leads to, or set \`expect.status\`)`
  if (status === undefined ? response.status >= 300 : response.status !== status)
    return `it answers ${response.status} instead of ${status ?? '2xx'}`
  if (text !== undefined && !response.body.includes(text)) return `the response lacks the text ${JSON.stringify(text)}`
  if (field === undefined) return undefined
  const path = typeof field === 'string' ? field : field.path
  const values = valuesAt(jsonBody(response), field).filter((value) => value !== undefined)
  if (values.length === 0) return `the response has no JSON field ${path}`
  if (equals === undefined || values.some((value) => isEqual(value, equals))) return undefined
  return `the field ${path} is not ${JSON.stringify(equals)}`
}

/** Compares a value with the expected one. YAML parses an unquoted `0x539` as a number, whereas JSON-RPC returns a string. */
function isEqual(value: unknown, expected: string | number | boolean): boolean {
  if (typeof value === 'object') return false
  return String(value) === String(expected) || (/^0x[0-9a-f]+$/i.test(String(value)) && Number(value) === expected)
}

/** Matches what a browser does not run, and each script with its attributes. An element that is never closed ends with the text. */
const scriptPattern =
  /<!--.*?(?:-->|$)|<(noscript|template|textarea)\b.*?(?:<\/\1|$)|<script\b([^>]*).*?(?:<\/script|$)/gis
const runnableType = /^(|module|(text|application)\/javascript)$/i

/** Whether a body is HTML. The reply of a replica has no content type, and no script begins with a tag. */
export function isHtml(body: string): boolean {
  return /^\s*<[!a-z]/i.test(body)
}

/** Lists the URLs of the scripts that a page loads from its own origin. */
export function scriptUrlsIn(html: string, page: URL): readonly string[] {
  const base = URL.parse(attributeIn(/<base\b([^>]*)/i.exec(html)?.[1], 'href') ?? '', page.href) ?? page
  const urls = [...html.matchAll(scriptPattern)].flatMap(([, , attributes]) => {
    const source = attributeIn(attributes, 'src')
    const url = source && runnableType.test(attributeIn(attributes, 'type') ?? '') && URL.parse(source, base.href)
    return url && url.origin === page.origin ? url.href : []
  })
  return [...new Set(urls)]
}

function attributeIn(attributes: string | undefined, name: string): string | undefined {
  const match = new RegExp(`\\s${name}\\s*=\\s*(?:"([^"]*)"|'([^']*)'|(\\S+))`, 'i').exec(attributes ?? '')
  return (match?.[1] ?? match?.[2] ?? match?.[3])?.trim().replaceAll('&amp;', '&')
}

import type { IncomingMessage } from 'node:http'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { z } from 'zod'
import { isTimeout } from './retry.ts'

const statusSchema = z.looseObject({
  kind: z.literal('Status'),
  message: z.string().default(''),
  reason: z.string().default(''),
  details: z
    .looseObject({
      causes: z
        .array(
          z.looseObject({
            reason: z.string().default(''),
            message: z.string().default(''),
            field: z.string().default(''),
          }),
        )
        .default([]),
      kind: z.string().optional(),
      retryAfterSeconds: z.number().optional(),
    })
    .prefault({}),
})

/** The API server's `Status` of a refused request. */
export type ApiStatus = z.infer<typeof statusSchema>

/** The `Status` in the body of a reply; if it has none, one with the body as its message. */
export function apiStatus(body: unknown): ApiStatus {
  const parsed = statusSchema.safeParse(body)
  if (parsed.success) return parsed.data
  const text = typeof body === 'string' ? textOf(body) : JSON.stringify(body)
  const message = text.slice(0, 500)
  return { kind: 'Status', message, reason: '', details: { causes: [] } }
}

/** The text itself; of a web page, such as that of a proxy, its title. */
function textOf(body: string): string {
  if (!/^\s*<(!doctype|html|\?xml)/i.test(body)) return body.trim()
  return /<title[^>]*>([^<]*)/i.exec(body)?.[1]?.trim() ?? ''
}

/** The error of a reply that no API server sends: the address is wrong, or something in between has answered. */
export function notApiServer(server: string, reply: IncomingMessage, body: unknown): CodedError {
  const { location, 'content-type': type = 'no content' } = reply.headers
  const { message } = apiStatus(body)
  const answer =
    location === undefined ? `${type}${message === '' ? '' : ` (${message})`}` : `a redirect to ${location}`
  return new CodedError(
    'CLUSTER_UNREACHABLE',
    `${server} is not the address of a Kubernetes API server: it answers with ${answer}.`,
    {
      hint: 'Correct the server in the kubeconfig. If a proxy asks for a login, log in there first.',
      details: { server },
    },
  )
}

/** Converts a refusal into an error; `what` names the request: `PATCH /api/v1/…`. */
export function refusal(options: {
  readonly status: number
  readonly body: unknown
  readonly what: string
  /** Name of a user without an entry in the kubeconfig, which is why the request had no credentials. */
  readonly missingUser?: string | undefined
}): CodedError {
  const { status, body, what, missingUser } = options
  const answer = apiStatus(body)
  const { code, hint } = judge(status, answer)
  const rejected = `The API server rejected ${what} with status ${status}`
  // Text without a `Status` comes from something in between, and says little on its own.
  const text = typeof body === 'string' && answer.message !== '' ? `${rejected}: ${answer.message}` : answer.message
  return new CodedError(code, text === '' ? `${rejected}.` : text, {
    hint:
      missingUser !== undefined && (status === 401 || status === 403)
        ? `The kubeconfig has no user ${missingUser}, so the request was sent without credentials. Correct the user of the context.`
        : hint,
    details: { request: what, status, reason: answer.reason, causes: answer.details.causes },
  })
}

function judge(status: number, { message, details }: ApiStatus): { readonly code: string; readonly hint: string } {
  // The API server reports a patch that violates the schema of its kind as an internal error.
  if (message.startsWith('failed to create typed patch object')) return refusals.invalid
  if (message.includes('failed calling webhook')) return refusals.webhook
  if (message.includes('conversion webhook for')) return refusals.conversion
  if (/^admission webhook|denied (the )?request|violates PodSecurity/.test(message)) return refusals.admission
  switch (status) {
    case 401:
      return refusals.unauthenticated
    case 403:
      if (details.causes.some(({ reason }) => reason === 'NamespaceTerminating')) return refusals.terminating
      if (message.includes('exceeded quota')) return refusals.quota
      return / cannot \S+ /.test(message) ? refusals.forbidden : refusals.admission
    case 404:
      return refusals.missing
    case 409:
      return refusals.conflict
    case 429:
      return refusals.busy
    case 400:
    case 422:
      return refusals.invalid
    default:
      return refusals.unavailable
  }
}

const refusals = {
  admission: {
    code: 'CLUSTER_ADMISSION_REFUSED',
    hint: 'A policy of the cluster forbids it. Change what the message names, or ask the owner of the policy.',
  },
  webhook: {
    code: 'CLUSTER_WEBHOOK_AWAY',
    hint: 'Check the admission webhook in the message and its pods, then run the command again.',
  },
  conversion: {
    code: 'CLUSTER_WEBHOOK_AWAY',
    hint: 'Check the conversion webhook in the CustomResourceDefinition of this kind and its pods, then run the command again.',
  },
  unauthenticated: {
    code: 'CLUSTER_UNAUTHENTICATED',
    hint: 'Log in to the cluster again, then check with `kubectl auth whoami`.',
  },
  terminating: {
    code: 'CLUSTER_NAMESPACE_TERMINATING',
    hint: 'Wait until the namespace has been deleted; its status shows what blocks the deletion. Then run the command again.',
  },
  quota: {
    code: 'CLUSTER_QUOTA_EXCEEDED',
    hint: 'Request less, delete unused objects, or raise the quota of the namespace: for that of the release, set `quota.headroomPercent`.',
  },
  forbidden: {
    code: 'CLUSTER_FORBIDDEN',
    hint: 'Grant the permission in the message, or use a context that has it.',
  },
  missing: {
    code: 'CLUSTER_NOT_FOUND',
    hint: 'Install the CustomResourceDefinition or create the namespace in the message.',
  },
  conflict: {
    code: 'CLUSTER_CONFLICT',
    hint: 'The object in the message was changed meanwhile, or belongs to another owner: check it, then run the command again.',
  },
  invalid: {
    code: 'CLUSTER_INVALID',
    hint: 'Correct the fields in the message; `windlass render` shows the object.',
  },
  busy: {
    code: 'CLUSTER_UNAVAILABLE',
    hint: 'The API server limits the number of requests. Run the command again later: it continues where this one stopped.',
  },
  unavailable: {
    code: 'CLUSTER_UNAVAILABLE',
    hint: 'Check the API server and its admission webhooks, then run the command again: it continues where this one stopped.',
  },
} as const

/** The client certificate or its key cannot be read, or the server refuses it. */
const unusableCodes = /^ERR_OSSL|^ERR_SSL_.*ALERT.*(CERT|_CA$)/
const untrustedCodes = /CERT|SIGNATURE|^ERR_TLS/

/** Whether the certificate of the server was not accepted, before anything was sent. */
export function isUntrusted(cause: unknown): boolean {
  const code = systemCode(cause) ?? ''
  return !unusableCodes.test(code) && untrustedCodes.test(code)
}

/** Converts the failure of a request that got no reply into an error. */
export function unreachable(options: {
  readonly server: string
  readonly proxy: URL | undefined
  /** Time limit for one request. */
  readonly attemptMs: number
  readonly cause: unknown
}): CodedError {
  const { server, proxy, attemptMs, cause } = options
  const code = systemCode(cause) ?? ''
  const message = cause instanceof Error ? cause.message : String(cause)
  if (unusableCodes.test(code))
    return new CodedError('CLUSTER_CREDENTIALS', `The client certificate for ${server} cannot be used: ${message}.`, {
      hint: 'Correct the client certificate and its key in the kubeconfig, or log in to the cluster again.',
      cause,
      details: { server },
    })
  if (isUntrusted(cause))
    return new CodedError(
      'CLUSTER_UNTRUSTED',
      `The certificate of the API server at ${server} is not trusted: ${message}.`,
      {
        hint: 'Correct the server, the certificate authority or `tls-server-name` in the kubeconfig, then run the command again: it continues where it stopped.',
        cause,
        details: { server },
      },
    )
  const way = proxy === undefined ? '' : ` through the proxy ${proxy.protocol}//${proxy.host}`
  if (isTimeout(cause))
    return new CodedError(
      'CLUSTER_UNREACHABLE',
      `The API server at ${server} did not answer${way} within ${attemptMs / 1_000} s.`,
      {
        hint: 'If it answers other requests, an admission webhook may hang: look at `kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations`. `timeouts.requestSeconds` of the environment is the time limit.',
        cause,
        details: { server },
      },
    )
  const why = message.includes('wrong version number')
    ? 'it does not use TLS, although its address says so'
    : code || message
  return new CodedError('CLUSTER_UNREACHABLE', `The API server at ${server} does not answer${way}: ${why}.`, {
    hint:
      proxy === undefined
        ? 'Check that the cluster is running and that this machine can reach that address, then run the command again.'
        : 'Check the proxy (`proxy-url` of the kubeconfig, or HTTPS_PROXY and NO_PROXY), then run the command again.',
    cause,
    details: { server },
  })
}

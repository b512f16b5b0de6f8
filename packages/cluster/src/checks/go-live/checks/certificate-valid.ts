import { X509Certificate } from 'node:crypto'
import { describeError } from '@windlass/errors/describe-error'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { ISecret } from 'kubernetes-models/v1'
import type { Live, LiveObject } from '../../../api/live/live-object.ts'
import { confirms, fails, type Outcome, passes } from '../../check-result.ts'
import { readCertificate } from '../../read-certificate.ts'
import type { CheckOf, GoLiveLook } from '../go-live-check.ts'

const dayMs = 86_400_000

/**
 * Checks the certificate that a client on this host receives. If the server cannot be reached, checks the one in the
 * Secret of its Ingress or Gateway.
 */
export async function checkCertificate(look: GoLiveLook, check: CheckOf<'certificate-valid'>): Promise<Outcome> {
  const { host, minDays } = check
  const limit = { minDays, nowMs: look.nowMs }
  const seen = await shakeHands(host, look.facts.signal)
  if (seen.state === 'refused') return fails(`clients do not trust it: ${seen.why}`)
  if (seen.state === 'trusted') return judgeDays('clients trust it', seen.validTo, limit)
  const certificate = await storedCertificate(look, host)
  if (typeof certificate === 'string') return fails(certificate, 'Check its issuer: `kubectl describe certificate`.')
  if (certificate.checkHost(host) === undefined)
    return fails(`it is valid for ${certificate.subjectAltName ?? 'no host'}`)
  const stored = judgeDays('the certificate in its Secret is valid for the host', certificate.validTo, limit)
  if (stored.state !== 'pass') return stored
  return confirms(
    `${stored.detail}; this machine could not reach ${host} (${seen.why})`,
    `From the clients' network: openssl s_client -connect ${host}:443 -servername ${host} -verify_return_error`,
  )
}

function judgeDays(summary: string, until: string, { minDays, nowMs }: { minDays: number; nowMs: number }): Outcome {
  const days = Math.floor((Date.parse(until) - nowMs) / dayMs)
  if (days < 0) return fails(`it expired on ${until}`)
  const detail = `${summary}, for another ${days} days`
  return days >= minDays ? passes(detail) : fails(detail, 'Find out why it is not renewed.')
}

type Handshake =
  | { readonly state: 'trusted'; readonly validTo: string }
  | { readonly state: 'refused' | 'unreached'; readonly why: string }

async function shakeHands(host: string, signal: AbortSignal): Promise<Handshake> {
  try {
    const { toMs, fault } = await readCertificate({ host, port: 443, servername: host }, signal)
    return fault === undefined
      ? { state: 'trusted', validTo: new Date(toMs).toISOString() }
      : { state: 'refused', why: fault }
  } catch (error) {
    signal.throwIfAborted()
    return { state: 'unreached', why: describeError(error).message }
  }
}

interface Gateway extends LiveObject {
  readonly spec: { readonly listeners: { hostname?: string; tls?: { certificateRefs?: { name: string }[] } }[] }
}

/** The certificate with which an Ingress or a Gateway serves a host, or the reason why there is none. */
async function storedCertificate({ facts }: GoLiveLook, host: string): Promise<X509Certificate | string> {
  const { namespace } = facts.scope
  const [ingresses, gateways] = await Promise.all([
    facts.inNamespace<Live<IIngress>>('ingresses', 'apis/networking.k8s.io/v1'),
    facts.ifAllowed<Gateway>(`/apis/gateway.networking.k8s.io/v1/namespaces/${namespace}/gateways`),
  ])
  const entries = ingresses.flatMap(({ spec }) => spec?.tls ?? [])
  const listeners = (gateways ?? []).flatMap(({ spec }) => spec.listeners)
  const name =
    entries.find(({ hosts }) => hosts?.some((pattern) => covers(pattern, host)))?.secretName ??
    listeners.find(({ hostname = host, tls }) => tls !== undefined && covers(hostname, host))?.tls?.certificateRefs?.[0]
      ?.name
  if (name === undefined) return `no Ingress or Gateway serves ${host} with a certificate`
  const secret = await facts.get<Live<ISecret>>(`/api/v1/namespaces/${namespace}/secrets/${name}`)
  const written = secret?.data?.['tls.crt']
  if (written === undefined) return `the Secret ${name} contains no certificate`
  try {
    return new X509Certificate(Buffer.from(written, 'base64'))
  } catch {
    return `the Secret ${name} contains an invalid certificate`
  }
}

/** `*.example.com` covers exactly one more label. */
function covers(pattern: string, host: string): boolean {
  return pattern === host || (pattern.startsWith('*.') && host.replace(/^[^.]+/, '*') === pattern)
}

import type { Unverified } from '@windlass/facts/gate-state'
import type { ClientResponse } from '@windlass/target/ingress-route'
import type { TargetAccess } from '../../store/target-context.ts'
import { type Failures, hasRisen } from '../../traffic/compare-versions.ts'

/** Fewer errors do not fail a release, and fewer responses do not end that failure. */
const leastResponses = 20
/** A backend has recovered if this many of its latest responses are as good as usual. */
const recentResponses = 50

/** Reads the responses to real clients, without a 503: that may be a maintenance page, or the limit of an overloaded application. */
export async function responsesSince(
  { target, signal }: TargetAccess,
  fromMs: number,
): Promise<readonly ClientResponse[]> {
  const responses = (await target.routes?.clientResponses?.(signal)) ?? []
  return responses.filter(({ atMs, status }) => atMs >= fromMs && status !== 503)
}

export function countsOf(responses: readonly ClientResponse[]): Failures {
  return { requests: responses.length, failed: responses.filter(({ status }) => status >= 500).length }
}

export function failsMostClients({ requests, failed }: Failures): boolean {
  return failed >= leastResponses && 2 * failed >= requests
}

/** Whether the errors that have failed a release are back at their usual rate. */
export async function haveClientsRecovered({ subject, failure, sinceMs = 0 }: Unverified, context: TargetAccess) {
  if (failure === undefined) return false
  const responses = (await responsesSince(context, sinceMs)).filter(({ backend }) => backend === subject)
  const recent = countsOf(responses.slice(-recentResponses))
  return recent.requests >= leastResponses && !failsMostClients(recent) && !hasRisen(recent, failure.usual)
}

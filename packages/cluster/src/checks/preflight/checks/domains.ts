import { Resolver } from 'node:dns/promises'
import { addAbortListener } from 'node:events'
import { systemCode } from '@windlass/errors/describe-error'
import type { Rendered } from '@windlass/target/resource'
import { type CheckResult, type Problem, warns } from '../../check-result.ts'
import { checkOf } from '../preflight-check.ts'
import { bodiesOf } from '../rendered-pods.ts'

/** Checks that every external host name of the release is a real domain and has an address. */
export async function checkDomains(
  { resources }: Pick<Rendered, 'resources'>,
  find: (host: string) => Promise<FoundHost>,
): Promise<CheckResult> {
  const ingresses = bodiesOf<IngressOrGateway>({ resources }, 'Ingress', 'Gateway')
  const named = ingresses.flatMap(({ spec: { rules = [], listeners = [] } = {} }) => [
    ...rules.map(({ host }) => host),
    ...listeners.map(({ hostname }) => hostname),
  ])
  const hosts = [...new Set(named.filter((host) => host !== undefined))]
  const remedy = 'Set `host` of the ingress to your own domain.'
  const findings = await Promise.all(
    hosts.map(async (host) =>
      isExample(host)
        ? [warns(`${host} is an example, not your own domain.`, remedy)]
        : findingOf(host, await find(host)),
    ),
  )
  const passed = hosts.length === 0 ? 'The release has no ingress.' : `${hosts.join(', ')}: found in DNS.`
  return checkOf('domains', findings.flat(), passed)
}

interface IngressOrGateway {
  readonly spec?: {
    readonly rules?: readonly { readonly host?: string }[]
    readonly listeners?: readonly { readonly hostname?: string }[]
  }
}

/** Names that are reserved for documentation and tests, and have no address (RFC 2606, RFC 6761). */
function isExample(host: string): boolean {
  return /(^|\.)(example(\.(com|net|org))?|invalid|localhost|test)$/.test(host)
}

function findingOf(host: string, found: FoundHost): readonly Problem[] {
  if (found.state === 'found') return []
  if (found.state === 'missing') {
    const remedy = 'Point its DNS record at the ingress controller. If that happens after the deploy, ignore this.'
    return [warns(`${host} has no DNS record.`, remedy)]
  }
  const remedy = 'If clients can resolve the name and only this machine cannot, ignore this.'
  return [warns(`Cannot look up ${host}: ${found.reason}.`, remedy)]
}

/** Whether a host name has an address; `unknown` if no name server could tell. */
export type FoundHost =
  | { readonly state: 'found' }
  | { readonly state: 'missing' }
  | { readonly state: 'unknown'; readonly reason: string }

const waiting = { timeout: 2_000, tries: 2 }
const missingCodes: ReadonlySet<string> = new Set(['ENOTFOUND', 'ENODATA'])

/** Looks up the address of a host with these name servers, or with those of the system if omitted. */
export async function findHost(host: string, signal: AbortSignal, servers?: readonly string[]): Promise<FoundHost> {
  const resolver = new Resolver(waiting)
  if (servers !== undefined) resolver.setServers(servers)
  using _ = addAbortListener(signal, () => resolver.cancel())
  const answers = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
  signal.throwIfAborted()
  if (answers.some(({ status }) => status === 'fulfilled')) return { state: 'found' }
  const codes = answers.map((answer) => systemCode(answer.status === 'rejected' ? answer.reason : undefined) ?? '')
  const reason = codes.find((code) => !missingCodes.has(code))
  return reason === undefined ? { state: 'missing' } : { state: 'unknown', reason }
}

import { readConfirmations, recordConfirmations } from '@windlass/cluster/confirmations'
import { systemClock } from '@windlass/facts/clock'
import { authorizationOf } from '@windlass/facts/described-request'
import { roughDurationText } from '@windlass/interfaces/duration-text'
import { apiAnswers } from '@windlass/render/detector-access'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import type { ComponentOf } from '@windlass/stack/component'
import { speaksEthereum } from '@windlass/stack/custom-chain'
import type { Stack } from '@windlass/stack/stack'
import { yamlText } from '@windlass/stack/yaml-text'
import type { Result } from 'autocannon'
import { parseDocument } from 'yaml'
import { z } from 'zod'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { stackFiles } from '../load/text-file.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import { currentUser } from '../operate/procedure.ts'
import { openTarget, sayTarget } from '../target/open-target.ts'
import { loginSource, secretReader } from '../target/read-secret.ts'

interface LoadTestFlags {
  readonly file: string
  readonly env?: string
  /** Requests per second. */
  readonly rate: number
  /** The duration in milliseconds. */
  readonly for: number
  /** Address of the ingress, if its host name does not lead there yet. */
  readonly address?: string
  /** File with requests as JSON. */
  readonly requests?: string
  /** `env:VARIABLE` or `file:PATH` with the login of a client. */
  readonly auth?: string
}

const requestsSchema = z
  .array(
    z.strictObject({
      method: z.enum(['GET', 'POST', 'PUT', 'DELETE']).default('GET'),
      path: z.string().startsWith('/'),
      headers: z.record(z.string(), z.string()).default({}),
      body: z.string().optional(),
    }),
  )
  .min(1)
type Request = z.infer<typeof requestsSchema>[number]

const refusedCall = /^\{("jsonrpc":"2.0",|"id":\w+,)+"error":/
const loginHint = 'Status 401 asks for a valid login: pass --auth env:VARIABLE, with USER:PASSWORD or a token there.'
const partSeconds = 10
/** Once the wanted rate was borne, each part has this many times the rate of the one before. */
const growth = 1.4
const mostParts = 15

/** Sends requests to the ingress at a steady rate, then more and more until it fails or slows down. */
export async function loadTest(options: LoadTestFlags, context: CommandContext): Promise<CommandResult> {
  const { rate, address } = options
  const signal = context.interruption.drain
  const { stack } = await loadWanted(options, context)
  const { name, ingress } = testedIngress(stack)
  const { host, tls, rateLimitPerSecond, connectionsPerClient } = ingress
  const sent = options.requests === undefined ? usualRequests(stack, ingress) : await requestsIn(options.requests)
  const login = await loginHeaders(options, context)
  await using target = await openTarget(stack, context)
  sayTarget(target, context, 'load-test', options.file)
  const { default: autocannon } = await import('autocannon')
  const measure = (perSecond: number) => {
    signal.throwIfAborted()
    return autocannon({
      url: `${tls === undefined ? 'http' : 'https'}://${address ?? host}`,
      servername: host,
      requests: sent.map((request) => ({ ...request, headers: { ...login, ...request.headers, host } })),
      // A node answers a call that it refuses with status 200.
      verifyBody: (body) => !refusedCall.test(String(body)),
      connections: Math.min(50, connectionsPerClient, perSecond),
      overallRate: perSecond,
      duration: partSeconds,
    })
  }
  const first = await measure(rate)
  const parts = [first]
  let problem = problemOf(rate, first, first)
  while (problem === undefined && parts.length * partSeconds * 1000 < options.for) {
    const part = await measure(rate)
    parts.push(part)
    problem = problemOf(rate, part, first)
  }
  const isBorne = problem === undefined
  let most = rate
  for (let part = 0; part < mostParts && problem === undefined; part++) {
    most = Math.ceil(most * growth)
    problem = problemOf(most, await measure(most), first)
  }
  const seconds = parts.length * partSeconds
  const errors = parts.reduce((sum, part) => sum + failuresOf(part), 0)
  const p99Ms = Math.max(...parts.map(({ latency }) => latency.p99))
  const time = roughDurationText(seconds * 1_000)
  const held = `${rate} requests/s for ${time}: ${errors} error${errors === 1 ? '' : 's'}, p99 ${Math.round(p99Ms)} ms`
  const limit = problem === undefined ? `${most}/s are answered as well` : `at ${most}/s ${problem}`
  const stored = { records: target.records, signal }
  const check = `load-tested/${name}/${host}/${rateLimitPerSecond}`
  const record = async (note: string) => {
    const release = expectedRelease(await readRecentReleases(stored))?.number ?? 0
    const given = { by: currentUser(), atMs: systemClock.nowMs(), release, days: 90, note, hasFailed: !isBorne }
    await recordConfirmations(stored, [check], given)
  }
  if (isBorne && rate >= rateLimitPerSecond) await record(held)
  // A failure above the rate limit does not refute an earlier pass.
  const earlier = isBorne ? undefined : (await readConfirmations(stored)).get(check)
  if (!isBorne && (rate <= rateLimitPerSecond || !earlier || earlier.hasFailed)) await record(limit)
  return {
    exitCode: isBorne ? exitCode.done : exitCode.failed,
    data: { target: target.description, rate, seconds, errors, p99Ms, most, problem },
    lines: [`${held}; ${limit}.`, ...(first.statusCodeStats?.['401'] ? [loginHint] : [])],
  }
}

async function loginHeaders({ auth }: LoadTestFlags, { environment }: CommandContext): Promise<Record<string, string>> {
  if (auth === undefined) return {}
  return { authorization: authorizationOf(await secretReader(environment, '--auth')(loginSource(auth))) }
}

function failuresOf({ errors, non2xx, mismatches }: Result): number {
  return errors + non2xx + mismatches
}

/** `312 with status 429, 2 without a response` */
function failureKinds({ errors, mismatches, statusCodeStats = {} }: Result): string {
  const statuses = Object.entries(statusCodeStats).filter(([status]) => Number(status) >= 300)
  const kinds = statuses.map(([status, { count }]) => `${count} with status ${status}`)
  return [...kinds, mismatches && `${mismatches} with a JSON-RPC error`, errors && `${errors} without a response`]
    .filter(Boolean)
    .join(', ')
}

/** Says why a test stops. A doubled latency below 20 ms is noise. */
function problemOf(perSecond: number, part: Result, first: Result): string | undefined {
  if (failuresOf(part) > 0.01 * part.requests.total) return `more than 1 % fail (${failureKinds(part)})`
  if (part.requests.total < 0.9 * perSecond * partSeconds) return 'not all requests are answered in time'
  const isSlow = part.latency.p50 > 2 * Math.max(20, first.latency.p50)
  return isSlow ? 'answers take twice as long' : undefined
}

/** The first ingress that the description lets be tested. */
function testedIngress({ components, environment }: Stack) {
  for (const [name, ingress] of Object.entries(components))
    if (ingress.kind === 'ingress' && ingress.loadTest) return { name, ingress }
  throw usageError(
    `The stack file allows no load test in ${environment}.`,
    'Set `loadTest: true` in an ingress, for example only in the overrides of a staging environment.',
  )
}

async function requestsIn(file: string): Promise<readonly Request[]> {
  const document = parseDocument(yamlText(await stackFiles.readFile(file, {})))
  const [syntaxError] = document.errors
  if (syntaxError)
    throw usageError(
      `${file} is neither JSON nor YAML: ${syntaxError.message.split('\n')[0]?.replace(/:$/, '')}.`,
      'Correct it there. A comment begins with #, not with //.',
    )
  const parsed = requestsSchema.safeParse(document.toJS())
  if (parsed.success) return parsed.data
  throw usageError(
    `${file} is no list of requests: ${z.prettifyError(parsed.error)}`,
    'Write them as [{"method": "GET", "path": "/"}], with `headers` and `body` if they need any.',
  )
}

/** Returns the first calls of an Ethereum wallet, a detector's list, and otherwise the path of every route. Other chains have no usual calls. */
export function usualRequests({ components }: Stack, { routes }: ComponentOf<'ingress'>): readonly Request[] {
  const someone = `0x${'11'.repeat(20)}`
  const calls = [
    ['eth_chainId'],
    ['eth_blockNumber'],
    ['eth_getBalance', someone, 'latest'],
    ['eth_getTransactionCount', someone, 'latest'],
    ['eth_getBlockByNumber', 'latest', false],
    ['eth_call', { to: someone, data: '0x' }, 'latest'],
  ]
  const headers = { 'content-type': 'application/json' }
  return routes.flatMap(({ path, component, port }): readonly Request[] => {
    if (/^(ws|websocket)(-|$)/.test(String(port))) return []
    const served = components[component]
    if (served?.kind === 'detector' && apiAnswers(served).path.startsWith(path))
      return [{ method: 'GET', path: apiAnswers(served).path, headers: {} }]
    if (served?.kind !== 'chain') return [{ method: 'GET', path, headers: {} }]
    if (!speaksEthereum(served.facts))
      throw usageError(
        `The calls that clients send to ${component} are unknown, because it is no chain of Ethereum.`,
        'Name a file of them with --requests: [{"method": "GET", "path": "/status"}].',
      )
    const bodies = calls.map(([method, ...params]) => JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }))
    return bodies.map((body) => ({ method: 'POST', path, headers, body }))
  })
}

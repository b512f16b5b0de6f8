import { describeError } from '@windlass/errors/describe-error'
import { isReady } from '../../../api/live/live-object.ts'
import type { ReplicaPod } from '../../../pods/component-pods.ts'
import { type CheckResult, confirms, fails, type Outcome, passes } from '../../check-result.ts'
import { type CheckOf, type GoLiveLook, resultOf } from '../go-live-check.ts'
import { type ProbeOutcome, probeFrom } from '../probe-pod.ts'
import { takesConnections } from './service-answers.ts'

export type ConnectionCheck = CheckOf<'connection-allowed'> | CheckOf<'connection-refused'>

/** Maximum number of probe pods at a time. */
const atOnce = 4

/** Tries every connection. For each caller, one pod stands in and tries all of its connections. */
export async function checkConnections(
  look: GoLiveLook,
  checks: readonly ConnectionCheck[],
): Promise<readonly CheckResult[]> {
  const { probeImage: image } = look
  if (image === undefined) return checks.map((check) => resultOf(check, untried))
  const callers = [...Map.groupBy(checks, ({ from }) => from)]
  const results: CheckResult[] = []
  for (let index = 0; index < callers.length; index += atOnce) {
    const some = callers.slice(index, index + atOnce)
    const found = await Promise.all(some.map(([from, own]) => checkCaller(look, { from, checks: own, image })))
    results.push(...found.flat())
  }
  return results
}

const untried = confirms(
  'not tested: this needs a temporary pod in place of the caller',
  'Run `windlass go-live --probe`.',
)

async function checkCaller(
  look: GoLiveLook,
  options: { readonly from: string; readonly checks: readonly ConnectionCheck[]; readonly image: string },
): Promise<readonly CheckResult[]> {
  const { from, checks, image } = options
  const { facts, pods } = look
  const like = pods.find(({ component }) => component === from)
  if (like === undefined) return checks.map((check) => resultOf(check, fails(`${from} has no pod to imitate`)))
  const serving = pods.filter(({ pod }) => isReady(pod))
  const places = checks.map((check) => ({ check, target: serving.find(({ component }) => component === check.to) }))
  const tried = places.flatMap(({ check, target }) => (target === undefined ? [] : [{ check, target }]))
  const absent = places.filter(({ target }) => target === undefined)
  const missing = absent.map(({ check }) => resultOf(check, fails(`${check.to} has no ready pod`)))
  try {
    const targets = tried.map(({ check, target }) => ({ host: target.pod.status?.podIP ?? '', port: check.port }))
    const outcomes = await probeFrom({ scope: facts.scope, like, image, targets, signal: facts.signal })
    const judged = tried.map(async ({ check, target }, index) =>
      resultOf(check, await judge(look, { check, target, outcome: outcomes[index] ?? 'nothing' })),
    )
    return [...missing, ...(await Promise.all(judged))]
  } catch (error) {
    facts.signal.throwIfAborted()
    const { message, hint = 'Run the command again.' } = describeError(error)
    return [...missing, ...tried.map(({ check }) => resultOf(check, confirms(`not tested: ${message}`, hint)))]
  }
}

/** A failed connection shows that a policy refuses it only if the target port is open. */
async function judge(
  look: GoLiveLook,
  options: { readonly check: ConnectionCheck; readonly target: ReplicaPod; readonly outcome: ProbeOutcome },
): Promise<Outcome> {
  const { check, target, outcome } = options
  const { name } = target.pod.metadata
  const tried = `a pod with the labels of ${check.from}, to port ${check.port} of ${name}`
  if (check.kind === 'connection-allowed') {
    if (outcome === 'connected') return passes(`${tried}: connected`)
    return fails(`${tried}: ${outcome}`, 'Compare the NetworkPolicies with `windlass render`, or deploy again.')
  }
  if (outcome === 'connected')
    return fails(
      `${tried}: connected, although the stack does not allow it`,
      'Check whether the network enforces NetworkPolicies.',
    )
  const listens = await takesConnections(look, { pod: name, port: check.port })
  if (listens === true) return passes(`${tried}: ${outcome}, although the port is open`)
  return confirms(
    `${tried}: ${outcome}, but the port is closed anyway (${listens})`,
    'Repeat the test while the port is open.',
  )
}

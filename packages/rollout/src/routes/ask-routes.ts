import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { isInGroup } from '@windlass/target/resource-id'
import { serves } from '../plan/replica-state.ts'
import { outsideStops } from '../plan/resource/outside-stops.ts'
import { withLostTls } from './lost-tls.ts'
import { rejectMisrouted } from './misrouted.ts'
import { withScripts } from './page-scripts.ts'
import type { RouteContext } from './route-context.ts'
import { isFailure, type RouteHistory, withHistory, works } from './route-history.ts'
import { type AskedRoute, sendRequest } from './send-request.ts'
import type { TestRequest } from './test-request.ts'

/** The context in which a test request's result is evaluated. */
export interface RouteFacts {
  readonly observation: Observation
  readonly history: RouteHistory
}

const mostAttempts = 3
const retryMs = 200
/** A slow failure is not repeated, because a command has little time. */
const retryWithinMs = 2_000

/** Sends a test request, and retries on errors so that a single one does not decide the result. */
export function askWithRetries(context: RouteContext, test: TestRequest, facts: RouteFacts): Promise<AskedRoute> {
  return retryOnErrors(context, () => askOnce(context, test, facts))
}

export async function retryOnErrors(
  { clock, signal }: RouteContext,
  send: () => Promise<AskedRoute>,
): Promise<AskedRoute> {
  const startedMs = clock.nowMs()
  for (let attempt = 1; ; attempt++) {
    const asked = await send()
    const isError = isFailure(asked) || (asked.state === 'answers' && !works(asked))
    if (!isError || attempt === mostAttempts || clock.nowMs() - startedMs > retryWithinMs) return asked
    await clock.sleep({ ms: retryMs, signal })
  }
}

/** Sends a test request, unless its ingress or its backend is known to be down. */
export async function askOnce(
  context: RouteContext,
  test: TestRequest,
  { observation, history }: RouteFacts,
): Promise<AskedRoute> {
  const { request, ...subject } = test
  const { resources } = observation
  const ingress = resources.find(({ id }) => id === test.route?.resource)
  const isIngressDown = ingress !== undefined && (ingress.readiness.state !== 'ready' || ingress.stopped)
  const isServing = (name: string) => resources.some((one) => one.component === name && one.replicas.some(serves))
  // Manifests may have only a Service, for the pods of another component.
  const hasPods = (name: string) =>
    resources.some((one) => one.component === name && (one.replicas.length > 0 || isInGroup(one.id, 'apps')))
  const backends = test.route?.isAdopted || test.check?.services ? test.backends.filter(hasPods) : test.backends
  if (isIngressDown || !backends.every(isServing)) {
    const hasReplicas = (name: string) => resources.some((one) => one.component === name && one.replicas.length > 0)
    const mayRecover = !ingress?.stopped && backends.every(hasReplicas)
    const deadService = [test.component, ...backends].find((name) => isDead(name, observation))
    return { ...subject, state: 'unserved', mayRecover, deadService, facts: `nothing serves ${test.name}` }
  }
  const sent = await rejectMisrouted(context, await sendRequest(context, test, observation))
  if ('whySkipped' in request) return withHistory(sent, history)
  const sendScript = (script: TestRequest) =>
    servesSeveralVersions(backends, observation) ? undefined : sendRequest(context, script, observation)
  const asked = withHistory(await withScripts({ ...test, request }, sent, sendScript), history)
  return withLostTls(context, asked, { request, history })
}

/** Whether two requests to these components may reach different versions. */
function servesSeveralVersions(components: readonly string[], { resources }: Observation): boolean {
  return resources
    .filter(({ component }) => components.includes(component))
    .some(({ replicas }) => new Set(replicas.filter(serves).map(({ digest }) => digest)).size > 1)
}

/** Whether no replica of a component serves, although a user has neither stopped it nor scaled it to zero. */
export function isDead(component: string, { resources }: Observation): boolean {
  const own = resources.filter((one) => one.component === component)
  const replicas = own
    .flatMap((one) => one.replicas)
    .filter((replica) => !hasCondition(replica, 'completed', 'terminating'))
  const shouldRun = replicas.length > 0 || outsideStops(own).length > 0 || own.some((one) => one.desiredReplicas)
  return shouldRun && !replicas.some(serves)
}

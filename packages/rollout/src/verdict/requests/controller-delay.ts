import type { RunnablePlan } from '../../plan/action-operation.ts'
import { secureIdOf } from '../../routes/route-history.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { routeDelayMs } from '../../run/network-waits.ts'
import type { ChangeReach } from '../change-reach.ts'
import type { RoutesBefore } from './routes-before.ts'

/** The controller of a cluster may take this long to apply the change of a route, or of its certificate. */
export const controllerDelayMs = { route: routeDelayMs, certificate: 10_000 } as const

interface Change {
  readonly plan: RunnablePlan
  readonly reach: ChangeReach
  readonly before: RoutesBefore
}

/** Returns how long the ingress controller may keep serving the route's previous configuration. */
export function staleRouteMs(asked: AskedRoute, change: Change): number {
  if (change.reach.isDeletion) return 0
  if (mayTlsChange(asked, change)) return controllerDelayMs.certificate
  const { route } = asked
  const isApplied = change.plan.operations.some(
    ({ kind, resource }) => kind === 'apply' && resource === route?.resource,
  )
  return route?.broaderRoute && isApplied ? controllerDelayMs.route : 0
}

/** Whether the plan may have given a route its certificate, or taken that away, without the controller having noticed yet. */
function mayTlsChange(asked: AskedRoute, { reach, before }: Change): boolean {
  const { id, route, component, state, hasLostRoute = false } = asked
  if (route?.isLocal !== false || !reach.changes(component)) return false
  if (!route.isSecure) return hasLostRoute || before.results.has(secureIdOf(asked))
  const lacksSecret = state === 'certificate-missing' && route.certificateSecret !== undefined
  return lacksSecret && before.results.get(id)?.state !== 'answers'
}

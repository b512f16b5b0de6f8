import { hasKindName } from '@windlass/target/resource-id'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { hasEffect } from '../plan/operation-effect.ts'
import { removalPhase } from '../plan/release/plan-removal.ts'
import { isRouting, narrowingPhase, routingPhase } from '../plan/transition/open-first.ts'
import type { TargetContext } from '../store/target-context.ts'

type WaitContext = TargetContext & { readonly plan: RunnablePlan }

const pollMs = 500
/** Traefik and ingress-nginx collect changes for two to three seconds, and no object says when they have loaded them. */
export const routeDelayMs = 5_000

/** Waits, before an operation takes a connection away, until the old pods have finished their requests. */
export async function awaitDrainedPods(
  { phase, kind, resource }: AnyOperation,
  { plan, target, clock, signal }: WaitContext,
  report: (reason: string) => void,
): Promise<void> {
  const removesConnection = phase === removalPhase && hasKindName(resource, 'NetworkPolicy', 'Service')
  if (plan.intent?.kind === 'remove' || kind === 'gate' || (phase !== narrowingPhase && !removesConnection)) return
  // Pods that begin to stop later are of the new release.
  let pods = (await target.endingPods?.drainingPods(signal)) ?? []
  while (pods.length > 0) {
    report(`${pods.join(', ')} may still use it`)
    await clock.sleep({ ms: pollMs, signal })
    const draining = await target.endingPods?.drainingPods(signal)
    pods = pods.filter((name) => draining?.includes(name))
  }
}

/** Gives the ingress controller time to follow an operation that changes routes in use. A canary has gates for that. */
export async function awaitController(operation: AnyOperation, { plan, clock, signal }: WaitContext): Promise<void> {
  const { resources } = plan.rendered
  const desired = resources.find(({ id }) => id === operation.resource)
  const changesRoutes = plan.operations.some((one) => isRouting(one.resource) && hasEffect(one, 'update'))
  const isOfCanary = 'version' in operation && operation.phase !== routingPhase
  const isRoute = desired && changesRoutes && isRouting(desired.id) && !isOfCanary
  // Windlass's own Services keep their old ports until the routes have changed.
  const isBackend =
    desired?.isGuest &&
    operation.difference.some(({ path }) => path.startsWith('spec.ports')) &&
    resources.some(({ id }) => isRouting(id))
  if (isRoute || isBackend) await clock.sleep({ ms: routeDelayMs, signal })
}

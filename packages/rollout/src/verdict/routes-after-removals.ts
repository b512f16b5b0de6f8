import type { Unverified } from '@windlass/facts/gate-state'
import { isRouteObject } from '@windlass/target/object-traits'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { Release } from '../records/release.ts'
import { askRoutes } from '../routes/ask-routes.ts'
import type { Measurement } from '../routes/measurement.ts'
import { afterSuccess, isWithdrawn } from '../routes/route-history.ts'
import { Samples } from '../routes/samples.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import { hasTestRequests } from '../routes/test-request.ts'
import type { TargetContext } from '../store/target-context.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { controllerDelayMs, unverifiedRoutes } from './route-rules.ts'

/**
 * Lists the routes that fail once a release has deleted what it drops, except those that are `known` to fail.
 * The release is recorded by then, so it is no longer rolled back.
 */
export async function routesAfterRemovals(
  run: TargetContext & { readonly release: Release },
  removals: readonly AnyOperation[],
  known: readonly Unverified[],
): Promise<{ readonly unverified: readonly Unverified[]; readonly testRequests?: Measurement | undefined }> {
  const { target, clock, signal, release } = run
  const { rendered, description } = release
  if (!removals.some((one) => mayBeNeeded(one, release)) || !hasTestRequests(rendered, description))
    return { unverified: [] }
  try {
    if (rendered.resources.some(({ id }) => isRouteObject(id)))
      await clock.sleep({ ms: controllerDelayMs.route, signal })
    const routes = await askRoutes(run, await target.observe({ isQuick: true, signal }), release)
    const isNew = ({ facts }: AskedRoute) => !known.some(({ what }) => what.startsWith(facts))
    const samples = new Samples()
    for (const asked of routes) samples.add(afterSuccess(asked), clock.nowMs())
    return { unverified: unverifiedRoutes(routes.filter(isNew).map(withRemedy)), testRequests: samples.measurement([]) }
  } catch (error) {
    return { unverified: unknownState(error) }
  }
}

/** Whether a remaining route may have needed a deleted resource: a whole component, or an object of a chart or of manifests. */
function mayBeNeeded({ component, resource }: AnyOperation, { rendered, description }: Release): boolean {
  if (!rendered.resources.some((one) => one.component === component)) return true
  const { kind } = Object(description).components?.[component] ?? {}
  // Jobs and generated ConfigMaps get new names in many releases.
  return (kind === 'chart' || kind === 'manifests') && !/\/(Job|ConfigMap)\//.test(resource)
}

function withRemedy(asked: AskedRoute): AskedRoute {
  const facts = `${asked.facts}. If it needs what this release has deleted, use \`windlass rollback\``
  return isWithdrawn(asked) ? asked : { ...asked, facts }
}

import type { Unverified } from '@windlass/facts/gate-state'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { Release } from '../records/release.ts'
import { askRoutes } from '../routes/ask-routes.ts'
import { hasTestRequests } from '../routes/test-request.ts'
import type { TargetContext } from '../store/target-context.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { unverifiedRoutes } from './route-rules.ts'

/**
 * Lists the routes that fail once a release has deleted the components that it drops, except those that are `known` to fail. The
 * release is recorded by then, so it is no longer rolled back.
 */
export async function routesAfterRemovals(
  run: TargetContext & { readonly release: Release },
  removals: readonly AnyOperation[],
  known: readonly Unverified[],
): Promise<readonly Unverified[]> {
  const { target, signal, release } = run
  const stays = ({ component }: AnyOperation) => release.rendered.resources.some((one) => one.component === component)
  if (removals.every(stays) || !hasTestRequests(release.rendered, release.description)) return []
  try {
    const routes = await askRoutes(run, await target.observe({ isQuick: true, signal }), release)
    return unverifiedRoutes(routes.filter(({ facts }) => !known.some(({ what }) => what.startsWith(facts))))
  } catch (error) {
    return unknownState(error)
  }
}

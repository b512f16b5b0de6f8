import { type IngressRoute, replacesRoute } from '@windlass/target/ingress-route'
import { works } from './route-history.ts'
import type { AskedRoute } from './send-request.ts'
import { urlOf } from './test-request.ts'

/** Says what a change has done to the routes, apart from failures. Only a release removes any. */
export function routeChangeNotes(
  before: readonly AskedRoute[],
  after: readonly AskedRoute[],
  { isRelease }: { readonly isRelease: boolean },
): readonly string[] {
  const removed = isRelease ? removedRouteNotes(before, after) : []
  return [...removed, ...unservedRouteNotes(before, after), ...changedStatusNotes(before, after)]
}

/** Returns a note that names each address that worked before a release, and has no route after it. */
function removedRouteNotes(before: readonly AskedRoute[], after: readonly AskedRoute[]): readonly string[] {
  const removed = before
    .filter(works)
    .flatMap(({ route }) => route ?? [])
    .filter((old) => !after.some(({ route }) => route && replacesRoute(route, old, keepsBackend(route, old))))
    .map((route) => urlOf(route, route.path))
  return removed.length > 0 ? [`no longer routed: ${[...new Set(removed)].join(', ')}`] : []
}

/** Returns a note that names each route that still counts as working, but has another status. */
function changedStatusNotes(before: readonly AskedRoute[], after: readonly AskedRoute[]): readonly string[] {
  const changed = after.filter(works).flatMap(({ id, name, status }) => {
    const old = before.find((one) => one.id === id)
    return old && works(old) && old.status !== status ? `${name} now answers ${status} instead of ${old.status}` : []
  })
  return changed.length > 0 ? [changed.join(', ')] : []
}

/** Returns a note that names each adopted route that worked, and whose backend now has no replicas. */
function unservedRouteNotes(before: readonly AskedRoute[], after: readonly AskedRoute[]): readonly string[] {
  const hasWorked = (id: string) => before.some((one) => one.id === id && works(one))
  const unserved = after.filter(
    ({ id, route, state, isBesideCheck }) =>
      route?.isAdopted && !isBesideCheck && state === 'unserved' && hasWorked(id),
  )
  return unserved.length > 0 ? [`no longer served by any replica: ${unserved.map(({ name }) => name).join(', ')}`] : []
}

function keepsBackend(route: IngressRoute, old: IngressRoute): boolean {
  return route.isAdopted && old.isAdopted && route.service && old.service
    ? route.service === old.service
    : route.backends.some((name) => old.backends.includes(name))
}

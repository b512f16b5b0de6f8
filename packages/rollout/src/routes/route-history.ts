import type { Baseline } from '../gates/baseline-record.ts'
import type { AskedRoute } from './send-request.ts'

/** What is remembered of the earlier results of test requests. */
export type RouteHistory = Pick<Baseline, 'answeredRoutes' | 'workingRoutes'>

const serverErrors = [500, 502, 503, 504]

/** Whether a result is good in itself: a passed check, or a response that is no server error. */
export function works({ state, status = 0, check }: AskedRoute): boolean {
  return state === 'answers' && (check !== undefined || !serverErrors.includes(status))
}

/** Whether a client was let down. A result that neither fails nor {@link works} proves nothing. */
export function isFailure({ state }: AskedRoute): boolean {
  return ['fails', 'check-fails', 'regressed', 'hangs'].includes(state)
}

/** Judges a result by the earlier ones: a route that has never done better is accepted as it is. */
export function withHistory(asked: AskedRoute, { answeredRoutes = [], workingRoutes = {} }: RouteHistory): AskedRoute {
  const { id, name, state, status = 0, check } = asked
  if (state === 'silent' && answeredRoutes.includes(id)) return { ...asked, state: 'hangs' }
  const earlier = workingRoutes[id]
  if (state !== 'answers' || check !== undefined || earlier === undefined) return asked
  const isWorse = serverErrors.includes(status) || (status === 404 && earlier < 300)
  return isWorse ? { ...asked, state: 'regressed', facts: `${name} answers ${status} instead of ${earlier}` } : asked
}

/** Adds results to a history. */
export function remember(history: RouteHistory, results: readonly AskedRoute[]): RouteHistory {
  const answered = results.filter(({ state }) => state === 'answers').map(({ id }) => id)
  const working = results.filter((one) => works(withHistory(one, history))).map(({ id, status }) => [id, status])
  return {
    answeredRoutes: [...new Set([...(history.answeredRoutes ?? []), ...answered])],
    workingRoutes: { ...history.workingRoutes, ...Object.fromEntries(working) },
  }
}

/** Returns the part of a history that concerns these test requests. */
export function historyOf(
  { answeredRoutes = [], workingRoutes = {} }: RouteHistory,
  tests: readonly { readonly id: string }[],
): RouteHistory {
  const ids = new Set(tests.map(({ id }) => id))
  return {
    answeredRoutes: answeredRoutes.filter((id) => ids.has(id)),
    workingRoutes: Object.fromEntries(Object.entries(workingRoutes).filter(([id]) => ids.has(id))),
  }
}

import type { Baseline } from '../gates/baseline-record.ts'
import type { AskedRoute } from '../gates/entry-routes.ts'
import { type Finding, findingFor } from './finding.ts'

/** Returns what clients find wrong with the entries of a release. The routes of a host share the finding about its certificate. */
export function routeFindings(routes: readonly AskedRoute[], baseline: Baseline | undefined): readonly Finding[] {
  const findings = routes.flatMap((asked) => findingOf(asked, baseline) ?? [])
  return [...new Map(findings.map((finding) => [finding.facts, finding])).values()]
}

function findingOf(
  { state, facts, component, url, route }: AskedRoute,
  baseline: Baseline | undefined,
): Finding | undefined {
  const ofHost = { component, subject: route.host, facts, suspects: [] }
  switch (state) {
    case 'fails': {
      const suspects = baseline?.excusedRoutes?.includes(url) ? [] : [component, ...route.backends]
      return findingFor('route-fails', { component, subject: url, facts, suspects })
    }
    case 'hangs': {
      const suspects = baseline?.silencedRoutes?.includes(url) ? [component, ...route.backends] : []
      const likely = 'It used to answer, so the program behind it hangs, is paused or is overloaded.'
      return findingFor('route-fails', { component, subject: url, facts, likely, suspects })
    }
    case 'certificate-ordered':
      return { ...ofHost, cause: 'certificate-missing', state: 'unknown', likely: 'It is still being ordered.' }
    case 'certificate-missing':
      return findingFor('certificate-missing', ofHost)
    case 'untaken':
      // Some controllers serve an entry without ever reporting an address.
      return route.absentClass ? findingFor('entry-untaken', ofHost) : findingFor('not-seen', ofHost)
    case 'silent':
    case 'unseen':
      return findingFor('not-seen', ofHost)
    case 'answers':
    case 'unserved':
      return undefined
  }
}

import type { Baseline } from '../../gates/baseline-record.ts'
import { historyKeyOf, isWithdrawn } from '../../routes/route-history.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { commandOf } from '../../store/command.ts'
import type { Step } from '../cause-row.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'

const adoptedRouteSteps: readonly Step[] = [
  {
    what: 'Check the annotations of the route, and that its Service has that port and ready pods.',
    kubectl: 'get services,endpointslices -o wide',
  },
  { what: 'Or roll back to the previous release.', command: commandOf('rollback') },
]

/** Reports ingress problems that clients would see. All routes of a host share one certificate finding. */
export function routeFindings({ routes = [], baseline, endpoints }: ReleaseSnapshot): readonly Finding[] {
  // The finding about a detector's endpoint says the same as its built-in check, and names the replica.
  const isRepeated = ({ state, check, backends }: AskedRoute) =>
    state === 'check-fails' &&
    check?.isBuiltIn &&
    endpoints?.asked.some((one) => !one.answers && backends.includes(one.component))
  const findings = routes.filter((asked) => !isRepeated(asked)).flatMap((asked) => findingOf(asked, baseline) ?? [])
  return [...new Map(findings.map((finding) => [finding.facts, finding])).values()]
}

function findingOf(asked: AskedRoute, baseline: Baseline | undefined): Finding | undefined {
  const { state, facts, component, id, route, backends, check, detour } = asked
  const ofHost = { component, subject: route?.host, facts, suspects: [] }
  if (asked.hasLostRoute) return applicationFinding(asked, baseline)
  switch (state) {
    case 'fails': {
      const suspects = baseline?.excusedRoutes?.includes(id) ? [] : [component, ...backends]
      return findingFor('route-fails', {
        component,
        subject: id,
        facts,
        suspects,
        remedy: route?.isAdopted ? adoptedRouteSteps : undefined,
      })
    }
    case 'hangs': {
      const suspects = baseline?.silencedRoutes?.includes(id) ? [component, ...backends] : []
      const likely = asked.isHeldByIngress
        ? 'A network policy keeps the controller out: compare `controller.namespace` and `controller.labels` with its pods.'
        : 'It used to answer, so the program behind it hangs, is paused or is overloaded.'
      return findingFor('route-fails', { component, subject: id, facts, likely, suspects })
    }
    case 'check-fails':
    case 'regressed':
      return applicationFinding(asked, baseline)
    case 'certificate-ordered':
      return { ...ofHost, cause: 'certificate-missing', state: 'unknown', likely: 'It is still being ordered.' }
    case 'certificate-missing':
      return findingFor('certificate-missing', { ...ofHost, ...adviceOnSecret(route?.certificateSecret) })
    case 'untaken':
      // Some controllers serve an ingress without ever reporting an address.
      return route?.absentClass ? findingFor('entry-untaken', ofHost) : findingFor('not-seen', ofHost)
    case 'silent':
    case 'skipped':
    case 'unseen':
      return check?.isBuiltIn && !route ? undefined : findingFor('not-seen', ofHost)
    case 'answers':
      return detour === undefined
        ? undefined
        : findingFor('not-seen', { ...ofHost, facts: `${route?.host}: ${detour}` })
    case 'unserved':
      return undefined
  }
}

/** Builds the finding for an application error. It has no suspects, because the release has already decided whether to roll back. */
function applicationFinding(asked: AskedRoute, baseline: Baseline | undefined): Finding {
  const { id, state, facts, component, backends, check } = asked
  const hasWorked = baseline?.workingRoutes?.[historyKeyOf(asked)] !== undefined
  const isOutage = !isWithdrawn(asked) && !check?.isBuiltIn && (state === 'regressed' || hasWorked)
  return findingFor('requests-fail', {
    component: asked.hasLostRoute ? component : (backends[0] ?? component),
    state: isOutage ? 'unhealthy' : 'degraded',
    subject: id,
    facts,
    likely: likelyCauseOf(asked),
    remedy: asked.hasLostRoute && lostRouteSteps(backends[0] ?? component),
    suspects: [],
  })
}

function likelyCauseOf({ check, hasLostRoute }: AskedRoute): string | undefined {
  if (hasLostRoute) return 'A release has changed the route.'
  return check?.isBuiltIn
    ? 'It cannot reach its cache. If the password has changed, restart the detector too.'
    : undefined
}

function lostRouteSteps(component: string): readonly Step[] {
  return [
    { what: 'Restore the route and its TLS settings, and deploy.', command: commandOf('deploy') },
    { what: 'Or accept the change if it is intended.', command: commandOf('verify', '--checked', component) },
  ]
}

/** Returns advice for a certificate that the user supplies in a Secret, where no issuer is involved. */
function adviceOnSecret(secret: string | undefined): Pick<Finding, 'likely' | 'remedy'> {
  if (secret === undefined) return {}
  return {
    likely: `The Secret ${secret} is missing, or its certificate has expired or is for another host.`,
    remedy: [
      { what: `Put a valid certificate into the Secret ${secret}, and check again.`, command: commandOf('verify') },
    ],
  }
}

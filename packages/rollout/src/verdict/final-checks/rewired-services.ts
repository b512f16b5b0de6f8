import { selectorOfAdoptedService } from '@windlass/target/object-traits'
import { objectBody } from '@windlass/target/resource-body'
import { objectId, objectName } from '@windlass/target/resource-id'
import { askServices } from '../../findings/subjects/service-findings.ts'
import { failedChecksOf } from '../../records/failed-checks.ts'
import { checkedServices } from '../../routes/load-balancers.ts'
import { serviceProbe } from '../replicas/last-probes.ts'
import { descriptionOf, isDeploy, isObserved, reachOf, type VerifiedRun } from '../verified-run.ts'
import type { CheckResult, FinalCheck } from './final-check.ts'

const callMs = 10_000

/** Fails a release that changes the ports or the selector of a working adopted Service so that it reaches no pod. */
export const rewiredServicesWork: FinalCheck = {
  subject: 'the Services with new ports or selectors',
  appliesTo: (run) => rewiredServices(run).length + brokenServices(run).length > 0,
  async start(run) {
    const probed = rewiredServices(run).map(async (id) => ((await serviceProbe(run, id)).length === 0 ? id : []))
    const working = (await Promise.all(probed)).flat()
    return { finish: () => checkServices(run, [...new Set([...working, ...brokenServices(run)])]) }
  },
}

function rewiredServices(run: VerifiedRun): readonly string[] {
  const { operations, rendered } = run.plan
  if (run.stage !== 'release' || !isObserved(run)) return []
  return operations
    .filter(({ difference }) => difference.some(({ path }) => /^spec\.(ports|selector)/.test(path)))
    .map(({ resource }) => resource)
    .filter((resource) =>
      rendered.resources.some((one) => one.id === resource && selectorOfAdoptedService(one, rendered)),
    )
}

/** Lists the Services that an earlier release has broken. */
function brokenServices({ plan, previous }: VerifiedRun): readonly string[] {
  const names = failedChecksOf(previous).map(({ name }) => name)
  return plan.rendered.resources.map(({ id }) => id).filter((id) => names.includes(objectName(id)))
}

async function checkServices(run: VerifiedRun, ids: readonly string[]): Promise<readonly CheckResult[]> {
  if (ids.length === 0) return [{ state: 'not-applicable' }]
  const { target, clock, signal, plan } = run
  const observation = await target.observe({ isQuick: true, signal })
  const findings = await askServices({ target, clock, signal, rendered: plan.rendered, observation, callMs })
  return ids.map((resource): CheckResult => {
    const name = objectName(resource)
    const finding = findings.find(({ subject = '' }) => objectId('Service', subject) === resource)
    if (finding === undefined) return { state: 'passed', name }
    const { cause, component, facts: detail, likely: hint } = finding
    const wasBroken = brokenServices(run).includes(resource)
    const isAffected =
      rewiredServices(run).includes(resource) ||
      (isDeploy(run) && component !== undefined && reachOf(run).changes(component))
    if (cause !== 'service-leads-nowhere' || !isAffected)
      return {
        state: 'inconclusive',
        name,
        unverified: { what: detail, command: 'windlass verify', kind: 'service', subject: component, resource },
      }
    return {
      state: 'failed',
      name,
      fault: {
        kind: servesClients(run, resource) ? 'unreachable' : 'check',
        component,
        service: finding.subject,
        failedBefore: wasBroken,
      },
      failure: { cause: 'gate-failed', component, detail, hint, ordinals: [], atMs: clock.nowMs() },
    }
  })
}

/** Whether a Service has a load balancer or a check. Any other one may only serve metrics, which justify no risky rollback. */
function servesClients(run: VerifiedRun, id: string): boolean {
  const { spec } = objectBody(run.plan.rendered.resources.find((one) => one.id === id)?.body)
  return spec?.type === 'LoadBalancer' || checkedServices(descriptionOf(run)).some(({ resource }) => resource === id)
}

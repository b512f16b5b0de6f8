import { selects } from '@windlass/target/label-selector'
import { podLabelsOf, serviceSelects } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { networkPolicySpec } from '@windlass/target/resource-body'
import { hasKindName } from '@windlass/target/resource-id'
import { failedChecksOf } from '../../records/failed-checks.ts'
import { type CheckedService, checkedBalancers, whyBalancerFails } from '../../routes/load-balancers.ts'
import { patienceMsOf } from '../../run/deadlines.ts'
import { routeDelayMs } from '../../run/network-waits.ts'
import { roundMs } from '../requests/test-client.ts'
import { descriptionOf, isDeploy, mayWait, reachOf, timeLeftMs, type VerifiedRun } from '../verified-run.ts'
import type { CheckResult, FinalCheck } from './final-check.ts'

/** The plan waits this long for the first requests. An internal load balancer never responds, and must not delay every release. */
const headStartMs = 500
const patienceMs = 60_000

/** Checks that the load balancers which responded before a release still do. A request to a pod bypasses them and the network policies. */
export const balancersRespond: FinalCheck = {
  subject: 'the load balancers',
  appliesTo: (run) => balancersOf(run).length > 0,
  async start(run) {
    const { clock, signal } = run
    const notes: string[] = []
    const tested = Promise.all(
      balancersOf(run).map(async (balancer) => {
        const reason = isMarkedBroken(run, balancer) ? undefined : await whyBalancerFails(run, balancer)
        if (reason === undefined) return [balancer]
        notes.push(`${nameOf(balancer)} was not tested, because it did not respond before this release: ${reason}`)
        return []
      }),
    )
    await Promise.race([tested, clock.sleep({ ms: headStartMs, signal })])
    let responding: readonly CheckedService[] = []
    const judge = async (balancers: readonly CheckedService[]): Promise<readonly CheckResult[]> => {
      if (balancers.length === 0) return [{ state: 'not-applicable' }]
      const results = await Promise.all(balancers.map((balancer) => awaitResponse(run, balancer)))
      responding = balancers.filter((_, index) => results[index]?.state === 'passed')
      return results
    }
    return {
      async finish() {
        const balancers = (await tested).flat()
        const isRewired = balancers.some(
          ({ resource }) =>
            edits(run, resource, /^(spec|metadata\.annotations)/) || editedPolicies(run, resource).length > 0,
        )
        if (isRewired) await clock.sleep({ ms: routeDelayMs, signal })
        return judge(balancers)
      },
      async afterDeletions() {
        if (responding.length > 0) await clock.sleep({ ms: routeDelayMs, signal })
        return (await judge(responding)).map((result) =>
          result.state === 'failed' ? { ...result, fault: { ...result.fault, followsDeletion: true } } : result,
        )
      },
      measurement: () => (notes.length > 0 ? { total: 0, failed: 0, outages: [], notes } : undefined),
    }
  },
}

function balancersOf(run: VerifiedRun): readonly CheckedService[] {
  const { stage, plan, before } = run
  const isComparable = ({ resource }: CheckedService) =>
    stage === 'release' && mayWait(run) && before.resources.some(({ id }) => id === resource)
  return checkedBalancers({ rendered: plan.rendered, description: descriptionOf(run) }).filter(
    (balancer) => isComparable(balancer) || isMarkedBroken(run, balancer),
  )
}

async function awaitResponse(run: VerifiedRun, balancer: CheckedService): Promise<CheckResult> {
  const { target, clock, signal, emit } = run
  const name = nameOf(balancer)
  const limitMs = run.stage === 'release' ? Math.min(patienceMsOf(run, patienceMs), timeLeftMs(run)) : 0
  const endMs = clock.nowMs() + limitMs
  for (let round = 0; ; round++) {
    const failure = await whyBalancerFails(run, balancer)
    if (failure === undefined) return { state: 'passed', name }
    const backend = await target.services?.serviceBackend(balancer.name, balancer.port)?.backendState?.(signal)
    if (backend?.kind === 'scaled-to-zero') return { state: 'not-applicable', name }
    const detail = `${name} no longer responds: ${failure}`
    if (clock.nowMs() >= endMs) return resultOfLoss(run, balancer, detail)
    const reason = `${detail}; waiting up to ${Math.ceil(limitMs / 1_000)} s for it to work`
    if (round === 1) emit({ type: 'route-progress', component: balancer.component, reason, atMs: clock.nowMs() })
    await clock.sleep({ ms: roundMs, signal })
  }
}

/**
 * Fails a release only if its network policy shuts out all clients. A Service's new `spec` or an address range may exclude this machine on
 * purpose, and a cloud can take minutes to register new pods.
 */
function resultOfLoss(run: VerifiedRun, balancer: CheckedService, detail: string): CheckResult {
  const { component, resource } = balancer
  const name = nameOf(balancer)
  const policies = editedPolicies(run, resource)
  const rules = policies.flatMap(({ ingress }) => ingress ?? [])
  const admitsRange = rules.some(({ from }) => from?.some((peer) => peer.ipBlock))
  const isBlocked = policies.length > 0 && !admitsRange && !edits(run, resource)
  if (!isDeploy(run) || !isBlocked || isMarkedBroken(run, balancer)) {
    const what = `${detail}. If that is a mistake, correct it`
    const unverified = {
      what,
      command: 'windlass verify',
      kind: 'load-balancer',
      subject: component,
      resource,
    } as const
    return { state: 'inconclusive', name, unverified }
  }
  const hint =
    'This release changes a NetworkPolicy, which must also admit clients from outside the cluster. If you also meant to restrict the load balancer, do that in a separate release.'
  return {
    state: 'failed',
    name,
    fault: { kind: 'unreachable', component, service: balancer.name },
    failure: { cause: 'gate-failed', component, detail, hint, ordinals: [], atMs: run.clock.nowMs() },
  }
}

/** Lists the policies that a release creates or edits, and that govern the traffic into the pods of a Service, or did so before. */
function editedPolicies(run: VerifiedRun, serviceId: string) {
  const { resources } = run.plan.rendered
  const service = resources.find(({ id }) => id === serviceId)
  const pods = resources.filter(({ body }) => serviceSelects(service?.body, body)).map(({ body }) => podLabelsOf(body))
  const governs = (policy: Resource) => {
    const { podSelector = {}, policyTypes = ['Ingress'] } = networkPolicySpec(policy.body)
    return policyTypes.includes('Ingress') && (pods.length === 0 || pods.some((labels) => selects(podSelector, labels)))
  }
  const versions = [...resources, ...(run.previous?.rendered.resources ?? [])]
  return resources
    .filter(({ id }) => hasKindName(id, 'NetworkPolicy') && edits(run, id))
    .filter(({ id }) => versions.some((version) => version.id === id && governs(version)))
    .map(({ body }) => networkPolicySpec(body))
}

/** Whether the release creates an object, or changes one of these fields. */
function edits(run: VerifiedRun, id: string, fields = /^spec/): boolean {
  const isNew = !run.before.resources.some((one) => one.id === id)
  const changes = reachOf(run).operations.flatMap(({ resource, difference }) => (resource === id ? difference : []))
  return isNew || changes.some(({ path }) => fields.test(path))
}

function isMarkedBroken({ previous }: VerifiedRun, balancer: CheckedService): boolean {
  return failedChecksOf(previous).some(({ name }) => name === nameOf(balancer))
}

function nameOf({ name }: CheckedService): string {
  return `the load balancer of Service ${name}`
}

import { isStoreImage } from '@windlass/stack/database-images'
import { componentsIn } from '@windlass/stack/stored-stack'
import { serviceSelects } from '@windlass/target/object-traits'
import { processBody } from '@windlass/target/resource-body'
import { objectId } from '@windlass/target/resource-id'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { podImagesOf } from '../../plan/data/repeated-migration.ts'
import { type ReleaseWorkload, workloadsOf } from '../../plan/workloads.ts'
import type { Backend } from '../../records/known-facts.ts'
import type { CheckResult } from '../final-checks/final-check.ts'
import { type DescribedRun, descriptionOf, reachOf } from '../verified-run.ts'

/** Lists the services that a run starts, restarts or updates. Pure. */
export function changedServices(run: DescribedRun): readonly ReleaseWorkload[] {
  const starts = reachOf(run).operations.filter(({ kind }) => kind !== 'stop-replicas' && kind !== 'remove')
  return workloadsOf(run.plan.rendered).filter(
    (workload) => starts.some(({ resource }) => resource === workload.resource) && isService(workload, run),
  )
}

/** Names the changed services for which no test request has shown that they work. Pure. */
export function untestedServices(run: DescribedRun, results: readonly CheckResult[]): readonly string[] {
  const proven = results.flatMap((result) => (result.state === 'passed' && result.proves) || [])
  const bodyOf = (id: string) => run.plan.rendered.resources.find((one) => one.id === id)?.body
  // A chart has several workloads in one component.
  const leadsTo = ({ component, service }: Backend, workload: ReleaseWorkload) =>
    service !== undefined && workload.rollout === undefined
      ? serviceSelects(bodyOf(objectId('Service', service)), bodyOf(workload.resource))
      : component === workload.component
  const components = componentsIn(descriptionOf(run))
  return (
    changedServices(run)
      // Windlass's own traffic generator has no clients.
      .filter(({ component }) => components[component]?.image !== 'builtin:traffic')
      .filter((workload) => !proven.some((backend) => leadsTo(backend, workload)))
      .map(({ name }) => name)
      .toSorted()
  )
}

/** Whether a workload is a `service`, or a program of a chart, manifests or compose that is no job, node or known database. */
function isService({ component, resource: id, isJob, rollout }: ReleaseWorkload, run: DescribedRun): boolean {
  const resource = run.plan.rendered.resources.find((one) => one.id === id)
  if (resource === undefined || isJob || chainGateOf(rollout)) return false
  const { kind } = componentsIn(descriptionOf(run))[component] ?? {}
  if (kind === 'chart' || kind === 'manifests') return !podImagesOf(resource).some(isStoreImage)
  const container = processBody(resource.body).replicas?.[0]?.compose
  return container ? !isStoreImage(container.image) : kind === 'service'
}

import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Rendered, Workload } from '@windlass/target/resource'

export function chainGateOf(workload: Workload | undefined): ChainGateSpec | undefined {
  return workload?.gates.find((gate) => gate.kind === 'chain')
}

/** The height from which the program of a chain runs in a release; undefined if its description names none. */
export function haltHeightIn(rendered: Rendered | undefined, component: string): number | undefined {
  return chainGateOf(rendered?.workloads.find((one) => one.component === component))?.custom?.halt?.height
}

/** The halt height at which a workload gets another program than the `previous` release has; undefined if there is none. */
export function haltUpgradeOf(workload: Workload, previous: Rendered | undefined): number | undefined {
  const height = chainGateOf(workload)?.custom?.halt?.height
  return height === haltHeightIn(previous, workload.component) ? undefined : height
}

/** The external chains that two releases describe differently. They have no resource, so no operation shows that. */
export function changedExternalChains(before: readonly Workload[], after: readonly Workload[]): readonly string[] {
  const external = [...before, ...after].filter((workload) => chainGateOf(workload)?.external)
  return [...Map.groupBy(external, ({ component }) => component)]
    .filter(([, [one, other]]) => other === undefined || canonicalJson(one) !== canonicalJson(other))
    .map(([component]) => component)
}

import { externalNodes } from '@windlass/facts/chain-spec'
import type { NodeBaselines } from '@windlass/facts/node-baseline'
import { sourceOf } from '@windlass/facts/node-source'
import { type KeyedNode, namesKeys, whyUsingStoppedKey } from '@windlass/facts/shared-keys'
import type { Observation } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../store/target-context.ts'

/** Asks the nodes of these workloads for their validator keys. Returns those that answer; an external one has no replica. */
export async function askKeys(context: TargetContext, workloads: readonly Workload[]) {
  const { target, clock, signal } = context
  const chains = workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    return namesKeys(spec) ? { ...workload, spec } : []
  })
  if (chains.length === 0) return []
  const { resources } = await target.observe({ isQuick: true, signal })
  const asked = chains.flatMap(({ resource, component, spec }) => {
    const replicas = resources.find(({ id }) => id === resource)?.replicas ?? []
    return (spec.external ? externalNodes(spec) : replicas).map(async ({ name, ordinal }) => {
      const report = await sourceOf(spec).status({ target, clock, signal, component, spec, name, ordinal })
      const replica = replicas.find((one) => one.name === name)
      return report.state === 'answers' ? [{ resource, spec, replica, name, ordinal, status: report.status }] : []
    })
  })
  return (await Promise.all(asked)).flat()
}

export function stoppedNames(observation: Observation | undefined): readonly string[] {
  return observation?.resources.flatMap(({ stopped = [] }) => stopped.map(({ name }) => name)) ?? []
}

/** Applies {@link whyUsingStoppedKey}. The target is observed only if the node has the key of another. */
export async function whyKeyOfStopped(
  { target, signal }: TargetContext,
  node: KeyedNode,
  recorded: NodeBaselines = {},
): Promise<string | undefined> {
  if (whyUsingStoppedKey(node, Object.keys(recorded), recorded) === undefined) return undefined
  return whyUsingStoppedKey(node, stoppedNames(await target.observe({ isQuick: true, signal })), recorded)
}

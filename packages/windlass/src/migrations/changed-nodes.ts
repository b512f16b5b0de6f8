import { chainGateOf } from '@windlass/rollout/chain-gate'
import type { FieldChange, Plan } from '@windlass/rollout/plan'
import type { Component } from '@windlass/stack/component'
import { nameIn } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'

/**
 * The chains whose nodes get another image, command or variables. A start script can hide a new version in any of them, so
 * each may change the data. Windlass's own node reads the data of its other versions.
 */
export function changedNodes(running: Stack, wanted: Stack, { operations, rendered }: Plan): readonly string[] {
  const changed = rendered.workloads.filter((workload) => {
    const { component, resource } = workload
    const { custom, source } = chainGateOf(workload) ?? {}
    // A release that continues a failed one applies nothing, but gives the remaining nodes the new program.
    const change = operations.find(
      (one) => one.resource === resource && (one.kind === 'apply' || one.kind === 'replace-replica'),
    )
    if (change === undefined || (custom === undefined && source === undefined)) return false
    const now = programOf(wanted.components[component])
    // The nodes of compose, manifests and charts are described in files of their own.
    if (now === undefined) return change.difference.some(isProgramField)
    // Rendered variables also change with the number of replicas, so the descriptions are compared.
    const before = programOf(running.components[nameIn(running, wanted, component) ?? component])
    return before !== undefined && (before !== now || change.difference.some(({ path }) => path === 'content'))
  })
  return changed.map(({ component }) => component)
}

function programOf(chain: Component | undefined): string | undefined {
  if (chain?.kind !== 'chain') return undefined
  const { upgrade, image, run, args = [], env, pod, beacon } = chain
  return canonicalJson({
    program: upgrade?.run ?? run ?? upgrade?.image ?? image,
    image: run?.[0] === image ? undefined : (upgrade?.image ?? image),
    command: pod.command,
    args: upgrade?.args ?? args,
    env,
    beacon: beacon && [beacon.image, beacon.args],
  })
}

function isProgramField({ path }: FieldChange): boolean {
  return /(^|[.\]])(image|imageId|program|entrypoint|command|args|env|envFrom|environment)\b/.test(path)
}

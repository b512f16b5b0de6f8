import type { Stack } from '@windlass/stack/stack'

/** The default of the schema, which stored descriptions have too. */
const usualSeconds = 30
/** A node may write its cache for minutes. */
const nodeSeconds = 300

/** The time that the nodes of a custom chain get to stop; undefined for other components. */
export function nodeDrainSeconds({ components, localPods }: Stack, name: string): number | undefined {
  const chain = components[name]
  if (chain?.kind !== 'chain' || chain.facts === undefined) return undefined
  const { drainSeconds } = chain.pod
  return localPods?.[name]?.drainSeconds ?? (drainSeconds === usualSeconds ? nodeSeconds : drainSeconds)
}

/** Whether a user has changed that time. The running nodes may have an earlier default, so this counts even if it is the present one. */
export function changesDrainSeconds(stored: Stack, stack: Stack, name: string): boolean {
  const [before, now] = [stored.components[name], stack.components[name]]
  return before?.kind === 'chain' && now?.kind === 'chain' && before.pod.drainSeconds !== now.pod.drainSeconds
}

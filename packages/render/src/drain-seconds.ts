import type { Stack } from '@windlass/stack/stack'

/** The default of the schema, which stored descriptions have too. */
const schemaSeconds = 30
/** A node may write its cache for minutes. */
const nodeSeconds = 300

/** The time that the nodes of a custom chain get to stop; undefined for other components. */
export function nodeDrainSeconds(stack: Stack, name: string): number | undefined {
  const chain = stack.components[name]
  if (chain?.kind !== 'chain' || chain.facts === undefined) return undefined
  return writtenSeconds(stack, name, chain.pod.drainSeconds) ?? nodeSeconds
}

/** Returns the time that the stack file sets, if any. `localPods` has it on both targets; older descriptions have only the `resolved` one. */
function writtenSeconds({ localPods }: Stack, name: string, resolved: number): number | undefined {
  return localPods?.[name]?.drainSeconds ?? (resolved === schemaSeconds ? undefined : resolved)
}

/** Whether a user has changed that time. The running nodes may have an earlier default, so this counts even if it is the present one. */
export function changesDrainSeconds(stored: Stack, stack: Stack, name: string): boolean {
  const [before, now] = [stored.components[name], stack.components[name]]
  return before?.kind === 'chain' && now?.kind === 'chain' && before.pod.drainSeconds !== now.pod.drainSeconds
}

import type { Component } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { savesAtStop } from '@windlass/stack/stop-time'

/** A node or a database may write its cache for minutes. */
const usualSavingSeconds = 300

/** The time that a database, or the nodes of a custom chain, get to stop; undefined for other components. */
export function savingSeconds(stack: Stack, name: string): number | undefined {
  if (!savesAtStop(stack.components[name])) return undefined
  return stack.localPods?.[name]?.drainSeconds ?? usualSavingSeconds
}

/** Gives the pods of each database the time that it gets to stop. */
export function withSavingDatabases(stack: Stack, described: Stack): Stack {
  const components = Object.entries(stack.components).map(([name, component]): [string, Component] => {
    const drainSeconds = savingSeconds(described, name)
    const isSaving = component.kind === 'database' && drainSeconds !== undefined
    return [name, isSaving ? { ...component, pod: { ...component.pod, drainSeconds } } : component]
  })
  return { ...stack, components: Object.fromEntries(components) }
}

/** Whether a user has changed that time. The running replicas may have an earlier default, so this counts even if it is the present one. */
export function changesDrainSeconds(stored: Stack, stack: Stack, name: string): boolean {
  const [before, now] = [stored, stack].map(({ components }) => {
    const component = components[name]
    return component?.kind === 'chain' || component?.kind === 'database' ? component.pod.drainSeconds : undefined
  })
  return before !== undefined && now !== undefined && before !== now
}

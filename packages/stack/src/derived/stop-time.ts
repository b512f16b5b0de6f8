import type { Component, ComponentOf } from '../component.ts'

/** Whether a component may need minutes to write its cache when it stops: a database, or the nodes of a custom chain. */
export function savesAtStop(component: Component | undefined): component is ComponentOf<'chain' | 'database'> {
  return component?.kind === 'database' || (component?.kind === 'chain' && component.facts !== undefined)
}

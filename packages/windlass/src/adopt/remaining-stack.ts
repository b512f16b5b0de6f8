import type { Component } from '@windlass/stack/component'
import { nameFrom } from '@windlass/stack/name'
import type { Stack } from '@windlass/stack/stack'

/** Returns what is left of a stack without its compose projects and the routes to them; `undefined` if that is only a watcher. */
export function remainingStack(stack: Stack): Stack | undefined {
  const isProject = (name: string) => stack.components[name]?.kind === 'compose'
  const kept = Object.entries(stack.components).filter(
    ([name, one]) =>
      !isProject(name) && !(one.kind === 'ingress' && one.routes.every(({ component }) => isProject(component))),
  )
  if (kept.every(([, { kind }]) => kind === 'watcher') && stack.externalChains === undefined) return undefined
  const names = [...kept.map(([name]) => name), ...Object.keys(stack.externalChains ?? {})]
  return { ...stack, components: Object.fromEntries(kept.map(([name, one]) => [name, referringOnlyTo(names, one)])) }
}

function referringOnlyTo(names: readonly string[], component: Component): Component {
  const among = (others: readonly string[]) => others.filter((other) => names.includes(other))
  const changed = { ...component, needs: among(component.needs) }
  if ('talksTo' in changed) changed.talksTo = among(changed.talksTo)
  if (changed.kind === 'job') return { ...changed, before: among(changed.before), after: among(changed.after) }
  if (changed.kind === 'ingress') changed.routes = changed.routes.filter((route) => names.includes(route.component))
  if (changed.kind === 'service' && changed.follows && !names.includes(nameFrom(changed.follows.chain)))
    changed.follows = undefined
  return changed
}

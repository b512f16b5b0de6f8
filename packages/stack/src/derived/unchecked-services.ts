import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { Component } from '../component.ts'
import type { Stack } from '../stack.ts'

/** Names the routed services that have neither a probe nor a check, so that almost any response counts as good. */
export function uncheckedRouteAdvice({ components }: Pick<Stack, 'components'>): readonly string[] {
  const names = Object.values(components)
    .flatMap((one) => (one.kind === 'ingress' ? one.routes : []))
    .filter(({ component, service = '' }) => isUnchecked(components[component], service))
    .map(({ component, service }) => service ?? component)
  return adviceFor(names, 'a route leads to')
}

/** Names the services of a new compose component that clients can reach, and that have no health check. */
export function uncheckedContainerAdvice(containers: readonly ComposeContainer[]): readonly string[] {
  const unchecked = containers.filter(({ published, health }) => published.length > 0 && !health)
  return adviceFor(
    unchecked.map(({ service }) => service),
    'clients can reach',
  )
}

function isUnchecked(component: Component | undefined, service: string): boolean {
  if (component?.kind === 'service' || component?.kind === 'database')
    return (component.checks ?? component.healthPath ?? component.probes.ready) === undefined
  if (component?.kind !== 'compose' || component.checks?.[service] !== undefined) return false
  const nodes = Object.entries(component.chains).flatMap(([name, { services = [name] }]) => services)
  return !nodes.includes(service) && (component.containers ?? []).some((one) => one.service === service && !one.health)
}

function adviceFor(names: readonly string[], relation: string): readonly string[] {
  if (names.length === 0) return []
  const listed = [...new Set(names)].join(', ')
  return [
    `Add \`checks\` to say what a good response is. These services that ${relation} have neither a probe nor a check: ${listed}.`,
  ]
}

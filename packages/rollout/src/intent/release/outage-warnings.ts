import { routedWorkload } from '@windlass/stack/checked-workloads'
import { storedStack } from '@windlass/stack/stored-stack'
import { isOfCompose } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { reloadsConfig } from '@windlass/target/process-set'
import type { Plan } from '../../plan/plan.ts'
import { serves } from '../../plan/replica-state.ts'
import { componentChanges } from '../../run/component-changes.ts'
import { ChangeReach } from '../../verdict/change-reach.ts'

/** Announces the outages that a plan cannot avoid. Any other outage leaves the release not verified. */
export function outageWarnings(plan: Plan, description: unknown, observation: Observation): readonly string[] {
  return [
    ...serviceWarnings(plan, description, observation),
    ...routeWarnings(plan, description, observation),
    ...reloadWarnings(plan),
  ]
}

/** Names the services that a rollback reverts before their callers. It keeps that order, because the fault may lie in them. */
export function revertedCalleeWarnings(plan: Plan, description: unknown): readonly string[] {
  if (plan.intent.kind !== 'rollback') return []
  const components = storedStack(description).components
  // An emergency rollback also recreates the services that keep their revision.
  const differs = (name: string) => plan.operations.some((one) => one.component === name && one.difference.length > 0)
  const reverted = componentChanges(plan)
    .filter(({ component, effect }) => effect === 'updated' && components[component]?.kind === 'service')
    .map(({ component }) => component)
    .filter(differs)
  const calleesOf = (caller: string) => components[caller]?.needs?.filter((name) => reverted.includes(name)) ?? []
  const callers = reverted.filter((name) => calleesOf(name).length > 0)
  if (callers.length === 0) return []
  const callees = new Set(callers.flatMap(calleesOf))
  return [
    `The rollback reverts ${[...callees].join(', ')} before the callers (${callers.join(', ')}). Meanwhile, calls that need the newer version fail.`,
  ]
}

/** Caddy closes its old listener together with the connections that it has not read yet. */
function reloadWarnings(plan: Plan): readonly string[] {
  const entry = plan.rendered.resources.find(({ body }) => reloadsConfig(body))
  return componentChanges(plan)
    .filter(({ component, effect, hasOutage }) => component === entry?.component && effect === 'updated' && !hasOutage)
    .map(
      ({ component }) =>
        `${component} reloads, which closes WebSockets and may reset a connection that opens in that instant.`,
    )
}

function routeWarnings(plan: Plan, description: unknown, { resources }: Observation): readonly string[] {
  const reach = new ChangeReach(plan, description)
  const components = storedStack(description).components
  const isServing = (name: string) => {
    const own = resources.filter(({ component }) => component === name)
    // A new component interrupts requests only if it takes the place of another one.
    return own.length === 0 || own.some(({ replicas }) => replicas.some(serves))
  }
  const outages = Object.entries(components).flatMap(([component, entry]) => {
    if (entry.kind !== 'ingress') return []
    return entry.routes.flatMap((route) =>
      reach
        .interrupted({
          component,
          backends: [components[route.component]?.kind === 'chart' ? route.component : routedWorkload(route)],
        })
        .filter(isServing)
        .map((name) => ({ name, url: `${entry.host}${route.path}` })),
    )
  })
  if (outages.length === 0) return []
  const [urls, names] = [new Set(outages.map(({ url }) => url)), new Set(outages.map(({ name }) => name))]
  return [`Requests to ${[...urls].join(', ')} may fail during the replacement of ${[...names].join(', ')}.`]
}

/** Names the services on one machine whose ports will not answer for a while. */
function serviceWarnings(plan: Plan, description: unknown, { resources }: Observation): readonly string[] {
  return componentChanges(plan).flatMap(({ component, hasOutage }) => {
    const replicas = resources.filter((one) => one.component === component).flatMap((one) => one.replicas)
    const serving = replicas.filter(serves)
    const isService = storedStack(description).components[component]?.kind === 'service'
    const hasPort = serving.some(({ addresses }) => Object.keys(addresses).length > 0)
    // The services of a compose project reach each other without published ports.
    const isInProject = plan.rendered.resources.some((one) => one.component === component && isOfCompose(one.body))
    const mayHaveClients = isInProject ? serving.length > 0 : isService && hasPort
    if (!hasOutage || !mayHaveClients) return []
    return replicas.length === 1
      ? `${component} has one replica, so it will be down while it is replaced.${sideBySideAdvice(description, component)}`
      : `${component} will be down, because its replicas are replaced together.`
  })
}

/** Names the setting that avoids the outage of a routed service, unless the service cannot have it. */
function sideBySideAdvice(description: unknown, name: string): string {
  const components = storedStack(description).components
  const service = components[name]
  const isRouted = Object.values(components).some(
    (one) => one.kind === 'ingress' && one.routes.some(({ component }) => component === name),
  )
  if (!isRouted || service?.kind !== 'service') return ''
  const { replace, signs, storage, backup } = service
  return replace || signs || storage || backup
    ? ''
    : ' With `replace: side-by-side`, the old version serves until the new one is ready.'
}

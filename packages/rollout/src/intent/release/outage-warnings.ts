import { routedWorkload } from '@windlass/stack/checked-workloads'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { isOfCompose } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { reloadsConfig } from '@windlass/target/process-set'
import { isRouteObject } from '@windlass/target/resource-id'
import type { Plan } from '../../plan/plan.ts'
import { serves } from '../../plan/replica-state.ts'
import { checksIn } from '../../routes/test-request.ts'
import { componentChanges } from '../../run/component-changes.ts'
import { ChangeReach } from '../../verdict/change-reach.ts'

/** Announces, in one warning, the outages that a plan cannot avoid. Any other outage leaves the release not verified. */
export function withOutageWarning<Draft extends Plan>(
  plan: Draft,
  description: Stack | undefined,
  observation: Observation,
): Draft {
  const down = downServices(plan, description, observation)
  const interruptions = interruptedRequests(plan, description, observation)
  const sentences = [
    ...downSentences(down, description),
    ...requestSentences(interruptions, down),
    ...reloadSentences(plan),
  ]
  return {
    ...plan,
    warnings: sentences.length === 0 ? plan.warnings : [...plan.warnings, sentences.join(' ')],
    announcedOutages: [...new Set([...down, ...interruptions].map(({ component }) => component))],
  }
}

/** Caddy closes its old listener together with the connections that it has not read yet. */
function reloadSentences(plan: Plan): readonly string[] {
  const ingress = plan.rendered.resources.find(({ body }) => reloadsConfig(body))
  return componentChanges(plan)
    .filter(
      ({ component, effect, hasOutage }) => component === ingress?.component && effect === 'updated' && !hasOutage,
    )
    .map(
      ({ component }) =>
        `${component} reloads, which closes WebSockets and may reset a connection that opens in that instant.`,
    )
}

/** Says that the replacement of a component interrupts some requests. */
interface Interruption {
  readonly component: string
  /** A URL, or the component that gets the requests. */
  readonly destination: string
}

/** Finds the interruptions of all that can get test requests: the stack's routes, checked components, charts and manifests. */
function interruptedRequests(
  plan: Plan,
  description: Stack | undefined,
  { resources }: Observation,
): readonly Interruption[] {
  const reach = new ChangeReach(plan, description)
  const components = componentsIn(description)
  const isServing = (name: string) => {
    const own = resources.filter(({ component }) => component === name)
    // A new component interrupts requests only if it takes the place of another one.
    return own.length === 0 || own.some(({ replicas }) => replicas.some(serves))
  }
  const routed = Object.entries(components).flatMap(([component, ingress]) =>
    (ingress.kind === 'ingress' ? ingress.routes : []).map((route) => ({
      component,
      backends: [components[route.component]?.kind === 'chart' ? route.component : routedWorkload(route)],
      destination: `${ingress.host}${route.path}`,
    })),
  )
  const direct = [
    ...checksIn(description).flatMap(({ name, checks }) => ((checks || []).some((one) => !one.isBuiltIn) ? name : [])),
    ...plan.rendered.resources
      .filter(({ id, component }) => isRouteObject(id) && components[component]?.kind !== 'ingress')
      .map(({ component }) => component),
  ]
    .filter((name) => !routed.some(({ backends }) => backends.includes(name)))
    .map((name) => ({ component: name, backends: [name], destination: name }))
  return [...routed, ...direct].flatMap(({ destination, ...route }) =>
    reach
      .interrupted(route)
      .filter(isServing)
      .map((component) => ({ component, destination })),
  )
}

function requestSentences(interruptions: readonly Interruption[], down: readonly DownService[]): readonly string[] {
  const isSaid = ({ component, destination }: Interruption) =>
    component === destination && down.some((one) => one.component === component)
  const others = interruptions.filter((one) => !isSaid(one))
  if (others.length === 0) return []
  const listOf = (key: keyof Interruption) => [...new Set(others.map((one) => one[key]))].join(', ')
  return [`Requests to ${listOf('destination')} may fail during the replacement of ${listOf('component')}.`]
}

interface DownService {
  readonly component: string
  readonly isSingle: boolean
}

/** Finds the services on one machine whose ports will not answer for a while. */
function downServices(plan: Plan, description: Stack | undefined, { resources }: Observation): readonly DownService[] {
  return componentChanges(plan).flatMap(({ component, hasOutage }) => {
    const replicas = resources.filter((one) => one.component === component).flatMap((one) => one.replicas)
    const serving = replicas.filter(serves)
    const isService = componentsIn(description)[component]?.kind === 'service'
    const hasPort = serving.some(({ addresses }) => Object.keys(addresses).length > 0)
    // The services of a compose project reach each other without published ports.
    const isInProject = plan.rendered.resources.some((one) => one.component === component && isOfCompose(one.body))
    const mayHaveClients = isInProject ? serving.length > 0 : isService && hasPort
    return hasOutage && mayHaveClients ? { component, isSingle: replicas.length === 1 } : []
  })
}

function downSentences(down: readonly DownService[], description: Stack | undefined): readonly string[] {
  const [first] = down
  if (first === undefined) return []
  if (down.length > 1)
    return [`${down.map(({ component }) => component).join(', ')} will be down while they are replaced.`]
  const { component, isSingle } = first
  if (!isSingle) return [`${component} will be down, because its replicas are replaced together.`]
  return [
    `${component} has one replica, so it will be down while it is replaced.${sideBySideAdvice(description, component)}`,
  ]
}

/** Names the setting that avoids the outage of a routed service, unless the service cannot have it. */
function sideBySideAdvice(description: Stack | undefined, name: string): string {
  const components = componentsIn(description)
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

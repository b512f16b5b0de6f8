import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { runsForVariable } from '@windlass/interfaces/process-environment'
import { withOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'
import { changesDrainSeconds } from '../drain-seconds.ts'
import { renderProcesses } from './render-processes.ts'

/** The components whose processes depend on the version of Windlass: nodes of other programs, validators, Caddy and databases. */
function scriptedComponents({ components }: Stack): readonly string[] {
  return Object.entries(components).flatMap(([name, component]) =>
    component.kind === 'validator' ||
    component.kind === 'ingress' ||
    component.kind === 'database' ||
    (component.kind === 'chain' && (component.beacon || component.facts))
      ? name
      : [],
  )
}

/**
 * Renders a stack to processes. Those that the description has not changed keep the scripts and limits that they run with: an update
 * of Windlass restarts no node, validator, ingress or database.
 */
export function renderWithRunningScripts(
  stack: Stack,
  running: { readonly description?: Stack | undefined; readonly rendered: Rendered } | undefined,
): Rendered {
  const rendered = renderProcesses({ stack })
  const scripted = scriptedComponents(stack)
  const stored = running && scripted.length > 0 ? running.description : undefined
  if (running === undefined || stored?.target !== 'local') return rendered
  const before = new Set(renderProcesses({ stack: withOutputs(stored) }).resources.map(({ digest }) => digest))
  const resources = rendered.resources.map((resource) => {
    const ran = running.rendered.resources.find(({ id }) => id === resource.id)
    const former = ran?.body as ProcessSet | undefined
    const set = resource.body as ProcessSet
    if (!former || !scripted.includes(resource.component) || !before.has(resource.digest)) return resource
    const component = stack.components[resource.component]
    const { stopGraceMs } = changesDrainSeconds(stored, stack, resource.component) ? set : former
    if (component?.kind === 'database' && !component.preset) {
      const body = { ...set, stopGraceMs }
      return { ...resource, body, digest: digestOf(body) }
    }
    // A running validator with a remote signer may have no script.
    if (former.program !== set.program && component?.kind !== 'validator') return resource
    if (component?.kind === 'ingress') {
      const body = { ...set, config: former.config }
      return { ...resource, body, digest: digestOf(body) }
    }
    const body = {
      ...set,
      program: former.program,
      arguments: former.arguments,
      environment: former.environment,
      stopGraceMs,
    }
    const { passesSignal: _, ...rest } = resource
    return { ...rest, ...omitEmpty({ passesSignal: ran?.passesSignal }), body, digest: digestOf(body) }
  })
  return { ...rendered, resources }
}

/**
 * Keeps jobs from running again for components that have not changed since the `latest` release. The digests of those
 * components depend on the path of the project, so they differ after the project was moved.
 */
export function withUnchangedJobs(
  rendered: Rendered,
  latest: { readonly description?: Stack | undefined; readonly rendered: Rendered },
): Rendered {
  const runsForIn = ({ resources }: Rendered, id: string) =>
    (resources.find((resource) => resource.id === id)?.body as ProcessSet | undefined)?.environment[runsForVariable]
  const stored = latest.description
  if (stored?.target !== 'local') return rendered
  const resources = rendered.resources.map((resource) => {
    const [wanted, ran] = [runsForIn(rendered, resource.id), runsForIn(latest.rendered, resource.id)]
    if (ran === undefined || ran === wanted) return resource
    if (runsForIn(renderProcesses({ stack: withOutputs(stored) }), resource.id) !== wanted) return resource
    const set = resource.body as ProcessSet
    const body = { ...set, environment: { ...set.environment, [runsForVariable]: ran } }
    return { ...resource, body, digest: digestOf(body) }
  })
  return { ...rendered, resources }
}

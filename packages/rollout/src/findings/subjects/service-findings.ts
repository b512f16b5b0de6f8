import { withDeadline } from '@windlass/facts/clock'
import { podLabelsOf, selectorOfAdoptedService } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { nameInId } from '@windlass/target/resource-id'
import { probeTwice } from '../../gates/probe-twice.ts'
import { serves } from '../../plan/replica-state.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { AskedRelease } from './network-findings.ts'

/** Probes the Services of manifests and charts. Their pods are ready even if no request reaches them. */
export async function askServices(release: Required<AskedRelease>): Promise<readonly Finding[]> {
  return (await Promise.all(release.rendered.resources.map((resource) => askService(resource, release)))).flat()
}

async function askService(service: Resource, release: Required<AskedRelease>): Promise<Finding[]> {
  const { id, component } = service
  const { target, clock, signal, rendered, observation, callMs } = release
  const observed = (wanted: string) => observation.resources.find((one) => one.id === wanted)
  const selector = Object.entries(selectorOfAdoptedService(service, rendered) ?? {})
  if (selector.length === 0 || observed(id)?.readiness.state !== 'ready') return []
  const templates = rendered.resources.map((one) => ({ id: one.id, labels: podLabelsOf(one.body) }))
  // Ignore labels that are set at runtime, such as a database role. They may legitimately match no pod.
  const fixed = selector.filter(([key]) => templates.some(({ labels }) => key in labels))
  const selected = templates.filter(
    ({ labels }) => fixed.length > 0 && fixed.every(([key, value]) => labels[key] === value),
  )
  // A workload without a serving pod is scaled to zero, or has findings of its own.
  if (selected.length > 0 && !selected.some((one) => observed(one.id)?.replicas.some(serves))) return []

  const subject = nameInId(id)
  const task = (limited: AbortSignal) =>
    probeTwice({ clock, signal: limited }, () => target.services?.probeService(subject, limited))
  const asked = await withDeadline({ clock, ms: 2 * callMs, signal, task })
  const answer =
    asked.state === 'done' ? asked.value : ({ state: 'unknown', detail: 'the probe took too long' } as const)
  if (answer.state === 'pass') return []
  const mayBeEmpty = selected.length > 0 && fixed.length < selector.length
  if (answer.state === 'fail' && !mayBeEmpty) {
    const facts = `Service ${subject} reaches no pod: ${answer.detail}`
    const likely = 'Its selector or its `targetPort` does not match the pods.'
    return [findingFor('service-leads-nowhere', { component, subject, facts, likely })]
  }
  const facts = `Service ${subject} was not seen to reach its pods: ${answer.detail}`
  return [findingFor('not-seen', { component, subject, facts })]
}

import type { ComponentOf } from '../component.ts'
import { ownPorts } from '../components/custom-chain.ts'
import { phases } from '../components/settings/placement.ts'
import type { Draft } from '../draft.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import type { Path } from '../path.ts'
import { type Reference, referencesOf } from '../references.ts'
import { eachComponent, type Findings, type System } from './system.ts'

/**
 * Reports references to components that do not exist, have the wrong kind, are disabled, or belong to a later phase.
 */
export function checkReferences(system: System): Findings {
  return [...system.drafts].map(([name, draft]) =>
    referencesOf(name, draft).map((reference) => checkReference(system, name, reference)),
  )
}

function checkReference(system: System, name: string, reference: Reference): Findings {
  const { path } = reference
  const candidates = () => [...system.names].filter((other) => isOfKind(system, other, reference))
  if (reference.name === name) return { path, message: 'a component cannot refer to itself', hint: 'Remove it.' }
  if (!system.names.has(reference.name)) {
    const others = candidates().filter((other) => other !== name)
    const project = path.includes('routes')
      ? others.find((one) => system.drafts.get(one)?.kind === 'compose')
      : undefined
    const ofProject = project && `For a compose service, write \`component: ${project}, service: ${reference.name}\`.`
    return {
      path,
      message: `there is no component named \`${reference.name}\``,
      hint: ofProject ?? 'Use the name of a component in this file.',
      ...alternatives(reference.name, others),
    }
  }
  if (system.disabled.has(reference.name)) {
    if (reference.optional) return []
    return {
      path,
      message: `\`${reference.name}\` is disabled in the environment \`${system.environment}\``,
      hint: 'Enable it, or override this reference in the environment.',
    }
  }
  if (!isOfKind(system, reference.name, reference))
    return {
      path,
      message: `\`${reference.name}\` is not a ${reference.kinds?.[0]}`,
      hint: `Use a component of kind ${reference.kinds?.join(' or ')}.`,
      ...alternatives(reference.name, candidates()),
    }
  if (reference.waits === 'neither') return []
  const [waiting, needed] = reference.waits === 'it' ? [name, reference.name] : [reference.name, name]
  return checkPhase(system, path, waiting, needed)
}

function isOfKind(system: System, name: string, reference: Reference): boolean {
  const kind = system.drafts.get(name)?.kind
  return reference.kinds === undefined || kind === undefined || reference.kinds.includes(kind)
}

function checkPhase(system: System, path: Path, waiting: string, needed: string): Findings {
  const own = system.drafts.get(waiting)?.phase
  const before = system.drafts.get(needed)?.phase
  if (own === undefined || before === undefined || phases.indexOf(before) <= phases.indexOf(own)) return []
  return {
    path,
    message: `\`${needed}\` is in phase ${before}, which comes after ${own}, the phase of \`${waiting}\``,
    hint: `Move \`${waiting}\` to phase ${before} or later, or \`${needed}\` to ${own} or earlier.`,
  }
}

/** Reports dependency cycles between components, each once and with its full path. */
export function checkCycles(system: System): Findings {
  const findings: StackFinding[] = []
  const waits = waitsOf(system)
  const done = new Set<string>()
  const trail: Reference[] = []

  function walk(name: string, way: readonly string[]): void {
    if (done.has(name)) return
    for (const reference of waits.get(name) ?? []) {
      const start = way.indexOf(reference.name)
      if (reference.name === name) continue
      trail.push(reference)
      if (start >= 0) findings.push(circle([...way.slice(start), reference.name], trail[start] ?? reference))
      else walk(reference.name, [...way, reference.name])
      trail.pop()
    }
    done.add(name)
  }
  for (const name of system.drafts.keys()) walk(name, [name])
  return findings
}

/** The components that each component waits for, declared by itself or by a job that runs before it. */
function waitsOf(system: System): ReadonlyMap<string, readonly Reference[]> {
  const waits = new Map<string, Reference[]>()
  const add = (name: string, reference: Reference) => waits.set(name, [...(waits.get(name) ?? []), reference])
  for (const [name, draft] of system.drafts)
    for (const reference of referencesOf(name, draft)) {
      if (reference.waits === 'it') add(name, reference)
      if (reference.waits === 'the other') add(reference.name, { ...reference, name })
    }
  return waits
}

function circle(names: readonly string[], first: Reference): StackFinding {
  return {
    path: first.path,
    message: `components need each other in a circle: ${names.join(' → ')}`,
    hint: 'Remove one of these needs; otherwise none of the components can start first.',
  }
}

/** Reports probes, metrics and routes that name an unknown port, and health paths without a port to query. */
export const checkPortNames = eachComponent(({ draft, system }) => {
  if (draft.kind === 'ingress')
    return (draft.routes ?? []).map((route, index) =>
      checkRoutedPort(['routes', index], route, system.drafts.get(route.component)),
    )
  const probes = 'probes' in draft ? Object.entries(draft.probes ?? {}) : []
  return [
    probes.map(([kind, probe]) => checkPort(['probes', kind, 'port'], probe?.port, draft)),
    'metrics' in draft ? checkPort(['metrics', 'port'], draft.metrics?.port, draft) : [],
    draft.kind === 'service' ? checkPort(['follows', 'port'], draft.follows?.port, draft) : [],
    checkHealthPath(draft),
    checkRequestPorts(draft),
  ]
})

function checkRoutedPort(
  path: Path,
  { component, service, port }: ComponentOf<'ingress'>['routes'][number],
  callee: Draft | undefined,
): Findings {
  // The Services of a chart are known once it is rendered.
  if (callee?.kind === 'chart') return []
  if (callee?.kind === 'compose') {
    if (service !== undefined && typeof port === 'number') return []
    const message = `needs a service of \`${component}\`, and the number of the port in its container`
    return { path, message, hint: `Write it like \`{component: ${component}, service: node, port: 8545}\`.` }
  }
  if (callee === undefined || service === undefined) return checkPort([...path, 'port'], String(port), callee)
  return {
    path: [...path, 'service'],
    message: `is for a compose project or a chart, and \`${component}\` is neither`,
    hint: 'Remove it.',
  }
}

function checkRequestPorts(draft: Draft): Findings {
  // The services of adopted files are known once those are read.
  if (draft.kind === 'compose' || draft.kind === 'chart' || draft.kind === 'manifests') return []
  if (!('checks' in draft) || !draft.checks) return []
  if (draft.ports !== undefined && Object.keys(draft.ports).length === 0)
    return { path: ['checks'], at: 'key', message: 'are requests, but the component has no port', hint: 'Add `ports`.' }
  return draft.checks.map(({ port }, index) => checkPort(['checks', index, 'port'], port, draft))
}

function checkHealthPath(draft: Draft): Findings {
  if (!('healthPath' in draft) || draft.healthPath === undefined || Object.keys(draft.ports ?? {}).length > 0) return []
  const message = 'is a request to the first port, but the component has no port'
  return { path: ['healthPath'], at: 'key', message, hint: 'Add a port, or remove the probe.' }
}

function checkPort(path: Path, port: string | undefined, draft: Draft | undefined): Findings {
  const ports = draft && 'ports' in draft && draft.ports ? Object.keys(ownPorts(draft)) : undefined
  if (port === undefined || ports === undefined || ports.includes(port)) return []
  const message = `the component has no port named \`${port}\``
  return { path, message, hint: 'Use one of its ports, or add this one.', ...alternatives(port, ports) }
}

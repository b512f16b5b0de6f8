import { phases } from '../components/placement.ts'
import type { Draft } from '../draft.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { type Reference, referencesOf } from '../references.ts'
import { eachComponent, type System } from './system.ts'

/**
 * Reports references to components that do not exist, have the wrong kind, are disabled, or belong to a later phase.
 */
export function checkReferences(system: System): readonly StackFinding[] {
  return [...system.drafts].flatMap(([name, draft]) =>
    referencesOf(name, draft).flatMap((reference) => {
      const finding = checkReference(system, name, reference)
      return finding === undefined ? [] : [{ path: reference.path, at: 'value' as const, ...finding }]
    }),
  )
}

function checkReference(
  system: System,
  name: string,
  reference: Reference,
): Omit<StackFinding, 'path' | 'at'> | undefined {
  if (reference.name === name) return { message: 'a component cannot refer to itself', hint: 'Remove it.' }
  if (!system.names.has(reference.name)) {
    const candidates = [...system.names].filter((other) => other !== name && isOfKind(system, other, reference))
    return {
      message: `there is no component named \`${reference.name}\``,
      hint: 'Use the name of a component in this file.',
      ...alternatives(reference.name, candidates),
    }
  }
  if (system.disabled.has(reference.name)) {
    if (reference.optional) return undefined
    return {
      message: `\`${reference.name}\` is disabled in the environment \`${system.environment}\``,
      hint: 'Enable it, or override this reference in the environment.',
    }
  }
  if (!isOfKind(system, reference.name, reference))
    return {
      message: `\`${reference.name}\` is not a ${reference.kinds?.[0]}`,
      hint: `Use a component of kind ${reference.kinds?.join(' or ')}.`,
      ...alternatives(
        reference.name,
        [...system.names].filter((other) => isOfKind(system, other, reference)),
      ),
    }
  if (reference.waits === 'neither') return undefined
  const [waiting, needed] = reference.waits === 'it' ? [name, reference.name] : [reference.name, name]
  return checkPhase(system, waiting, needed)
}

function isOfKind(system: System, name: string, reference: Reference): boolean {
  const kind = system.drafts.get(name)?.kind
  return reference.kinds === undefined || kind === undefined || reference.kinds.includes(kind)
}

function checkPhase(system: System, waiting: string, needed: string): Omit<StackFinding, 'path' | 'at'> | undefined {
  const own = system.drafts.get(waiting)?.phase
  const before = system.drafts.get(needed)?.phase
  if (own === undefined || before === undefined || phases.indexOf(before) <= phases.indexOf(own)) return undefined
  return {
    message: `\`${needed}\` is in phase ${before}, which comes after ${own}, the phase of \`${waiting}\``,
    hint: `Move \`${waiting}\` to phase ${before} or later, or \`${needed}\` to ${own} or earlier.`,
  }
}

/** Reports dependency cycles between components, each once and with its full path. */
export function checkCycles(system: System): readonly StackFinding[] {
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
export const checkPortNames = eachComponent(({ draft, system, name }) => {
  if (draft.kind === 'ingress')
    return (draft.routes ?? []).flatMap((route, index) =>
      unknownPort(['routes', index, 'port'], route.port, portsOf(system, route.component)),
    )
  return [...checkProbes(system, name, draft), ...checkMetrics(system, name, draft), ...checkHealthPath(draft)]
})

function checkProbes(system: System, name: string, draft: Draft): readonly StackFinding[] {
  if (!('probes' in draft) || draft.probes === undefined) return []
  return Object.entries(draft.probes).flatMap(([kind, probe]) =>
    unknownPort(['probes', kind, 'port'], probe?.port, portsOf(system, name)),
  )
}

function checkMetrics(system: System, name: string, draft: Draft): readonly StackFinding[] {
  const port = 'metrics' in draft ? draft.metrics?.port : undefined
  return unknownPort(['metrics', 'port'], port, portsOf(system, name))
}

function checkHealthPath(draft: Draft): readonly StackFinding[] {
  if (!('healthPath' in draft) || draft.healthPath === undefined || Object.keys(draft.ports ?? {}).length > 0) return []
  const message = 'is a request to the first port, but the component has no port'
  return [{ path: ['healthPath'], at: 'key', message, hint: 'Add a port, or remove the probe.' }]
}

function portsOf(system: System, name: string): readonly string[] | undefined {
  const draft = system.drafts.get(name)
  return draft !== undefined && 'ports' in draft && draft.ports !== undefined ? Object.keys(draft.ports) : undefined
}

function unknownPort(
  path: StackFinding['path'],
  port: string | undefined,
  ports: readonly string[] | undefined,
): readonly StackFinding[] {
  if (port === undefined || ports === undefined || ports.includes(port)) return []
  const message = `the component has no port named \`${port}\``
  return [{ path, message, hint: 'Use one of its ports, or add this one.', ...alternatives(port, ports) }]
}

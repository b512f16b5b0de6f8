import { secretOutputsVariable } from '@windlass/interfaces/job-outputs'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import type { TrafficConfig } from '@windlass/interfaces/traffic-config'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { publishedPorts } from '@windlass/stack/container'
import { localPort } from '@windlass/stack/replicas'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Workload } from '@windlass/target/resource'
import { outputGates, outputVariables } from '../job-outputs.ts'
import { clientPortOf, portsOf } from '../object/ports.ts'
import { endpointGates, serviceProbes } from '../service-health.ts'
import { addressPrefixes } from '../variable-names.ts'
import { commandProbeOf, containerSettings, isContainer, withPublishedPorts } from './container-settings.ts'
import { hasPostgresPreset, withPostgresLogins, withPostgresServer } from './postgres.ts'
import { loopback, processSet, rpcUrls } from './process-set.ts'

/** A program of the user: a service, a job or a database. */
type Program = ComponentOf<'service' | 'job' | 'database'>

/** A program of this machine or a container, or the traffic generator with the addresses of the chains it needs. */
export function programProcesses(name: string, program: Program, { components, portOffset = 0 }: Stack): ProcessSet {
  const { image, run = [image], directory, secretEnv } = program
  const config = 'config' in program ? program.config : {}
  const isTraffic = image === 'builtin:traffic'
  const published = withPublishedPorts(components)
  const ports = program.kind === 'job' ? {} : program.ports
  const called = calledBy([...program.needs, ...program.talksTo], published)
  // The program in a container knows nothing of moved ports.
  const inside = Object.fromEntries(Object.entries(ports).map(([port, number]) => [port, number - portOffset]))
  const dataPath = program.kind === 'database' ? program.dataPath : '/data'
  const container = isContainer(program)
    ? { ...containerSettings(program), ports: inside, dataPath, calls: callablePorts(called) }
    : undefined
  const host = container ? containerHost : loopback
  const set = processSet({
    name,
    component: { ...program, image: run[0] ?? image },
    args: [...run.slice(1), ...program.args],
    directory,
    container,
    config: isTraffic ? { ...config, urls: chainUrls(program, components) } : config,
    connections: isTraffic ? {} : connectionVariables(program, called, host),
    ...(program.kind === 'job'
      ? { ports, replicas: 1, restart: retried(program) }
      : {
          ports: container ? publishedPorts(ports, program.publish) : ports,
          replicas: program.replicas,
          isSideBySide: isSideBySide(program),
          probes:
            container && program.healthCommand
              ? { command: commandProbeOf(program.healthCommand) }
              : serviceProbes(program),
        }),
  })
  const outputs = outputVariables(
    program,
    container ? '/run/windlass-outputs' : `$(${variableOfKey('dataDir')})/outputs`,
  )
  const secretOutputs = program.kind === 'job' ? (program.secretOutputs ?? []) : []
  const secretNames = secretOutputs.length > 0 ? { [secretOutputsVariable]: secretOutputs.join(',') } : undefined
  const { prepare, shared } = program.kind !== 'database' && program.run && program.prepare ? program : {}
  const environment = { ...set.environment, ...outputs, ...secretNames }
  const own = { ...set, environment, secretVariables: secretEnv, prepare, shared }
  const client = isTraffic ? own : withPostgresLogins(own, { caller: program, called, host })
  return hasPostgresPreset(program) ? withPostgresServer(client, name, program) : client
}

type Called = readonly (readonly [string, Component])[]

/** The components of these names, each once. */
export function calledBy(names: readonly string[], components: Stack['components']): Called {
  return [...new Set(names)].toSorted().flatMap((name) => (components[name] ? [[name, components[name]] as const] : []))
}

/** The name of this machine in the network of its containers. */
const containerHost = 'host.docker.internal'

/** Every port of these components that a container may call, of all replicas: Prometheus reads their metrics. */
export function callablePorts(called: Called): number[] {
  return called.flatMap(([, component]) => {
    if (component.kind === 'compose')
      return (component.containers ?? []).flatMap(({ published }) =>
        published.flatMap(({ port }) => Number(port) || []),
      )
    const replicas = 'replicas' in component ? component.replicas : 1
    const ports = portsOf(component).filter(({ callers }) => callers.some((caller) => caller !== 'peers'))
    return Array.from({ length: replicas }, (_, ordinal) => ports.map(({ port }) => localPort(port, ordinal))).flat()
  })
}

/** The same variables as on Kubernetes, with the address for clients of each component that a program calls. */
function connectionVariables(caller: Program, called: Called, host: string): Record<string, string> {
  const variables = called.flatMap(([name, component]) => {
    const port = clientPortOf(component)?.port
    if (port === undefined) return []
    return addressPrefixes(caller, name, component.formerName).flatMap((prefix) =>
      Object.entries({ [`${prefix}_HOST`]: host, [`${prefix}_PORT`]: String(port) }),
    )
  })
  return Object.fromEntries(variables)
}

/** The retries of a job are for one run, however long it takes. */
function retried({ retries, deadlineSeconds }: ComponentOf<'job'>): ProcessSet['restart'] {
  return { policy: 'on-failure', budget: retries, windowMs: deadlineSeconds * 1_000 }
}

/** A service is healthy once it is ready and the endpoint of its ready probe answers; a job once it has finished. */
export function programWorkload(program: Program): Pick<Workload, 'replicas' | 'rolling' | 'gates'> {
  return {
    replicas: program.kind === 'job' ? 1 : program.replicas,
    rolling: rollingOf(program),
    gates: [{ kind: 'replicas-ready' }, ...(program.kind === 'job' ? outputGates(program) : endpointGates(program))],
  }
}

/** Two versions of a worker, a signer or a service that migrates may not be safe beside each other. */
function rollingOf(program: Program): Workload['rolling'] {
  if (program.kind === 'job') return { kind: 'once', withinMs: program.deadlineSeconds * 1_000 }
  if (isSideBySide(program)) return { kind: 'in-turn' }
  if (program.kind === 'database' || program.replicas === 1) return { kind: 'together' }
  const { ports, migrates, signs, replace } = program
  const servesClients = Object.keys(ports).some((name) => name !== 'metrics')
  const takesTurns = replace === undefined ? servesClients && !migrates && !signs : replace === 'one-at-a-time'
  return { kind: takesTurns ? 'in-turn' : 'together' }
}

function isSideBySide(program: Program): boolean {
  return program.kind === 'service' && program.replace === 'side-by-side'
}

function chainUrls({ needs }: Program, components: Stack['components']): TrafficConfig['urls'] {
  return needs.flatMap((need) => (components[need]?.kind === 'chain' ? rpcUrls(components[need]) : []))
}

import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { ComponentOf } from '@windlass/stack/component'
import { nameFrom } from '@windlass/stack/name'
import { digestOf } from '@windlass/target/canonical-json'
import type { ProcessReplica, ProcessSet } from '@windlass/target/process-set'
import type { Workload } from '@windlass/target/resource'
import { adoptedWorkload } from '../adopted-workload.ts'
import { refuseUnknownSigners } from '../unknown-signers.ts'
import { unrenderable } from '../unrenderable.ts'
import { loopback } from './process-set.ts'

type Compose = ComponentOf<'compose'>
type Route = ComponentOf<'ingress'>['routes'][number]
type Chain = Compose['chains'][string]

/** A service of a compose project, or the services that are the nodes of one chain. */
export interface ComposePart {
  readonly name: string
  /** The other parts that it waits for. */
  readonly needs: readonly string[]
  readonly body: ProcessSet
  readonly workload: Omit<Workload, 'component' | 'resource'>
}

interface Group {
  readonly name: string
  readonly services: readonly string[]
  readonly chain?: Chain
}

/** Compose gives a job any time. */
const jobMs = 7 * 86_400_000
const startMs = 90_000

/**
 * The parts of a compose project whose files have been read. `calls` are the ports of this machine that it may call, and `routes`
 * are those of an ingress that lead to it.
 */
export function composeParts(
  component: string,
  compose: Compose,
  { calls, routes }: { readonly calls: readonly number[]; readonly routes: readonly Route[] },
): readonly ComposePart[] {
  const { containers } = compose
  if (containers === undefined) throw unrenderable(component, 'its compose files have not been read')
  const names = [...new Set(containers.map(({ service }) => service))]
  refuseUnknownSigners(component, compose, names)
  const groups = groupsOf(component, compose.chains, names)
  refuseUnknownBackups(component, compose, groups)
  refuseUnknownFollowers(component, compose, groups)
  refuseUnknownChecks(component, compose, groups)
  return groups.map(({ name, services, chain }) => {
    const own = services.flatMap((service) => containers.filter((container) => container.service === service))
    const needed = new Set(own.flatMap(({ needs }) => needs))
    const asked: Record<string, number> = {}
    const ask = (port: string | number) => {
      if (!/^\d+$/.test(String(port))) throw unrenderable(component, `\`chains.${name}\` needs its port as a number`)
      asked[`port-${port}`] = Number(port)
      return `port-${port}`
    }
    const workload = chain ? adoptedWorkload(chain, own.length, ask) : plainWorkload(own)
    const replicas = own.map((container, ordinal) => {
      const routed = routes.filter((route) => routedServices(route, groups).includes(container.service))
      const queried = [...routed, compose.follows?.[container.service] ?? []].flat()
      return replicaOf(container, ordinal, Object.assign({}, asked, ...queried.map(portOfRoute)))
    })
    return {
      name,
      needs: groups
        .filter((other) => other.name !== name && other.services.some((service) => needed.has(service)))
        .map((other) => other.name),
      body: { ...setOf(replicas, asked, calls), lastVote: chain?.lastVote || undefined },
      workload: { ...workload, turnoverMs: Math.max(...own.map(turnoverMsOf)) },
    }
  })
}

/** Returns the replicas that a route leads to, each with its port on loopback, and whether they are nodes of a chain. */
export function routedReplicas(
  { containers = [], chains }: Compose,
  route: Route,
): { readonly replicas: readonly { readonly name: string; readonly port: number }[]; readonly isClient: boolean } {
  const groups = groupsOf(route.component, chains, [...new Set(containers.map(({ service }) => service))])
  const services = routedServices(route, groups)
  const replicas = containers
    .filter(({ service }) => services.includes(service))
    .map((container, ordinal) => replicaOf(container, ordinal, portOfRoute(route)))
    .map(({ name, ports }) => ({ name, port: ports[`port-${route.port}`] ?? 0 }))
  return {
    replicas,
    isClient: groups.some((group) => group.chain && group.services.some((one) => services.includes(one))),
  }
}

/** The name of a service comes before that of a chain, so that no route opens a validator that it does not name. */
function routedServices({ component, service = '' }: Route, groups: readonly Group[]): readonly string[] {
  const all = groups.flatMap(({ services }) => services)
  const found = all.includes(service) ? [service] : groups.find(({ name }) => name === nameFrom(service))?.services
  if (found) return found
  throw unrenderable(component, `a route names \`${service}\`, but its services are ${all.join(', ')}`)
}

function portOfRoute({ port }: Pick<Route, 'port'>): Readonly<Record<string, number>> {
  return { [`port-${port}`]: Number(port) }
}

function refuseUnknownChecks(component: string, { checks = {} }: Compose, groups: readonly Group[]): void {
  const names = groups.map(({ name }) => name)
  const unknown = Object.keys(checks).find((key) => !names.includes(nameFrom(key)))
  if (unknown !== undefined)
    throw unrenderable(
      component,
      `\`checks\` names \`${unknown}\`, but its services and chains are ${names.join(', ')}`,
    )
}

function refuseUnknownFollowers(component: string, { follows = {} }: Compose, groups: readonly Group[]): void {
  const services = groups.flatMap((group) => (group.chain ? [] : group.services))
  const unknown = Object.keys(follows).find((key) => !services.includes(key))
  if (unknown === undefined) return
  throw unrenderable(
    component,
    `\`follows\` names \`${unknown}\`, but its services besides nodes are ${services.join(', ')}`,
  )
}

function refuseUnknownBackups(component: string, { backups = {} }: Compose, groups: readonly Group[]): void {
  const unknown = Object.keys(backups).find((key) => !groups.some(({ name }) => name === nameFrom(key)))
  if (unknown === undefined) return
  const chain = groups.find(({ services }) => services.includes(unknown))
  const reason = chain
    ? `the nodes of a chain are backed up together: name \`${chain.name}\``
    : `its services and chains are ${groups.map(({ name }) => name).join(', ')}`
  throw unrenderable(component, `\`backups\` names \`${unknown}\`, but ${reason}`)
}

/** Entries without `services` that are alike are one chain: as chains of their own, all its nodes would stop at once. */
function groupsOf(component: string, chains: Compose['chains'], services: readonly string[]): readonly Group[] {
  const entries = Object.entries(chains)
  const isAlike = (one: Chain, other: Chain) =>
    !one.services && !other.services && digestOf(one.facts) === digestOf(other.facts)
  const ofChains = entries.flatMap(([name, chain]): Group[] => {
    const alike = entries.filter(([, other]) => isAlike(chain, other))
    const [[first] = [name]] = alike
    const differing = alike.find(([, other]) => digestOf(chain) !== digestOf(other))?.[0]
    if (differing !== undefined) {
      const remedy = 'give them the same settings, or name the nodes of each chain under `services`'
      throw unrenderable(component, `the chains \`${name}\` and \`${differing}\` have the same \`facts\`: ${remedy}`)
    }
    return first === name
      ? [{ name: nameFrom(name), chain, services: chain.services ?? alike.map(([key]) => key) }]
      : []
  })
  const nodes = ofChains.flatMap((group) => group.services)
  for (const [index, node] of nodes.entries()) {
    if (!services.includes(node))
      throw unrenderable(component, `\`chains\` names \`${node}\`, but its services are ${services.join(', ')}`)
    if (nodes.indexOf(node) < index) throw unrenderable(component, `\`chains\` names \`${node}\` twice`)
  }
  const others = services.filter((service) => !nodes.includes(service))
  return [...ofChains, ...others.map((service) => ({ name: nameFrom(service), services: [service] }))]
}

function plainWorkload(containers: readonly ComposeContainer[]): ComposePart['workload'] {
  const isJob = containers.some(({ kind }) => kind === 'job')
  return {
    replicas: containers.length,
    rolling: isJob ? { kind: 'once', withinMs: jobMs } : { kind: 'together' },
    gates: [{ kind: 'replicas-ready' }],
  }
}

/** Time to stop, and then to start until compose would call it unhealthy. */
function turnoverMsOf({ stopGraceMs, health }: ComposeContainer): number {
  const { startMs: graceMs = 0, retries = 3, intervalMs = 30_000, timeoutMs = 30_000 } = health || {}
  return Math.ceil(stopGraceMs + startMs + graceMs + retries * (intervalMs + timeoutMs))
}

function setOf(
  replicas: ProcessReplica[],
  asked: Readonly<Record<string, number>>,
  calls: readonly number[],
): ProcessSet {
  return {
    kind: 'processes',
    program: replicas[0]?.compose?.image ?? '',
    arguments: [],
    config: {},
    environment: {},
    container: { ports: asked, dataPath: '', calls: [...calls] },
    secrets: [],
    replicas,
    probes: {},
    restart: { policy: 'always', budget: 0, windowMs: 1 },
    stopGraceMs: 0,
  }
}

/** A replica has the name of its service, so that it keeps its volumes when it becomes a node of a chain. */
function replicaOf(
  container: ComposeContainer,
  ordinal: number,
  asked: Readonly<Record<string, number>>,
): ProcessReplica {
  const name = `${nameFrom(container.service)}-${container.number - 1}`
  const reached = container.published.filter(
    ({ address = loopback, port = '', protocol }) =>
      protocol === 'tcp' && /^\d+$/.test(port) && [loopback, '0.0.0.0'].includes(address),
  )
  const ports = Object.fromEntries(reached.map(({ inside, port }) => [`port-${inside}`, Number(port)]))
  const published = [...container.published]
  for (const [port, inside] of Object.entries(asked).filter(([port]) => !(port in ports))) {
    const isOfHost = container.options.includes('--network=host')
    if (!isOfHost && container.networks.length === 0)
      throw unrenderable(
        container.service,
        'a node, a follower or a routed service needs a network of its own, or that of the host',
      )
    ports[port] = isOfHost ? inside : gatePortOf(container, inside)
    if (!isOfHost) published.push({ address: loopback, port: String(ports[port]), inside, protocol: 'tcp' })
  }
  return { name, ordinal, ports, environment: {}, compose: { ...container, published } }
}

/** A port on loopback for the gates, which is the same in every release: between the usual ones and those that Linux assigns. */
function gatePortOf({ project, service, number }: ComposeContainer, inside: number): number {
  return 20_000 + (Number.parseInt(digestOf([project, service, number, inside]).slice(0, 8), 16) % 6_000)
}

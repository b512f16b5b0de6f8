import { backupsIn, copiesIn } from '@windlass/stack/backups'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { controllerPodsOf } from '@windlass/stack/controller-pods'
import { moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'
import { chartServiceOf } from '../../object/chart-services.ts'
import { namespaceOf, objectNameOf } from '../../object/context.ts'
import { type ComponentPort, portsOf } from '../../object/ports.ts'
import { validatorOf } from '../../object/with-validators.ts'
import {
  type Caller,
  companionPodsOf,
  type Edge,
  everyPodOf,
  type ForeignPods,
  type OwnPods,
  podsOf,
  tcp,
} from './edge.ts'
import {
  anyKubernetesApiEdge,
  clientEdges,
  copiesEdges,
  detectorEdges,
  dnsEdges,
  egressEdges,
  externalBrokerEdges,
  kubernetesApiEdges,
  otherClusterEdges,
  outsidePeerEdges,
  publicEdges,
} from './edges-outside.ts'
import { watcherEdges, watcherIngressEdges } from './watcher-edges.ts'

/** The control plane of each mesh: it configures the proxies and signs their certificates. */
const controlPlanes = {
  // Configuration and certificates, over TLS.
  istio: { namespace: 'istio-system', ports: tcp(15_012) },
  // Certificates, destinations, policies.
  linkerd: { namespace: 'linkerd', ports: tcp(8080, 8086, 8090) },
}

/** Port at which a Linkerd proxy accepts traffic from the proxies of other pods. */
const linkerdInboundPort = 4143

/**
 * Every connection that the description of a stack declares or its components require, and no other.
 *
 * A component may call the components under its `needs` and `talksTo`, on all their ports for clients. A component
 * without ports, such as a job or monitoring, is waited for but not called.
 */
export function edgesOf(stack: Stack): readonly Edge[] {
  const named = Object.entries(stack.components).toSorted(([one], [other]) => (one < other ? -1 : 1))
  const edges = [
    ...dnsEdges(stack),
    ...meshEdges(stack),
    ...named.flatMap(([name, component]) => [
      ...componentEdges(stack, name, component),
      ...adoptedBackupEdges(stack, component),
      ...(component.kind === 'ingress' ? ingressEdges(stack, name, component) : []),
      ...(component.kind === 'monitoring' ? metricsEdges(stack, component) : []),
    ]),
  ]
  return throughMesh(stack, edges)
}

function componentEdges(stack: Stack, name: string, component: Component): readonly Edge[] {
  if (component.kind === 'chart') return callEdges(stack, name, component)
  if (!runsPods(component)) return []
  const pods = podsOf(stack, name)
  const peerPorts = portsFor(component, 'peers')
  return [
    ...callEdges(stack, name, component),
    ...(peerPorts.length === 0 ? [] : [{ from: pods, to: pods, ports: peerPorts, why: 'its other replicas' }]),
    ...(component.pod.rights.length > 0 ? kubernetesApiEdges(pods) : []),
    ...egressEdges(pods, component.egress),
    ...(component.kind === 'detector' ? detectorEdges(pods, component) : []),
    ...(component.kind === 'chain' ? [...publicEdges(pods, component), ...outsidePeerEdges(pods, component)] : []),
    ...namedEdges(stack, name, component),
    ...watcherEdges(stack, name, component),
    ...otherClusterEdges(pods, stack.elsewhere?.[name]),
    ...replicationEdges(pods, component, stack.failover?.replicated?.[name]?.addresses),
    ...(component.kind === 'broker' ? topicEdges(stack, name, component) : []),
    ...backupEdges(stack, name, component),
  ]
}

/** The addresses that a description tells a client of Ethereum to call: a signer, a checkpoint server, a builder. */
function namedEdges(stack: Stack, name: string, component: PodComponent): readonly Edge[] {
  const validator = validatorOf(component)
  const chain = component.kind === 'chain' && component.beacon ? component : undefined
  const words = [
    validator?.remoteSigner,
    validator?.args,
    validator?.beaconNodes,
    chain?.args,
    chain?.beacon?.args,
    chain?.beacon?.checkpointSync,
  ]
    .flat()
    .filter((word) => typeof word === 'string')
  // A component of the stack has to admit the call, too.
  const hosts = words.flatMap((word) => [...word.matchAll(/:\/\/([a-z0-9-]+)/g)].map(([, host]) => host))
  const talksTo = Object.keys(stack.components).filter(
    (other) =>
      hosts.includes(objectNameOf(stack, other)) && ![...component.needs, ...component.talksTo].includes(other),
  )
  return [
    ...clientEdges(podsOf(stack, name), words, namespaceOf(stack)),
    ...callEdges(stack, name, { ...component, needs: [], talksTo }),
  ]
}

/** The edges go in both directions, because the clusters change their roles. */
function replicationEdges(own: OwnPods, component: Component, addresses: readonly string[] = []): readonly Edge[] {
  return addresses.flatMap((cidr): readonly Edge[] => {
    const other = { kind: 'addresses', cidr, except: [] } as const
    const edge = { ports: portsFor(component, 'clients'), why: 'its replication between clusters' }
    return [
      { ...edge, from: own, to: other },
      { ...edge, from: other, to: own },
    ]
  })
}

type PodComponent = Extract<Component, { readonly pod: unknown }>

/** Whether the component has pods in the namespace: external brokers run elsewhere. */
export function runsPods(component: Component): component is PodComponent {
  return 'pod' in component && !(component.kind === 'broker' && component.form === 'external')
}

function callEdges(stack: Stack, name: string, component: PodComponent | ComponentOf<'chart'>): readonly Edge[] {
  const from = podsOf(stack, name)
  const called = new Set([...component.needs, ...component.talksTo])
  return [...called].toSorted().flatMap((other): readonly Edge[] => {
    const callee = stack.components[other]
    if (callee === undefined || other === name) return []
    if (callee.kind === 'broker' && callee.form === 'external')
      return externalBrokerEdges(from, other, callee, namespaceOf(stack))
    const why = component.needs.includes(other) ? `needs ${other}` : `calls ${other}`
    // A policy without ports allows all of them: the description does not contain the ports of a chart.
    if (callee.kind === 'chart') return [{ from, to: podsOf(stack, other), ports: [], why }]
    const ports = [...portsFor(callee, 'clients'), ...sidecarPorts(callee)]
    if (ports.length === 0) return []
    return [{ from, to: podsOf(stack, other), ports, why }]
  })
}

/** Prometheus reads the metrics of every component that exports any. */
function metricsEdges(stack: Stack, monitoring: ComponentOf<'monitoring'>): readonly Edge[] {
  const from: ForeignPods = { kind: 'foreign', title: 'Prometheus', namespace: monitoring.namespace, labels: {} }
  return Object.entries(stack.components).flatMap(([name, component]): readonly Edge[] => {
    const ports = portsFor(component, 'metrics')
    return ports.length === 0 ? [] : [{ from, to: podsOf(stack, name), ports, why: 'scrapes metrics' }]
  })
}

/** The Job that creates the topics of the stack's own brokers. */
function topicEdges(stack: Stack, name: string, broker: ComponentOf<'broker'>): readonly Edge[] {
  if (Object.keys(broker.topics).length === 0) return []
  const from = companionPodsOf(stack, name, 'topics')
  return [{ from, to: podsOf(stack, name), ports: portsFor(broker, 'clients'), why: 'creates the topics' }]
}

/** A snapshot is requested from the Kubernetes API; an archive is read from the component, as by any client. */
function backupEdges(stack: Stack, name: string, component: PodComponent): readonly Edge[] {
  const backup = 'backup' in component ? component.backup : undefined
  if (backup === undefined) return []
  const from = companionPodsOf(stack, name, 'backup')
  if (backup.method !== 'archive') {
    // The guard of a replica reads the copies.
    const readers = stack.failover?.guard && moves(stack, name) ? [from, podsOf(stack, name)] : [from]
    const { copies } = backup
    return [anyKubernetesApiEdge(from), ...readers.flatMap((pods) => (copies ? copiesEdges(pods, copies.to) : []))]
  }
  // A node streams its chain and state on its metrics port.
  const snapshots = component.kind === 'chain' ? tcp(component.ports.metrics) : []
  const ports = [...portsFor(component, 'clients'), ...snapshots]
  return ports.length === 0 ? [] : [{ from, to: podsOf(stack, name), ports, why: `backs up ${name}` }]
}

function adoptedBackupEdges(stack: Stack, component: Component): readonly Edge[] {
  return backupsIn(component).flatMap(({ part, backup }) => {
    if (part === undefined) return []
    const from = { ...companionPodsOf(stack, part, 'backup'), component: `${part}-backup`, policy: `${part}-backup` }
    const copies = copiesIn(backup)
    return [anyKubernetesApiEdge(from), ...(copies ? copiesEdges(from, copies.to) : [])]
  })
}

/** Callers of a component may also call its sidecars. */
function sidecarPorts(component: Component): Edge['ports'] {
  const sidecars = runsPods(component) ? Object.values(component.pod.sidecars) : []
  return tcp(...sidecars.flatMap(({ ports }) => Object.values(ports)))
}

function portsFor(component: Component, caller: ComponentPort['callers'][number]): Edge['ports'] {
  return tcp(...portsOf(component).flatMap(({ port, callers }) => (callers.includes(caller) ? [port] : [])))
}

/** The proxy in every pod calls the control plane of the mesh. Without this connection no pod starts. */
function meshEdges(stack: Stack): readonly Edge[] {
  if (stack.mesh === 'none') return []
  const { namespace, ports } = controlPlanes[stack.mesh]
  const to = { kind: 'foreign', title: stack.mesh, namespace, labels: {} } as const
  return [{ from: everyPodOf(stack, 'allow-mesh'), to, ports, why: 'the control plane of the mesh' }]
}

/**
 * The edges as the proxies of the mesh connect.
 *
 * Istio proxies keep the port that was called. Linkerd proxies may send all traffic to one port of the other proxy:
 * network policies can then tell pods apart but not ports, which is left to Linkerd's own policies.
 */
function throughMesh(stack: Stack, edges: readonly Edge[]): readonly Edge[] {
  if (stack.mesh !== 'linkerd') return edges
  return edges.map((edge) =>
    edge.to.kind === 'own' && edge.from.kind !== 'anyone'
      ? { ...edge, ports: [...edge.ports, ...tcp(linkerdInboundPort)] }
      : edge,
  )
}

/** Port of the pods that cert-manager starts to prove that we control a host (HTTP-01). */
const challengePort = 8089

/** The controller may call the ports that routes lead to, and no other port of these components. */
function ingressEdges(stack: Stack, name: string, ingress: ComponentOf<'ingress'>): readonly Edge[] {
  const { kind, addresses } = ingress.controller
  const controller: ForeignPods = {
    kind: 'foreign',
    title: `${kind} of ${name}`,
    ...controllerPodsOf(ingress),
  }
  const callers: readonly Caller[] = [
    controller,
    ...addresses.map((cidr) => ({ kind: 'addresses', cidr, except: [] }) as const),
  ]
  const routed = ingress.routes.flatMap((route): readonly Edge[] => {
    const { component, port, path } = route
    const callee = stack.components[component]
    const named = callee ? portsOf(callee).flatMap((one) => (one.name === port ? one.port : [])) : []
    const numbers = callee?.kind === 'chart' ? chartServiceOf(callee, route).podPorts : named
    if (numbers.length === 0) return []
    const why = `routes ${ingress.host}${path}`
    return callers.map((from) => ({ from, to: podsOf(stack, component), ports: tcp(...numbers), why }))
  })
  const watched = watcherIngressEdges(stack, ingress, controller)
  if (ingress.tls === undefined || !('issuer' in ingress.tls)) return [...routed, ...watched]
  const solvers: OwnPods = {
    kind: 'own',
    component: name,
    policy: `${objectNameOf(stack, name)}-acme`,
    labels: { 'acme.cert-manager.io/http01-solver': 'true' },
  }
  const why = `ACME challenges for ${ingress.host}`
  return [...routed, ...watched, ...callers.map((from) => ({ from, to: solvers, ports: tcp(challengePort), why }))]
}

import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import type { Component, ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import fc from 'fast-check'
import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import { expect, it } from 'vitest'
import { portsOf } from '../../object/ports.ts'
import { loadDescription, randomDescriptions } from '../testing/random-stacks.ts'
import { type Host, type Port, reachability } from '../testing/reachability.ts'
import { networkPolicies } from './network-policies.ts'

/** A host and its role in terms of the description. Nothing in this test depends on how policies are derived. */
interface Actor extends Host {
  /** Component of the stack that the pod belongs to. */
  readonly component?: string
  /** `topics`, `backup` or `acme`, if the pod serves the component without being its replica. */
  readonly companion?: string
  /** Role of a pod that is not part of the stack. */
  readonly foreign?: 'controller' | 'prometheus' | 'dns' | 'mesh' | 'messaging' | 'stranger'
}

const namespace = 'random-test'
const meshNamespaces = { none: 'nothing', istio: 'istio-system', linkerd: 'linkerd' }
const meshPorts: Readonly<Record<Stack['mesh'], readonly number[]>> = {
  none: [],
  istio: [15_012],
  linkerd: [8080, 8086, 8090],
}

it('Policies allow the declared connections at both ends, and nothing else', async () => {
  await fc.assert(
    fc.asyncProperty(randomDescriptions(), async (description) => {
      const stack = await loadDescription(description)
      const reaches = reachability(networkPolicies(stack, namespace).map(({ object }) => object as INetworkPolicy))
      const actors = actorsOf(stack)
      const ports = portsWorthTrying(stack)
      const wrong = actors.flatMap((from) =>
        actors.flatMap((to) => {
          if (from === to || (isForeign(from) && isForeign(to))) return []
          const isReached = reaches(from, to)
          const isDeclared = declaration(stack, from, to)
          return ports.flatMap((port) => (isReached(port) === isDeclared(port) ? [] : [{ from, to, port }]))
        }),
      )
      expect(wrong).toEqual([])
    }),
    { numRuns: generatedInputs(30) },
  )
}, 120_000)

function isForeign({ pod }: Actor): boolean {
  return pod?.namespace !== namespace
}

/** Two replicas of every component, their companion pods, the other pods of the cluster, and addresses outside it. */
function actorsOf(stack: Stack): readonly Actor[] {
  let pods = 0
  const podIn = (namespaceName: string, labels: Record<string, string>): Host => {
    pods += 1
    return { address: `10.244.${pods >> 8}.${pods & 255}`, pod: { namespace: namespaceName, labels } }
  }
  const labelled = (name: string) => ({ 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': 'random' })
  const own = Object.entries(stack.components).flatMap(([component, description]): Actor[] => {
    const companions = companionsOf(description).map((companion) => ({
      ...podIn(namespace, labelled(`${component}-${companion}`)),
      component,
      companion,
    }))
    if (description.kind === 'ingress')
      return [{ ...podIn(namespace, { 'acme.cert-manager.io/http01-solver': 'true' }), component, companion: 'acme' }]
    if (!('pod' in description) || isElsewhere(description)) return []
    const labels = { ...labelled(component), 'pod-template-hash': 'f00' }
    return [{ ...podIn(namespace, labels), component }, { ...podIn(namespace, labels), component }, ...companions]
  })
  return [
    ...own,
    { ...podIn('ingress', { app: 'traefik' }), foreign: 'controller' },
    { ...podIn('ingress-nginx', { 'app.kubernetes.io/name': 'ingress-nginx' }), foreign: 'controller' },
    { ...podIn('monitoring', { app: 'prometheus' }), foreign: 'prometheus' },
    { ...podIn('observability', {}), foreign: 'prometheus' },
    { ...podIn('kube-system', { 'k8s-app': 'kube-dns' }), foreign: 'dns' },
    { ...podIn('istio-system', { app: 'istiod' }), foreign: 'mesh' },
    { ...podIn('linkerd', { 'linkerd.io/control-plane-component': 'destination' }), foreign: 'mesh' },
    { ...podIn('messaging', { app: 'kafka' }), foreign: 'messaging' },
    { ...podIn(namespace, { app: 'stranger' }), foreign: 'stranger' },
    { ...podIn('elsewhere', labelled('service-0')), foreign: 'stranger' },
    { ...podIn('ingress', { app: 'other' }), foreign: 'stranger' },
    ...[
      '203.0.113.9',
      '198.51.100.1',
      '169.254.169.254',
      '169.254.20.10',
      '192.168.7.7',
      '100.64.1.1',
      '2001:db8::1',
    ].map((address) => ({ address })),
  ]
}

function companionsOf(component: Component): readonly string[] {
  return [
    ...('backup' in component && component.backup !== undefined ? ['backup'] : []),
    ...(component.kind === 'broker' && component.form === 'brokers' ? ['topics'] : []),
  ]
}

function isElsewhere(component: Component | undefined): boolean {
  return component?.kind === 'broker' && component.form === 'external'
}

/** Every port that a component listens on, the other ports that policies mention, and one that is never used. */
function portsWorthTrying(stack: Stack): readonly Port[] {
  const listened = Object.values(stack.components).flatMap((component) => portsOf(component).map(({ port }) => port))
  const known = [
    53, 443, 4143, 5432, 6443, 8080, 8089, 8443, 8545, 8546, 9090, 9091, 9092, 9094, 15_001, 15_012, 21_000,
  ]
  const tcp = [...new Set([...listened, ...known])].map((port) => ({ port, protocol: 'TCP' as const }))
  return [...tcp, { port: 53, protocol: 'UDP' }, { port: 8080, protocol: 'UDP' }]
}

/** Whether a stack declares that `from` may call `to` on a port: both ends must allow it. */
function declaration(stack: Stack, from: Actor, to: Actor): (port: Port) => boolean {
  const met = from.pod === undefined || to.component === undefined ? [] : portsMet(stack, from, to)
  const throughMesh = stack.mesh === 'linkerd' && met.length > 0 ? [...met, 4143] : met
  const leavesFreely = isForeign(from)
  const entersFreely = isForeign(to)
  const outside = leavesFreely ? () => false : outsidePorts(stack, from, to)
  const open = openPorts(stack, to)
  return (port) => {
    const isMet = port.protocol === 'TCP' && throughMesh.includes(port.port)
    const leaves = leavesFreely || isMet || outside(port)
    const enters = entersFreely || isMet || (port.protocol === 'TCP' && open.includes(port.port))
    return leaves && enters
  }
}

/** Ports on which the description makes `from` a caller of `to`, a pod of the stack. */
function portsMet(stack: Stack, from: Actor, to: Actor): readonly number[] {
  const callee = stack.components[to.component ?? '']
  if (callee === undefined) return []
  const controlled = from.foreign === 'controller' ? controlledBy(stack, from) : []
  if (to.companion === 'acme') return controlled.some(({ tls }) => tls !== undefined && 'issuer' in tls) ? [8089] : []
  if (to.companion !== undefined) return []
  const portsFor = (caller: 'clients' | 'peers' | 'metrics') =>
    portsOf(callee).flatMap((port) => (port.callers.includes(caller) ? [port.port] : []))
  if (from.foreign === 'prometheus') return isRead(stack, from) ? portsFor('metrics') : []
  if (from.foreign === 'controller') {
    const routes = controlled.flatMap((ingress) => ingress.routes).filter(({ component }) => component === to.component)
    return portsOf(callee).flatMap(({ name, port }) => (routes.some((route) => route.port === name) ? [port] : []))
  }
  const caller = stack.components[from.component ?? '']
  if (caller === undefined) return []
  const isSame = from.component === to.component
  if (from.companion === 'topics') return isSame ? portsFor('clients') : []
  if (from.companion === 'backup') {
    if (!isSame || backupMethod(caller) !== 'archive') return []
    return [...portsFor('clients'), ...(callee.kind === 'chain' ? [callee.ports.metrics] : [])]
  }
  if (from.companion !== undefined) return []
  if (isSame) return portsFor('peers')
  if (!calledBy(caller).includes(to.component ?? '')) return []
  const sidecars = 'pod' in callee ? Object.values(callee.pod.sidecars) : []
  return [...portsFor('clients'), ...sidecars.flatMap(({ ports }) => Object.values(ports))]
}

function controlledBy(stack: Stack, controller: Actor): readonly ComponentOf<'ingress'>[] {
  return Object.values(stack.components).filter(
    (component) => component.kind === 'ingress' && component.controller.namespace === controller.pod?.namespace,
  ) as readonly ComponentOf<'ingress'>[]
}

function isRead(stack: Stack, prometheus: Actor): boolean {
  return Object.values(stack.components).some(
    (component) => component.kind === 'monitoring' && component.namespace === prometheus.pod?.namespace,
  )
}

function backupMethod(component: Component): string | undefined {
  return 'backup' in component ? component.backup?.method : undefined
}

function calledBy(caller: Component): readonly string[] {
  return 'talksTo' in caller ? [...caller.needs, ...caller.talksTo] : []
}

/** Ports on which the egress of a pod of the stack is open towards `to`, whatever `to` is. */
function outsidePorts(stack: Stack, from: Actor, to: Actor): (port: Port) => boolean {
  const isDns = isPrivate(to) || to.address === '169.254.20.10'
  const tcp = [
    ...(stack.mesh !== 'none' && to.pod?.namespace === meshNamespaces[stack.mesh] ? meshPorts[stack.mesh] : []),
    ...callerPorts(stack, from, to),
  ]
  return ({ port, protocol }) => (isDns && port === 53) || (protocol === 'TCP' && tcp.includes(port))
}

function callerPorts(stack: Stack, from: Actor, to: Actor): readonly number[] {
  const caller = stack.components[from.component ?? '']
  if (caller === undefined || !('pod' in caller)) return []
  if (from.companion === 'backup')
    return backupMethod(caller) === 'snapshot' && !/:|^169\.254\./.test(to.address) ? [443, 6443] : []
  const apiPorts = isPrivate(to) ? [443, 6443] : []
  if (from.companion !== undefined) return []
  const asksApi = caller.pod.rights.length > 0
  return [
    ...(asksApi ? apiPorts : []),
    ...caller.egress.flatMap(({ cidr, ports }) => (insideOf[cidr]?.(to.address) ? ports : [])),
    ...(calledBy(caller).some((name) => isElsewhere(stack.components[name])) ? externalBrokerPorts(to) : []),
  ]
}

function isPrivate({ address }: Actor): boolean {
  return /^(10|100\.64|192\.168)\./.test(address)
}

/** The address blocks that random stacks declare, as conditions on the addresses above. */
const insideOf: Readonly<Record<string, (address: string) => boolean>> = {
  '0.0.0.0/0': (address) => ['203.0.113.9', '198.51.100.1'].includes(address),
  '203.0.113.0/24': (address) => address === '203.0.113.9',
  '10.244.0.0/16': (address) => address.startsWith('10.244.'),
  '192.168.7.0/24': (address) => address === '192.168.7.7',
  '::/0': (address) => address.includes(':'),
}

/**
 * Ports of external brokers: those outside the cluster may have any address, those behind a Service are in its
 * namespace.
 */
function externalBrokerPorts({ foreign, address }: Actor): readonly number[] {
  const isAnywhere = !address.startsWith('169.254.') && !address.includes(':')
  return [...(isAnywhere ? [9094] : []), ...(foreign === 'messaging' ? [9092] : [])]
}

/** Ports that any caller may use, because a load balancer exposes them. */
function openPorts(stack: Stack, { component = '', companion }: Actor): readonly number[] {
  const chain = stack.components[component]
  if (chain?.kind !== 'chain' || companion !== undefined) return []
  return (['p2p', 'rpc', 'ws'] as const).flatMap((name) => (chain.loadBalancers[name] ? [chain.ports[name]] : []))
}

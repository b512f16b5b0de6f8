import { checkedWorkloads } from '@windlass/stack/checked-workloads'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { addressesOf } from '@windlass/stack/external-chain'
import type { Stack } from '@windlass/stack/stack'
import { namespaceOf } from '../../object/context.ts'
import { portsOf } from '../../object/ports.ts'
import { linkLocalBlock } from '../../object/unrouted-blocks.ts'
import { watcherOf } from '../../object/with-watcher.ts'
import { serviceProbes } from '../../service-health.ts'
import { listenerPorts } from '../ingress/gateway-form.ts'
import { type Edge, everyAddress, type ForeignPods, podsOf, tcp } from './edge.ts'
import { anyKubernetesApiEdge, clientEdges } from './edges-outside.ts'

const kubeletPort = 10_250

/** The connections of a watcher: to the ports that gates ask, to the Kubernetes API, and to its receivers. None for other components. */
export function watcherEdges(stack: Stack, name: string, component: Component): readonly Edge[] {
  const made = watcherOf(component)
  if (made === undefined) return []
  const { watcher, described } = made
  const from = podsOf(stack, name)
  const others = Object.entries(described)
  const addresses = [
    ...watcher.notify.flatMap((receiver) => ('api' in receiver ? receiver.api : [])),
    ...others
      .flatMap(([, one]) => (one.kind === 'chain' ? [one.reference].flat() : []))
      .filter((address) => typeof address === 'string'),
    ...others.flatMap(([, one]) => (one.kind === 'validator' && one.beaconNodes) || []),
    ...Object.values(stack.externalChains ?? {})
      .flatMap(({ nodes, reference }) => [
        ...[reference].flat(),
        ...Object.values(nodes).flatMap((node) => Object.values(addressesOf(node))),
      ])
      .filter((address) => typeof address === 'string'),
  ]
  const anywhere = { kind: 'addresses', cidr: everyAddress, except: [linkLocalBlock] } as const
  const neighbours = { kind: 'foreign', title: 'adopted nodes', namespace: namespaceOf(stack), labels: {} } as const
  const hasAdopted = others.some(([, one]) => 'chains' in one && one.chains !== undefined)
  return [
    ...others.flatMap(([other, one]) => {
      const ports = tcp(...new Set([...askedPorts(one), ...checkedPorts(other, described)]))
      return ports.length === 0 ? [] : { from, to: podsOf(stack, other), ports, why: 'checks its health' }
    }),
    ...(hasAdopted ? [{ from, to: neighbours, ports: [], why: 'checks their health' }] : []),
    anyKubernetesApiEdge(from),
    { from, to: anywhere, ports: tcp(443), why: 'sends messages' },
    ...clientEdges(from, addresses, namespaceOf(stack)),
    ...(watcher.volumeUsage === 'none'
      ? []
      : [{ from, to: anywhere, ports: tcp(kubeletPort), why: 'the usage of volumes' }]),
  ]
}

/** A watcher calls the address of an ingress. Most clusters turn that into a pod of the controller before they apply a policy. */
export function watcherIngressEdges(
  stack: Stack,
  ingress: ComponentOf<'ingress'>,
  controller: ForeignPods,
): readonly Edge[] {
  const ports = tcp(listenerPorts[ingress.controller.kind][ingress.tls ? 'https' : 'http'])
  return Object.entries(stack.components)
    .filter(([, component]) => watcherOf(component))
    .map(([name]) => ({ from: podsOf(stack, name), to: controller, ports, why: 'checks its routes' }))
}

/** The watcher also queries a replica for a routed check, if the ingress asks for a password. */
function checkedPorts(name: string, components: Stack['components']): readonly number[] {
  const component = components[name]
  const checks = checkedWorkloads(components).find((one) => one.name === name)?.checks || []
  const ports = component ? portsOf(component) : []
  return ports.filter((one) => checks.some(({ port }) => port === one.name)).map(({ port }) => port)
}

/** A database without a probe, a cache and a broker are never called. */
function askedPorts(component: Component): readonly number[] {
  const named = (...names: readonly (string | undefined)[]) =>
    portsOf(component).flatMap(({ name, port }) => (names.includes(name) ? port : []))
  switch (component.kind) {
    case 'chain':
      return component.facts ? named('rpc') : named('rpc', 'metrics', 'beacon')
    case 'detector':
      return named('api')
    case 'database':
      return named(serviceProbes(component).ready?.port)
    case 'service':
      return named(serviceProbes(component).ready?.port, component.follows?.port)
    default:
      return []
  }
}

import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { namespaceComponent, rulesOf as namespaceRulesOf } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import type { INetworkPolicy, INetworkPolicyPeer } from 'kubernetes-models/networking.k8s.io/v1'
import { labelsOf, ownPrefix } from '../../object/context.ts'
import type { Manifest, OwnedObject } from '../../object/object.ts'
import type { Callee, Caller, Edge, EdgePort, OwnPods } from './edge.ts'
import { edgesOf } from './edges.ts'

/** Annotation that explains the addresses in a policy, which do not show their purpose. */
export const addressesAnnotation = `${ownPrefix}/addresses`

/** The edges that one policy allows: all that start or end at its pods. */
interface Share {
  readonly pods: OwnPods
  readonly incoming: Edge[]
  readonly outgoing: Edge[]
}

/** The other party of an edge, with its ports. */
interface Allowance {
  readonly peer: Caller | Callee
  readonly ports: readonly EdgePort[]
}

/**
 * The network policies of a stack: they allow its edges and nothing else. An edge is in the policy of each end that
 * belongs to the stack, so neither side can be forgotten.
 *
 * Ports are numbers: addresses have no named ports, and not every network plugin resolves the named ports of pods for
 * egress.
 */
export function networkPolicies(stack: Stack, namespace: string): readonly OwnedObject[] {
  // A policy for a single component would cut it off from the pods of others, which no edge describes.
  if (!namespaceRulesOf(stack).defaultDeny) return []
  const shares = sharesOf(edgesOf(stack))
  return [
    { component: namespaceComponent, object: defaultDeny(stack, namespace) },
    ...shares.map((share) => ({ component: share.pods.component, object: policyOf(stack, namespace, share) })),
  ]
}

/** Groups the edges by policy, sorted by its name. */
function sharesOf(edges: readonly Edge[]): readonly Share[] {
  const shares = new Map<string, Share>()
  const shareOf = (pods: OwnPods) => {
    const share = shares.get(pods.policy) ?? { pods, incoming: [], outgoing: [] }
    shares.set(pods.policy, share)
    return share
  }
  for (const edge of edges) {
    if (edge.to.kind === 'own') shareOf(edge.to).incoming.push(edge)
    if (edge.from.kind === 'own') shareOf(edge.from).outgoing.push(edge)
  }
  return [...shares.values()].toSorted((one, other) => (one.pods.policy < other.pods.policy ? -1 : 1))
}

function defaultDeny(stack: Stack, namespace: string): Manifest<INetworkPolicy> {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: {
      name: `${stack.name}-default-deny`,
      namespace,
      labels: labelsOf(stack, namespaceComponent, namespaceComponent),
    },
    spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
  }
}

function policyOf(stack: Stack, namespace: string, share: Share): Manifest<INetworkPolicy> {
  const { pods, incoming, outgoing } = share
  const kind = stack.components[pods.component]?.kind ?? namespaceComponent
  const callers = incoming.map(({ from, ...edge }) => ({ ...edge, peer: from }))
  const callees = outgoing.map(({ to, ...edge }) => ({ ...edge, peer: to }))
  const addresses = addressLines([...callees, ...callers])
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: omitEmpty({
      name: pods.policy,
      namespace,
      labels: labelsOf(stack, pods.component, kind),
      annotations: addresses.length > 0 ? { [addressesAnnotation]: addresses.join('\n') } : undefined,
    }),
    spec: {
      podSelector: selectorOfLabels(pods.labels),
      policyTypes: ['Ingress', 'Egress'],
      ...omitEmpty({ ingress: rulesOf(callers, 'from'), egress: rulesOf(callees, 'to') }),
    },
  }
}

/** Explains the address blocks at the other end of the edges, with one line per purpose. */
function addressLines(edges: readonly (Allowance & Pick<Edge, 'why'>)[]): readonly string[] {
  const byPurpose = Map.groupBy(edges, ({ ports, why }) => {
    const numbers = new Set(ports.map(({ port }) => port))
    return `port ${[...numbers].join(', ')}: ${why}`
  })
  return [...byPurpose].flatMap(([purpose, group]) => {
    const blocks = group.flatMap(({ peer }) => (peer.kind === 'addresses' ? [peer.cidr] : []))
    return blocks.length === 0 ? [] : [`${blocks.join(', ')} ${purpose}`]
  })
}

/** Merges peers with the same ports into one rule. A rule without peers or ports allows all of them. */
function rulesOf(allowances: readonly Allowance[], side: 'from' | 'to') {
  const byPeer = Map.groupBy(allowances, ({ peer }) => keyOf(peer))
  const merged = [...byPeer]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    // All of a group have the same peer; there is none if every peer is allowed.
    .map(([, group]) => ({
      peers: group.slice(0, 1).flatMap(({ peer }) => peerOf(peer) ?? []),
      ports: distinctPorts(group),
    }))
  const byPorts = Map.groupBy(merged, ({ peers, ports }) => [peers.length, ...ports.map(portKey)].join())
  return [...byPorts.values()].map((group) => {
    const peers = group.flatMap((rule) => rule.peers)
    const ports = [...(group[0]?.ports ?? [])]
    return omitEmpty({ [side]: peers, ports })
  })
}

/** Key by which different peers are distinguished. */
function keyOf(party: Caller | Callee): string {
  switch (party.kind) {
    case 'anyone':
      return ''
    case 'addresses':
      return `addresses ${party.cidr} ${party.except.join()}`
    case 'foreign':
      return `foreign ${party.namespace ?? ''} ${Object.entries(party.labels).join()}`
    case 'own':
      return `own ${party.policy}`
  }
}

function distinctPorts(allowances: readonly Allowance[]): readonly EdgePort[] {
  const distinct = new Map(allowances.flatMap(({ ports }) => ports.map((port) => [portKey(port), port])))
  return [...distinct.values()].toSorted(
    (one, other) => one.port - other.port || (one.protocol < other.protocol ? -1 : 1),
  )
}

function portKey({ protocol, port }: EdgePort): string {
  return `${protocol} ${port}`
}

function peerOf(party: Caller | Callee): INetworkPolicyPeer | undefined {
  switch (party.kind) {
    case 'anyone':
      return undefined
    case 'own':
      return { podSelector: selectorOfLabels(party.labels) }
    case 'foreign':
      return {
        namespaceSelector:
          party.namespace === undefined ? {} : { matchLabels: { 'kubernetes.io/metadata.name': party.namespace } },
        ...omitEmpty({ podSelector: selectorOfLabels(party.labels) }),
      }
    case 'addresses':
      return { ipBlock: omitEmpty({ cidr: party.cidr, except: [...party.except] }) }
  }
}

function selectorOfLabels(labels: OwnPods['labels']) {
  return Object.keys(labels).length === 0 ? {} : { matchLabels: { ...labels } }
}

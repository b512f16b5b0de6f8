import type { ComponentOf } from '@windlass/stack/component'
import type { Egress } from '@windlass/stack/egress'
import { outsidePeersOf, parsePeer } from '@windlass/stack/peers'
import type { Elsewhere, Stack } from '@windlass/stack/stack'
import { linkLocalBlock, privateBlocks, unroutedBlocks } from '../../object/unrouted-blocks.ts'
import { type AddressBlock, type Edge, everyAddress, everyPodOf, type OwnPods, tcp } from './edge.ts'

/** Blocks that are excluded from a block that stands for the whole internet. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  [everyAddress]: unroutedBlocks,
  // Unique local addresses (RFC 4193), which include the metadata services of clouds, and link-local addresses.
  '::/0': ['fc00::/7', 'fe80::/10'],
}

/** Connections to the addresses that a component declares under `egress`. */
export function egressEdges(from: OwnPods, egress: readonly Egress[]): readonly Edge[] {
  return egress.map(({ cidr, ports, why }) => ({
    from,
    to: { kind: 'addresses', cidr, except: exceptions[cidr] ?? [] },
    ports: tcp(...ports),
    why,
  }))
}

/** The ports of a chain that load balancers expose. Callers may have any address, including private ones. */
export function publicEdges(to: OwnPods, { loadBalancers, ports }: ComponentOf<'chain'>): readonly Edge[] {
  return (['p2p', 'rpc', 'ws'] as const).flatMap((name) =>
    loadBalancers[name]
      ? [{ from: { kind: 'anyone' }, to, ports: tcp(ports[name]), why: `the public load balancer of ${name}` }]
      : [],
  )
}

/** Connections of a chain to its nodes in other clusters, which may have any address, also a private one. */
export function otherClusterEdges(from: OwnPods, others: Elsewhere[string] = []): readonly Edge[] {
  // `/dns4/node.eu.example.org/tcp/30303`
  const ports = new Set(others.flatMap(({ peer }) => (peer === undefined ? [] : Number(peer.split('/').at(-1)))))
  if (ports.size === 0) return []
  const to = { kind: 'addresses', cidr: everyAddress, except: [linkLocalBlock] } as const
  return [{ from, to, ports: tcp(...ports), why: 'its nodes in other clusters' }]
}

/** Connections of a chain to its peers outside the stack. */
export function outsidePeerEdges(from: OwnPods, chain: ComponentOf<'chain'>): readonly Edge[] {
  const hosts = outsidePeersOf(chain).flatMap((address) => parsePeer(address) ?? [])
  return hostEdges({ from, hosts, title: 'its outside peers', why: 'its peers outside the stack' })
}

/** Connections to existing brokers, on the ports of their bootstrap addresses. */
export function externalBrokerEdges(
  from: OwnPods,
  name: string,
  { bootstrap }: ComponentOf<'broker'>,
  namespace: string,
): readonly Edge[] {
  const hosts = bootstrap.map((address) => {
    const [, host = '', port = ''] = /^(.*):(\d+)$/.exec(address) ?? []
    return { host, port: Number(port) }
  })
  // A Service of the namespace may lead to its pods, or to brokers outside.
  const both = hosts.flatMap((host) => [host, qualified(host, namespace)])
  return hostEdges({ from, hosts: both, title: name, why: `the brokers of ${name}` })
}

/** Connections of a detector to nodes and services that are not part of the stack. */
export function detectorEdges(from: OwnPods, detector: ComponentOf<'detector'>): readonly Edge[] {
  const sources = detector.sources.flatMap((source) => {
    if (source.kind === 'etherscan') return [secretHost]
    if (source.kind !== 'external-node') return []
    return [...source.urls.map(hostOf), ...(source.urlSecret === undefined ? [] : [secretHost])]
  })
  const redis = detector.redis === undefined ? [] : [hostOf(detector.redis.url)]
  const receivers = [...detector.webhooks.map(({ url }) => hostOf(url)), ...(detector.sentry ? [secretHost] : [])]
  return [
    ...hostEdges({ from, hosts: sources, title: 'the nodes that it follows', why: 'reads transactions' }),
    ...hostEdges({ from, hosts: redis, title: 'its Redis', why: 'shares anomalies' }),
    ...hostEdges({ from, hosts: receivers, title: 'the receivers of alerts', why: 'sends alerts and errors' }),
  ]
}

/** Connections of a client of Ethereum to the URLs among `words`. */
export function clientEdges(from: OwnPods, words: readonly string[], namespace: string): readonly Edge[] {
  const hosts = words
    .flatMap((word) => word.match(/\b(https?|wss?):\/\/[^\s,]+/g) ?? [])
    .filter((url) => URL.canParse(url))
    .map(hostOf)
    .filter(({ host }) => !/^(localhost$|127\.|\[::1\])/.test(host))
    .map((host) => qualified(host, namespace))
  return hostEdges({ from, hosts, title: 'what its description names', why: 'calls what its description names' })
}

/** Connections to the server that keeps copies of backups. */
export function copiesEdges(from: OwnPods, to: string): readonly Edge[] {
  if (to.startsWith('claim:')) return []
  const hosts = [hostOf(to.replace(/^(s3|rest):/, ''))]
  return hostEdges({ from, hosts, title: 'the copies', why: 'copies backups' })
}

interface Host {
  readonly host: string
  readonly port: number
}

/** A host whose address is secret or unknown. */
const secretHost: Host = { host: '', port: 443 }

const usualPorts: Readonly<Record<string, number>> = {
  'sftp:': 22,
  'https:': 443,
  'wss:': 443,
  'redis:': 6379,
  'rediss:': 6379,
}

/** A name without dots is a Service of the stack's own namespace. */
function qualified({ host, port }: Host, namespace: string): Host {
  return { host: /[.:]/.test(host) ? host : `${host}.${namespace}.svc`, port }
}

function hostOf(url: string): Host {
  const { hostname, port, protocol } = new URL(url)
  return { host: hostname, port: port === '' ? (usualPorts[protocol] ?? 80) : Number(port) }
}

/**
 * Connections to hosts outside the stack.
 *
 * Policies cannot use host names, and brokers have other addresses than the bootstrap ones, so any address is allowed.
 * The name of a Service of the cluster, such as `kafka.messaging.svc`, contains the namespace: then its pods are
 * allowed instead, because address blocks do not match pods in every cluster.
 */
function hostEdges(options: {
  readonly from: OwnPods
  readonly hosts: readonly Host[]
  readonly title: string
  readonly why: string
}): readonly Edge[] {
  const { from, hosts, title, why } = options
  const sixPorts = new Set(hosts.filter(({ host }) => host.startsWith('[')).map(({ port }) => port))
  // Only for hosts that are written as IPv6 addresses. The second block is the metadata service of AWS.
  const to = { kind: 'addresses', cidr: '::/0', except: ['fe80::/10', 'fd00:ec2::/32'] } as const
  const six = sixPorts.size === 0 ? [] : [{ from, to, ports: tcp(...sixPorts), why }]
  const addresses = hosts.map(({ host, port }) => ({
    port,
    namespace: /^[^.]+\.([^.]+)\.svc(\.|$)/.exec(host)?.[1],
  }))
  const byNamespace = Map.groupBy(addresses, ({ namespace }) => namespace)
  const others = [...byNamespace].map(
    ([namespace, group]): Edge => ({
      from,
      to:
        namespace === undefined
          ? { kind: 'addresses', cidr: everyAddress, except: [linkLocalBlock] }
          : { kind: 'foreign', title, namespace, labels: {} },
      ports: tcp(...new Set(group.map(({ port }) => port))),
      why,
    }),
  )
  return [...others, ...six]
}

/**
 * Addresses at which NodeLocal DNSCache answers on each node that runs it: its own, and that of the cluster's DNS
 * Service. Only the cluster knows the latter, so all ranges of Service addresses are listed: the private ones, and the
 * one of GKE.
 */
const nodeLocalDns = ['169.254.20.10/32', ...privateBlocks, '34.118.224.0/20']

/** Every pod resolves names, at the DNS pods of the cluster or at the DNS cache of its own node. */
export function dnsEdges(stack: Stack): readonly Edge[] {
  const from = everyPodOf(stack, 'allow-dns')
  const ports = [{ port: 53, protocol: 'UDP' } as const, ...tcp(53)]
  const why = 'DNS lookups'
  return [
    { from, to: { kind: 'foreign', title: 'DNS', namespace: 'kube-system', labels: {} }, ports, why },
    ...nodeLocalDns.map((cidr): Edge => ({ from, to: { kind: 'addresses', cidr, except: [] }, ports, why })),
  ]
}

/**
 * Clients of the Kubernetes API reach it at a private address, on the ports API servers listen on.
 *
 * Only the cluster knows the addresses of the API server, and a policy sees these and not the address of its Service.
 * If they are public, as in some hosted clusters, a component declares them under `egress`.
 */
export function kubernetesApiEdges(from: OwnPods): readonly Edge[] {
  return privateBlocks.map((cidr) => apiEdge(from, { kind: 'addresses', cidr, except: [] }))
}

/** The Kubernetes API at any address, for pods that only run a script of Windlass and have no `egress` of their own. */
export function anyKubernetesApiEdge(from: OwnPods): Edge {
  return apiEdge(from, { kind: 'addresses', cidr: everyAddress, except: [linkLocalBlock] })
}

function apiEdge(from: OwnPods, to: AddressBlock): Edge {
  return { from, to, ports: tcp(443, 6443), why: 'the Kubernetes API' }
}

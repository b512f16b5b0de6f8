import type { StackDescription } from '@windlass/stack/description'
import type { Stack } from '@windlass/stack/stack'
import { describe, expect, it } from 'vitest'
import { namespaceOf } from '../../object/context.ts'
import { stackOf } from '../testing/stack-of.ts'
import type { Callee, Caller, Edge } from './edge.ts'
import { edgesOf } from './edges.ts'

type Components = StackDescription['components']
type Ingress = Extract<Components[string], { kind: 'ingress' }>

const image = 'ghcr.io/example/program:1.0.0'
const web = { kind: 'service', image, ports: { http: 8080 } } as const

/** One line per edge, without the edges of every pod: `web > cache: 6379 (needs cache)`. */
function edgesIn(components: Components, mesh?: Stack['mesh']): readonly string[] {
  return edgesOf(stackOf(components, mesh)).flatMap((edge) => (isOfEveryPod(edge) ? [] : [lineOf(edge)]))
}

function isOfEveryPod({ from }: Edge): boolean {
  return from.kind === 'own' && from.component === 'namespace'
}

function lineOf({ from, to, ports, why }: Edge): string {
  return `${partyOf(from)} > ${partyOf(to)}: ${ports.map(({ port }) => port).join(',')} (${why})`
}

function partyOf(party: Caller | Callee): string {
  switch (party.kind) {
    case 'own':
      return party.policy.replace(/^shop-/, '')
    case 'foreign':
      return `${party.namespace ?? '*'}/${Object.values(party.labels).join(',')}`
    case 'addresses':
      return [party.cidr, ...party.except].join(' -')
    case 'anyone':
      return 'anyone'
  }
}

describe('a component that refers to another', () => {
  it('may call its client ports, whether it waits for it or not', () => {
    expect(
      edgesIn({
        web: { ...web, needs: ['cache'], talksTo: ['node'] },
        cache: { kind: 'cache' },
        node: { kind: 'chain', loadBalancers: { p2p: false } },
      }),
    ).toEqual([
      'node > node: 8545 (its other replicas)',
      'web > cache: 6379 (needs cache)',
      'web > node: 8546,8547 (calls node)',
    ])
  })

  it('has one connection to it if it both needs and calls it', () => {
    const edges = edgesIn({ web: { ...web, needs: ['other'], talksTo: ['other'] }, other: web })
    expect(edges).toEqual(['web > other: 8080 (needs other)'])
  })

  it('may call its sidecars too', () => {
    const other = { ...web, pod: { sidecars: { proxy: { image, ports: { proxy: 15_001 } } } } }
    expect(edgesIn({ web: { ...web, talksTo: ['other'] }, other })).toEqual(['web > other: 8080,15001 (calls other)'])
  })

  it('has no connection to a component without ports, such as a job, or without pods, such as monitoring', () => {
    const edges = edgesIn({
      web: { kind: 'service', image, needs: ['job', 'monitoring', 'extra'] },
      job: { kind: 'job', image },
      monitoring: { kind: 'monitoring' },
      extra: { kind: 'manifests', objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'extra' } }] },
    })
    expect(edges).toEqual([])
  })

  it('has no connection if it has no pods itself, such as an ingress', () => {
    const entry: Ingress = {
      kind: 'ingress',
      host: 'a.example.com',
      needs: ['other', 'web'],
      routes: [{ component: 'web', port: 'http' }],
    }
    expect(edgesIn({ web, other: web, entry })).toEqual([
      'ingress-nginx/ingress-nginx > web: 8080 (routes a.example.com/)',
    ])
  })
})

describe('replicas', () => {
  it('of a database may call each other on its ports, if there are several', () => {
    const mongo = { kind: 'database', image, ports: { mongodb: 27_017 } } as const
    expect(edgesIn({ mongo })).toEqual([])
    expect(edgesIn({ mongo: { ...mongo, replicas: 3 } })).toEqual(['mongo > mongo: 27017 (its other replicas)'])
  })

  it('of a cache may call each other if it has Sentinels', () => {
    expect(edgesIn({ cache: { kind: 'cache' } })).toEqual([])
    expect(edgesIn({ cache: { kind: 'cache', replicas: 3 } })).toEqual([
      'cache > cache: 6379,26379 (its other replicas)',
    ])
  })

  it('of a service may not call each other', () => {
    expect(edgesIn({ web: { ...web, replicas: 3 } })).toEqual([])
  })
})

describe('Kafka', () => {
  it('of the stack accepts its clients, its own brokers and the job that creates topics', () => {
    const kafka = { kind: 'broker', topics: { blocks: {} } } as const
    expect(edgesIn({ web: { ...web, needs: ['kafka'] }, kafka })).toEqual([
      'kafka > kafka: 9092,9093 (its other replicas)',
      'kafka-topics > kafka: 9092 (creates the topics)',
      'web > kafka: 9092 (needs kafka)',
    ])
  })

  it('with a bare name is called at any address, and in the namespace of the stack', () => {
    const bootstrap = ['orders-kafka-bootstrap:9092']
    const stack = stackOf({ web: { ...web, needs: ['kafka'] }, kafka: { kind: 'broker', form: 'external', bootstrap } })
    const callees = edgesOf(stack).flatMap(({ why, to }) => (why === 'the brokers of kafka' ? to : []))
    expect(callees).toMatchObject([{ kind: 'addresses' }, { kind: 'foreign', namespace: namespaceOf(stack) }])
  })

  it('outside the cluster is called at any address, on the ports of its bootstrap addresses', () => {
    const bootstrap = ['a.example.com:9092', 'b.example.com:9094', '192.0.2.7:9092']
    expect(
      edgesIn({ web: { ...web, needs: ['kafka'] }, kafka: { kind: 'broker', form: 'external', bootstrap } }),
    ).toEqual(['web > 0.0.0.0/0 -169.254.0.0/16: 9092,9094 (the brokers of kafka)'])
  })

  it('elsewhere in the cluster is called in its namespace', () => {
    const bootstrap = ['kafka-bootstrap.messaging.svc.cluster.local:9092', 'kafka.streams.svc:9093']
    expect(
      edgesIn({ web: { ...web, needs: ['kafka'] }, kafka: { kind: 'broker', form: 'external', bootstrap } }),
    ).toEqual(['web > messaging/: 9092 (the brokers of kafka)', 'web > streams/: 9093 (the brokers of kafka)'])
  })
})

describe('the outside', () => {
  it('has the nodes of a chain that run in other clusters', () => {
    const peer = '/dns4/node.eu.example.org/tcp/30303'
    const stack = { ...stackOf({ node: { kind: 'chain' } }), elsewhere: { node: [{ cluster: 'eu', nodes: 3, peer }] } }
    const edge = 'node > 0.0.0.0/0 -169.254.0.0/16: 30303 (its nodes in other clusters)'
    expect(edgesOf(stack).map(lineOf)).toContain(edge)
  })

  it('is called at the declared addresses, without private and cloud metadata addresses', () => {
    const egress = [
      { why: 'Prices' },
      { cidr: '10.20.0.0/16', ports: [5432, 6432], why: 'The ledger' },
      { cidr: '::/0', why: 'Prices' },
    ]
    expect(edgesIn({ web: { ...web, egress } })).toEqual([
      'web > 0.0.0.0/0 -10.0.0.0/8 -100.64.0.0/10 -169.254.0.0/16 -172.16.0.0/12 -192.168.0.0/16: 443 (Prices)',
      'web > 10.20.0.0/16: 5432,6432 (The ledger)',
      'web > ::/0 -fc00::/7 -fe80::/10: 443 (Prices)',
    ])
  })

  it('may call the ports of load balancers', () => {
    const node = (loadBalancers: object) => ({ node: { kind: 'chain', loadBalancers } as const })
    expect(edgesIn(node({}))).toEqual(['node > node: 8545 (its other replicas)'])
    expect(edgesIn(node({ p2p: true }))).toContain('anyone > node: 8545 (the public load balancer of p2p)')
    expect(edgesIn(node({ p2p: false, rpc: true, ws: true }))).toEqual([
      'node > node: 8545 (its other replicas)',
      'anyone > node: 8546 (the public load balancer of rpc)',
      'anyone > node: 8547 (the public load balancer of ws)',
    ])
  })

  it('may only call the ports of routes, through the pods of the controller', () => {
    const controller: Ingress['controller'] = { kind: 'traefik', namespace: 'ingress' }
    const entry: Ingress = {
      kind: 'ingress',
      host: 'a.example.com',
      routes: [{ path: '/api', component: 'other', port: 'http' }],
    }
    const other = { ...web, ports: { http: 8080, admin: 8081 } }
    expect(edgesIn({ other, entry: { ...entry, controller } })).toEqual([
      'ingress/traefik > other: 8080 (routes a.example.com/api)',
    ])
    const labels = { app: 'traefik', tier: 'edge' }
    expect(edgesIn({ other, entry: { ...entry, controller: { ...controller, labels } } })).toEqual([
      'ingress/traefik,edge > other: 8080 (routes a.example.com/api)',
    ])
    // A controller on the host network, or a load balancer that calls pods directly.
    expect(edgesIn({ other, entry: { ...entry, controller: { ...controller, addresses: ['10.0.0.0/16'] } } })).toEqual([
      'ingress/traefik > other: 8080 (routes a.example.com/api)',
      '10.0.0.0/16 > other: 8080 (routes a.example.com/api)',
    ])
  })

  it('can reach the ACME solver pods of cert-manager if the certificate comes from it', () => {
    const entry: Ingress = {
      kind: 'ingress',
      host: 'a.example.com',
      tls: { issuer: 'letsencrypt' },
      routes: [{ component: 'web', port: 'http' }],
    }
    expect(edgesIn({ web, entry })).toContain(
      'ingress-nginx/ingress-nginx > entry-acme: 8089 (ACME challenges for a.example.com)',
    )
    expect(edgesIn({ web, entry: { ...entry, tls: { secret: 'certificate' } } })).toHaveLength(1)
  })
})

describe('monitoring', () => {
  const components = {
    web: { ...web, metrics: { port: 'http' } },
    plain: web,
    node: { kind: 'chain', loadBalancers: { p2p: false } },
    cache: { kind: 'cache' },
  } as const

  it('may only call metrics ports', () => {
    expect(edgesIn({ ...components, monitoring: { kind: 'monitoring', namespace: 'observability' } })).toEqual([
      'observability/ > web: 8080 (scrapes metrics)',
      'observability/ > node: 9090 (scrapes metrics)',
      'observability/ > cache: 9121 (scrapes metrics)',
      'node > node: 8545 (its other replicas)',
    ])
  })

  it('has no connections if the stack has no monitoring', () => {
    expect(edgesIn(components)).toEqual(['node > node: 8545 (its other replicas)'])
  })
})

describe('the Kubernetes API', () => {
  it('may be called by pods with permissions on it, at private addresses', () => {
    const rights = [{ resources: ['pods'], verbs: ['get'] }]
    expect(edgesIn({ web: { ...web, pod: { rights } } })).toEqual([
      'web > 10.0.0.0/8: 443,6443 (the Kubernetes API)',
      'web > 100.64.0.0/10: 443,6443 (the Kubernetes API)',
      'web > 172.16.0.0/12: 443,6443 (the Kubernetes API)',
      'web > 192.168.0.0/16: 443,6443 (the Kubernetes API)',
    ])
  })

  it('may be called at any address for snapshots, but not for archives, which come from the component', () => {
    const mongo = { kind: 'database', image, ports: { mongodb: 27_017 } } as const
    expect(edgesIn({ mongo: { ...mongo, backup: { method: 'snapshot' } } })).toContain(
      'mongo-backup > 0.0.0.0/0 -169.254.0.0/16: 443,6443 (the Kubernetes API)',
    )
    expect(edgesIn({ mongo: { ...mongo, backup: { method: 'archive', image, size: '1Gi' } } })).toEqual([
      'mongo-backup > mongo: 27017 (backs up mongo)',
    ])
  })

  it('is not needed for the backup of a chain, which its nodes stream on their metrics port', () => {
    const node = { kind: 'chain', image, backup: { method: 'archive', image, size: '1Gi' } } as const
    expect(edgesIn({ node })).toContain('node-backup > node: 8546,8547,9090 (backs up node)')
  })
})

describe('every pod', () => {
  const linesOfEveryPod = (mesh?: Stack['mesh']) => edgesOf(stackOf({ web }, mesh)).filter(isOfEveryPod).map(lineOf)

  it('may use the DNS of the cluster, and the cache on its machine', () => {
    expect(linesOfEveryPod()).toEqual([
      'allow-dns > kube-system/: 53,53 (DNS lookups)',
      'allow-dns > 169.254.20.10/32: 53,53 (DNS lookups)',
      ...['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16', '34.118.224.0/20'].map(
        (services) => `allow-dns > ${services}: 53,53 (DNS lookups)`,
      ),
    ])
  })

  it('has a mesh proxy that may call its control plane', () => {
    expect(linesOfEveryPod('istio')).toContain('allow-mesh > istio-system/: 15012 (the control plane of the mesh)')
    expect(linesOfEveryPod('linkerd')).toContain(
      'allow-mesh > linkerd/: 8080,8086,8090 (the control plane of the mesh)',
    )
  })

  it('of Linkerd accepts calls at its proxy, but not from outside', () => {
    const components: Components = {
      web: { ...web, needs: ['node'] },
      node: { kind: 'chain', loadBalancers: { p2p: true } },
    }
    expect(edgesIn(components, 'linkerd')).toEqual([
      'node > node: 8545,4143 (its other replicas)',
      'anyone > node: 8545 (the public load balancer of p2p)',
      'web > node: 8546,8547,4143 (needs node)',
    ])
    expect(edgesIn(components, 'istio')).toEqual(edgesIn(components))
  })
})

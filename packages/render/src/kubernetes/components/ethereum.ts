import { variableOfKey } from '@windlass/interfaces/process-environment'
import { originalNameOf } from '@windlass/stack/former-name'
import { syncsAnnotation } from '@windlass/target/ethereum-operations'
import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import type { IContainer, IEnvVar, IService } from 'kubernetes-models/v1'
import {
  type ClientCommand,
  type EthereumChain,
  ethereumCommands,
  ethereumPorts,
  furtherPorts,
  heapVariables,
  networkDirectory,
  networkFiles,
  quicPort,
} from '../../ethereum-commands.ts'
import { joinPeers } from '../../join-peers.ts'
import type { ComponentContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { headlessServiceOf } from '../../object/service-names.ts'
import { unroutedBlocks } from '../../object/unrouted-blocks.ts'
import { scriptText } from '../../script-text.ts'
import { unrenderable } from '../../unrenderable.ts'
import { componentSecrets } from '../objects/secrets.ts'
import { clusterService } from '../objects/services.ts'
import type { ComponentStorage } from '../objects/storage.ts'
import { type MainContainer, mainContainer, plainVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'
import { migrationSeconds, probeActions } from '../pods/probes.ts'

const taskDirectory = '/etc/windlass/tasks'

/** For what only connects peers. */
const helperResources = { requests: { cpu: '50m', memory: '64Mi' }, limits: { cpu: '1', memory: '1Gi' } }

/** The pods of an Ethereum chain, which have both clients, with an address for the peers of each. */
export function ethereumPods(context: ComponentContext<'chain'>, chain: EthereumChain, storage: ComponentStorage) {
  const dataDirectory = storage.mount.mountPath
  const { objectName, namespace, stack } = context
  const name = originalNameOf(stack, context.name)
  const { network, beacon, pod, addresses = [] } = chain
  const configMap = typeof network === 'string' ? undefined : network.configMap
  if (typeof network !== 'string' && configMap === undefined)
    throw unrenderable(name, 'its `network` does not name the `configMap` with its files')
  const { image } = beacon
  if (image === undefined) throw unrenderable(name, 'a custom `beacon` needs an `image`')
  const ports = ethereumPorts(chain)
  const isPrivate = configMap !== undefined
  const hosts = Array.from(
    { length: isPrivate ? chain.replicas : 0 },
    (_, ordinal) => `${objectName}-${ordinal}.${headlessServiceOf(stack, name)}.${namespace}.svc`,
  )
  const { execution, consensus } = ethereumCommands(name, chain, {
    isShared: false,
    port: (port) => String({ ...furtherPorts(chain, false), ...ports }[port as keyof typeof ports]),
    values: {
      data: dataDirectory,
      files: isPrivate ? networkDirectory : undefined,
      address: '$(POD_IP)',
      listen: '0.0.0.0',
      hosts: '*',
    },
    ordinal: `$(${ordinalVariable})`,
    nodes: hosts.map((host) => `${host}:${ports.p2p}`),
  })
  const secrets = componentSecrets(context, chain.secrets)
  // `resync` and `prune` create it while they run.
  const tasks = {
    volumes: [{ name: 'tasks', configMap: { name: `${objectName}-tasks`, optional: true } }],
    mounts: [{ name: 'tasks', mountPath: taskDirectory, readOnly: true }],
  }
  const env = [
    ...placeVariables,
    ...secrets.env,
    ...plainVariables({ ...heapVariables(chain.client, chain.resources), ...chain.env }),
  ]
  const client = { image: chain.image, env, resources: chain.resources }
  const { command, args, variables } = startOf(execution, { command: pod.command, addresses, hosts })
  const probes = probeActions({ probes: chain.probes, ports })
  const asksSync = chain.probes.ready === undefined
  const template = podTemplate({
    context,
    pod: {
      ...pod,
      command,
      annotations: asksSync ? { ...pod.annotations, [syncsAnnotation]: 'true' } : pod.annotations,
    },
    container: {
      ...client,
      name,
      args,
      env: [...env, ...plainVariables(variables)],
      probes: probes && asksSync ? { ...probes, ready: askSync(ports.beacon) } : probes,
    },
    storage,
    volumes: [secrets, networkFiles(configMap), tasks],
  })
  const { initContainers = [], containers } = template.spec
  const mounts = containers[0]?.volumeMounts ?? []
  const beside = (container: Omit<MainContainer, 'resources'> & Partial<MainContainer>, command?: string[]) =>
    mainContainer(
      { resources: helperResources, ...container },
      { ...pod, command, startupSeconds: migrationSeconds },
      mounts,
    )
  const files = [dataDirectory, `${taskDirectory}/$(${ordinalVariable})`, '/dev/termination-log']
  const prune = [...(pod.command ?? execution.entry ?? []), ...execution.prune]
  const prepare = [
    beside({ ...client, name: 'prepare', args: ['-c', scriptText('prepare-node'), name, ...files, ...prune] }, ['sh']),
    ...(execution.init ? [beside({ ...client, name: 'genesis', args: execution.init }, pod.command)] : []),
  ]
  const beaconStart = startOf(consensus, { command: beacon.command, addresses, hosts })
  const partner = beside(
    {
      name: 'beacon',
      image,
      args: beaconStart.args,
      env: [
        ...placeVariables,
        ...plainVariables({
          ...heapVariables(beacon.client, beacon.resources),
          ...beacon.env,
          ...beaconStart.variables,
        }),
      ],
      probes: probeActions({ probes: {}, ports: { beacon: ports.beacon } }),
      resources: beacon.resources,
    },
    beaconStart.command,
  )
  const peers = hosts.map((host) => `${host}:${ports.beacon}/${ports['beacon-p2p']}`)
  const introducer = beside({ name: 'peers', image, args: joinPeers(peers), env: placeVariables }, ['node'])
  const { p2p, rpc, ws, metrics, beacon: api, 'beacon-p2p': beaconPeers, 'beacon-metrics': beaconMetrics } = ports
  const preStopSeconds = (template.spec.terminationGracePeriodSeconds ?? 0) - pod.drainSeconds
  const spec = {
    ...template.spec,
    initContainers: [...prepare, ...initContainers],
    containers: [
      ...containers.map((container) => listening(container, preStopSeconds, { rpc, ws, metrics, p2p })),
      listening(partner, preStopSeconds, { beacon: api, 'beacon-metrics': beaconMetrics, 'beacon-p2p': beaconPeers }),
      ...(isPrivate && beacon.client === 'lodestar' ? [introducer] : []),
    ],
  }
  const reachable = Array.from({ length: chain.loadBalancers.p2p ? chain.replicas : 0 }, (_, ordinal) => ordinal)
  const forPeers = [
    ...['beacon', 'beacon-metrics'].map((port) => clusterService(context, [port])),
    ...reachable.map((ordinal) => peerAddress(context, ports, ordinal)),
    peerPolicy(context, ports, isPrivate),
  ]
  return { template: { ...template, spec }, supporting: secrets.objects, forPeers }
}

/** Where a client runs: its address, and the number of its replica. Nothing but its volume is writable. */
const ordinalVariable = variableOfKey('ordinal')
const placeVariables: readonly IEnvVar[] = [
  { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
  { name: ordinalVariable, valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } } },
  { name: 'HOME', value: '/data' },
]

/** Peers call the ports of these names: over TCP for blocks, over UDP to find each other. */
const isForPeers = (name: string) => name.endsWith('p2p')

function listening(container: IContainer, preStopSeconds: number, ports: Readonly<Record<string, number>>): IContainer {
  const entries = Object.entries(ports)
  return {
    ...container,
    ports: [
      ...entries.map(([name, containerPort]) => ({ name, containerPort })),
      ...peerPorts(ports)
        .filter(({ protocol }) => protocol === 'UDP')
        .map(({ name, port, protocol }) => ({ name, containerPort: port, protocol })),
    ],
    lifecycle: { preStop: { sleep: { seconds: preStopSeconds } } },
  }
}

/** Both protocols of the ports for peers, and QUIC of the consensus client. */
function peerPorts(ports: Readonly<Record<string, number>>) {
  return Object.entries(ports)
    .filter(([name]) => isForPeers(name))
    .flatMap(([name, port]) => [
      { name, port, protocol: 'TCP' as const },
      { name: `${name}-udp`, port, protocol: 'UDP' as const },
      ...(name === 'beacon-p2p' ? [{ name: 'beacon-quic', port: quicPort(port), protocol: 'UDP' as const }] : []),
    ])
}

/** An address outside the cluster for the peers of one replica: they have to reach the node that they found. */
function peerAddress(
  context: ComponentContext<'chain'>,
  ports: Readonly<Record<string, number>>,
  ordinal: number,
): Manifest<IService> {
  const { objectName, namespace, labels, selector } = context
  const pod = `${objectName}-${ordinal}`
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `${pod}-p2p`, namespace, labels },
    spec: {
      type: 'LoadBalancer',
      externalTrafficPolicy: 'Local',
      publishNotReadyAddresses: true,
      selector: { ...selector, 'statefulset.kubernetes.io/pod-name': pod },
      ports: peerPorts(ports).map(({ name, port, protocol }) => ({
        name,
        port,
        targetPort: port,
        protocol,
      })),
    },
  }
}

/** Most peers are strangers at any address and port. Those of a private network are the other replicas. */
function peerPolicy(
  context: ComponentContext<'chain'>,
  ports: Readonly<Record<string, number>>,
  isPrivate: boolean,
): Manifest<INetworkPolicy> {
  const { objectName, namespace, labels, selector } = context
  const replicas = [{ podSelector: { matchLabels: { ...selector } } }]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${objectName}-peers`, namespace, labels },
    spec: {
      podSelector: { matchLabels: { ...selector } },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [
        { from: replicas },
        ...(context.component.loadBalancers.p2p
          ? [{ ports: peerPorts(ports).map(({ port, protocol }) => ({ port, protocol })) }]
          : []),
      ],
      egress: [
        { to: replicas },
        ...(isPrivate ? [] : [{ to: [{ ipBlock: { cidr: '0.0.0.0/0', except: [...unroutedBlocks] } }] }]),
      ],
    },
  }
}

interface Start {
  /** The program, if the description names it. */
  readonly command: string[] | undefined
  /** Public address of each replica. */
  readonly addresses: readonly string[]
  /** Names of the replicas of a private network. */
  readonly hosts: readonly string[]
}

interface ClientStart {
  readonly command: string[] | undefined
  readonly args: readonly string[]
  readonly variables: Readonly<Record<string, string>>
}

/**
 * Command, arguments and variables of the container of a client. All pods have the same, so a script adds those that differ: the
 * public address of the replica, and the peers that exist now.
 */
function startOf(client: ClientCommand, { command, addresses, hosts: [host] }: Start): ClientStart {
  const entry = command ?? [...(client.entry ?? [])]
  const peers = client.args.find((word) => word.startsWith(bootnodes) && word.includes(`@${host}:`))
  const announced = addresses
    .map((address, ordinal) => [`WINDLASS_ANNOUNCE_${ordinal}`, client.announce(address).join(' ')] as const)
    .filter(([, words]) => words !== '')
  if (peers === undefined && announced.length === 0)
    return { command: client.needsEntry ? entry : command, args: client.args, variables: {} }
  return {
    command: ['sh'],
    args: ['-c', scriptText('start-client'), 'start', ...entry, ...client.args.filter((word) => word !== peers)],
    variables: peers
      ? { WINDLASS_BOOTNODES: peers.slice(bootnodes.length).replaceAll(',', ' ') }
      : Object.fromEntries(announced),
  }
}

const bootnodes = '--bootnodes='

/**
 * A probe that passes while the consensus client at this port is in sync, and its execution client has verified the head.
 * `/eth/v1/node/health` would not do: a client that syncs may answer 200 or 206, which both pass.
 */
export function askSync(port: number) {
  return { exec: { command: ['sh', '-c', scriptText('is-synced'), 'is-synced', String(port)] } }
}

import type { NodeConfig, NodeConfigInput } from '@windlass/chain/schemas/node-config'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { originalNameOf } from '@windlass/stack/former-name'
import { outsidePeersOf, peersOfVariable, peersVariable } from '@windlass/stack/peers'
import { nodeKeyNames } from '@windlass/stack/replicas'
import { keyedSource, type SecretSource } from '@windlass/stack/secret'
import { chainWorkload } from '../../chain-workload.ts'
import { isEthereum } from '../../ethereum-commands.ts'
import type { ComponentContext, ComponentObjects } from '../../object/context.ts'
import { resourceId } from '../../object/object.ts'
import { portsOf } from '../../object/ports.ts'
import { headlessServiceOf } from '../../object/service-names.ts'
import { stickiness } from '../ingress/sticky-cookie.ts'
import { autoscaler } from '../objects/autoscaler.ts'
import { componentConfig, configFile, jsonFile } from '../objects/config-map.ts'
import { componentSecrets } from '../objects/secrets.ts'
import { serviceAccount } from '../objects/service-account.ts'
import { clusterService, headlessService, loadBalancer } from '../objects/services.ts'
import { type ComponentStorage, componentStorage } from '../objects/storage.ts'
import { disruptionBudget, statefulSet } from '../objects/workloads.ts'
import { plainVariables, processVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'
import { probeActions } from '../pods/probes.ts'
import { backupObjects } from './backup.ts'
import { ethereumPods } from './ethereum.ts'

/** Directory for the blocks, state and identity of a node. */
const dataDirectory = '/data'

/** Number of nodes that the others first ask for peers. A chain never has fewer nodes. */
const bootstrapNodes = 3

/** Directory of the key files of a node. The keys of all nodes are in the same Secret; only its own are mounted. */
const keyDirectory = '/run/secrets/windlass-keys'

/** The nodes of a chain: a StatefulSet whose pods start in parallel, with Services for peers, clients and metrics. */
export function chainObjects(context: ComponentContext<'chain'>): ComponentObjects {
  const { component: chain, name, stack } = context
  const storage = componentStorage(context, chain.storage, dataDirectory)
  const { template, supporting, forPeers } = isEthereum(chain)
    ? ethereumPods(context, chain, storage)
    : nodePods(context, storage)
  const set = statefulSet(context, template, storage)
  const nodesElsewhere = (stack.elsewhere?.[name] ?? []).reduce((sum, { nodes }) => sum + nodes, 0)
  return {
    objects: [
      ...serviceAccount(context, chain.pod.rights),
      ...supporting,
      ...storage.objects,
      headlessService(context),
      ...forPeers,
      // Unlike peers, these callers must get every answer.
      ...(['rpc', 'ws'] as const).map((port) =>
        chain.loadBalancers[port]
          ? loadBalancer(context, port, 'uninterrupted')
          : clusterService(context, [port], stickiness(stack, name)),
      ),
      clusterService(context, ['metrics']),
      set,
      disruptionBudget(context, 'one'),
      ...backupObjects(context),
      ...autoscaler(context, 'StatefulSet'),
    ],
    workload: {
      resource: resourceId(set),
      ...chainWorkload(chain, nodesElsewhere),
      maxReplicas: chain.autoscaling?.maxReplicas,
    },
  }
}

/** The pods of Windlass's own node, what they cannot start without, and how peers reach them. */
function nodePods(context: ComponentContext<'chain'>, storage: ComponentStorage) {
  const { component: chain, name, objectName, namespace, stack } = context
  const config = componentConfig(context, { 'config.json': jsonFile(nodeConfig()) })
  const secrets = componentSecrets(context, chain.secrets)
  const keys = nodeKeys(context, { source: chain.keys, use: 'keys', variable: 'identityKeyFile' })
  const signers = nodeKeys(context, { source: chain.signers, use: 'signers', variable: 'signerKeyFile' })
  // The variable would replace the list in the configuration file, which includes its peers.
  const { [peersVariable]: _, ...withoutPeers } = chain.env
  const template = podTemplate({
    context,
    pod: chain.pod,
    container: {
      name: originalNameOf(stack, name),
      image: chain.image,
      env: [
        ...processVariables({ configFile, dataDirectory }),
        ...keys.env,
        ...signers.env,
        ...secrets.env,
        ...plainVariables(peersOfVariable(chain) ? withoutPeers : chain.env),
      ],
      ports: portsOf(chain),
      probes: probeActions({ probes: chain.probes, ports: chain.ports }),
      resources: chain.resources,
    },
    storage,
    volumes: [config, secrets, keys, signers],
  })
  // Peers are identified by their addresses, and reconnect.
  const forPeers = chain.loadBalancers.p2p ? [loadBalancer(context, 'p2p', 'known')] : []
  return { template, supporting: [config, secrets, keys, signers].flatMap(({ objects }) => objects), forPeers }

  function nodeConfig(): Omit<NodeConfigInput, 'name'> {
    const headless = headlessServiceOf(stack, name)
    // Nodes that always exist, through which all others are found. With every node in the list, scaling would restart
    // them all.
    const bootstrapPeers = Array.from(
      { length: bootstrapNodes },
      (_, ordinal) => `/dns4/${objectName}-${ordinal}.${headless}.${namespace}.svc/tcp/${chain.ports.p2p}`,
    )
    return {
      ...chain.config,
      consensus: chain.consensus,
      genesis: chain.genesis,
      dataDir: dataDirectory,
      listenHost: '0.0.0.0',
      p2pPort: chain.ports.p2p,
      rpcPort: chain.ports.rpc,
      wsPort: chain.ports.ws,
      metricsPort: chain.ports.metrics,
      bootstrapPeers: [
        ...bootstrapPeers,
        ...(stack.elsewhere?.[name] ?? []).flatMap(({ peer }) => peer ?? []),
        ...outsidePeersOf(chain),
      ],
    }
  }
}

/** One key for each node, if the description names their source. */
function nodeKeys(
  context: ComponentContext<'chain'>,
  options: {
    readonly source: SecretSource | undefined
    readonly use: 'keys' | 'signers'
    readonly variable: keyof NodeConfig
  },
) {
  const { component: chain, objectName } = context
  const { source, use, variable } = options
  if (source === undefined) return { objects: [], env: [], volumes: [], mounts: [] }
  const keysContext = { ...context, objectName: `${objectName}-${use}` }
  const keys = nodeKeyNames(chain).map(
    (key, ordinal) => [`${objectName}-${ordinal}`, keyedSource(source, key)] as const,
  )
  const secrets = componentSecrets(keysContext, Object.fromEntries(keys), {
    formats: Object.fromEntries(keys.map(([pod]) => [pod, 'node-key'])),
    // A node without its key stops and reports it; the others start.
    mayLack: true,
  })
  const file = `${keyDirectory}/${use === 'keys' ? 'identity' : 'signer'}`
  return {
    objects: secrets.objects,
    env: plainVariables({ [variableOfKey(variable)]: file }),
    volumes: secrets.volumes.map((volume) => ({ ...volume, name: use })),
    mounts: [{ name: use, mountPath: file, subPathExpr: `$(${variableOfKey('name')})`, readOnly: true }],
  }
}

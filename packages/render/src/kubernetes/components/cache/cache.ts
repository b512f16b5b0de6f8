import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { electsMasterAnnotation, followsPasswordAnnotation } from '@windlass/target/pod-traits'
import type { IContainer, IPodTemplateSpec } from 'kubernetes-models/v1'
import type { ComponentContext, ComponentObjects } from '../../../object/context.ts'
import { resourceId } from '../../../object/object.ts'
import { portsOf } from '../../../object/ports.ts'
import { componentConfig } from '../../objects/config-map.ts'
import { componentSecrets, secretVariable } from '../../objects/secrets.ts'
import { clusterService } from '../../objects/services.ts'
import { componentStorage } from '../../objects/storage.ts'
import {
  containerSecurity,
  plainVariables,
  podNameVariable,
  preStopSeconds,
  resourcesOf,
  smallResources,
} from '../../pods/main-container.ts'
import { scratchVolumes } from '../../pods/pod-volumes.ts'
import { containerProbes, type ProbeActions } from '../../pods/probes.ts'
import { componentPods } from '../component-pods.ts'
import { storingReplicas } from '../replicas.ts'
import {
  cacheDirectory,
  cacheFiles,
  passwordSecret,
  pingCommand,
  scriptVariables,
  sentinelMasterName,
} from './redis-files.ts'

const runDirectory = '/run/redis'

/** The proxy forwards all traffic between the master and its clients. */
const proxyResources = { requests: smallResources.requests, limits: { cpu: '1', memory: '128Mi' } } as const

/**
 * A Redis with its exporter. From three replicas on, one is the master, and each has a Sentinel beside it and a proxy
 * that leads to the master.
 */
export function cacheObjects(context: ComponentContext<'cache'>): ComponentObjects {
  const { component: cache } = context
  const isReplicated = sentinelMasterName(cache) !== undefined
  const config = componentConfig(context, cacheFiles(context), cacheDirectory)
  const sources = { ...cache.secrets, ...omitEmpty<typeof cache.secrets>({ [passwordSecret]: cache.password }) }
  const secrets = componentSecrets(context, sources, { formats: { [passwordSecret]: 'password' } })
  const storage = componentStorage(context, cache.storage, '/data')
  // Redis and Sentinel write their state into their own configuration files.
  const writable = { ...cache.pod.writable, run: runDirectory }
  const runsScripts = String(cache.pod.command === undefined)
  const pod = {
    ...cache.pod,
    writable,
    annotations: {
      ...cache.pod.annotations,
      [followsPasswordAnnotation]: runsScripts,
      ...omitEmpty<Record<string, string>>({ [electsMasterAnnotation]: isReplicated ? runsScripts : undefined }),
    },
  }
  const ports = portsOf(cache)
  const only = (portName: string) => ports.filter((port) => port.name === portName)
  const own = [podNameVariable, ...plainVariables(scriptVariables(context))]
  const env = [...own, ...secrets.env, ...plainVariables(cache.env)]
  const mounts = [scratchVolumes(pod), config, secrets].flatMap((volumes) => volumes.mounts)
  // The pod joins its Service once the proxy has learned from the Sentinel where the master is, and Redis has its data.
  const startup = { exec: { command: pingCommand(cache.ports.sentinel, cache.ports.master) } }
  const sentinel: IContainer = {
    name: 'sentinel',
    image: cache.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', `${cacheDirectory}/start-redis`, 'sentinel'],
    env: [...env],
    ports: only('sentinel').map((port) => ({ name: port.name, containerPort: port.port })),
    ...containerProbes({ ...pingProbes('sentinel', cache.ports.sentinel), startup }, pod.startupSeconds),
    resources: resourcesOf(smallResources),
    securityContext: containerSecurity,
    volumeMounts: [...mounts],
  }
  const proxy: IContainer = {
    name: 'master-proxy',
    image: cache.proxy.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', `${cacheDirectory}/start-proxy`],
    ports: only('master').map((port) => ({ name: port.name, containerPort: port.port })),
    // Until its first checks have ended, the proxy treats every replica as the master.
    readinessProbe: { tcpSocket: { port: 'master' }, initialDelaySeconds: 3, periodSeconds: 2 },
    resources: resourcesOf(proxyResources),
    securityContext: containerSecurity,
    volumeMounts: [...config.mounts],
  }
  const entryPoint = cache.exporter.command && { command: cache.exporter.command }
  const exporter: IContainer = {
    name: 'exporter',
    image: cache.exporter.image,
    imagePullPolicy: 'IfNotPresent',
    ...entryPoint,
    env: [
      ...plainVariables({
        REDIS_ADDR: `redis://127.0.0.1:${cache.ports.redis}`,
        REDIS_EXPORTER_WEB_LISTEN_ADDRESS: `:${cache.ports.metrics}`,
      }),
      ...(secrets.keys[passwordSecret] ? [secretVariable('REDIS_PASSWORD', secrets.keys[passwordSecret])] : []),
    ],
    ports: only('metrics').map((port) => ({ name: port.name, containerPort: port.port })),
    // No probes: a healthy Redis must not leave its Service because its exporter fails.
    resources: resourcesOf(smallResources),
    securityContext: containerSecurity,
  }
  const pods = componentPods(context, {
    config,
    secrets,
    storage,
    pod: { ...pod, command: pod.command ?? ['sh', `${cacheDirectory}/start-redis`] },
    env: own,
    ports: only('redis'),
    probes: pingProbes('redis', cache.ports.redis),
    companions: isReplicated ? [sentinel, proxy, exporter] : [exporter],
  })
  if (!isReplicated) return storingReplicas(context, pods, { services: [clusterService(context, ['redis'])] })
  const master = clusterService(context, ['master'])
  const services = [master, clusterService(context, ['sentinel'])]
  const template = withFailover(pods.template, context)
  return { ...storingReplicas(context, { ...pods, template }, { services }), switched: [resourceId(master)] }
}

/** Adds the hooks by which a master hands over, and the hosts file that makes an election independent of DNS. */
function withFailover(template: IPodTemplateSpec, { component: cache }: ComponentContext<'cache'>): IPodTemplateSpec {
  const { containers = [], initContainers = [] } = template.spec ?? {}
  const seconds = cache.pod.preStopSeconds ?? preStopSeconds
  const runMounts = containers[0]?.volumeMounts?.filter(({ mountPath }) => mountPath === runDirectory) ?? []
  const hostsMounts = runMounts.map(({ name }) => ({ name, mountPath: '/etc/hosts', subPath: 'hosts' }))
  const server = (container: IContainer, role: 'redis' | 'sentinel'): IContainer => ({
    ...container,
    lifecycle: { preStop: { exec: { command: ['sh', `${cacheDirectory}/stop-redis`, role, String(seconds)] } } },
    volumeMounts: [...(container.volumeMounts ?? []), ...hostsMounts],
  })
  // A file must exist before it can be mounted.
  const createHosts: IContainer = {
    name: 'create-hosts',
    image: cache.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', '-c', `tee ${runDirectory}/hosts </etc/hosts >${runDirectory}/hosts.kubelet`],
    resources: resourcesOf(smallResources),
    securityContext: containerSecurity,
    volumeMounts: runMounts,
  }
  const hooked = containers.map((container, index) => {
    if (index === 0) return server(container, 'redis')
    if (container.name === 'sentinel') return server(container, 'sentinel')
    return container.name === 'master-proxy'
      ? { ...container, lifecycle: { preStop: { sleep: { seconds } } } }
      : container
  })
  return {
    ...template,
    spec: { ...template.spec, initContainers: [createHosts, ...initContainers], containers: hooked },
  }
}

/** A server that is busy with a long command answers no ping but is alive, so the liveness probe only connects. */
function pingProbes(name: string, port: number): ProbeActions {
  const ping = { exec: { command: pingCommand(port) } }
  return { startup: ping, ready: ping, live: { tcpSocket: { port: name } } }
}

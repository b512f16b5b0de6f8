import type { DetectorConfig, DetectorConfigInput, DetectorSource } from '@windlass/contract/detector-config'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { apiAnswers, detectorAccess, outsideSource } from '../../detector-access.ts'
import type { ComponentContext, ComponentObjects } from '../../object/context.ts'
import { portsOf } from '../../object/ports.ts'
import { clientServiceOf, serviceOf } from '../../object/service-names.ts'
import { unrenderable } from '../../unrenderable.ts'
import { componentConfig, configFile, jsonFile } from '../objects/config-map.ts'
import { componentSecrets, secretDirectory } from '../objects/secrets.ts'
import { serviceAccount } from '../objects/service-account.ts'
import { componentStorage } from '../objects/storage.ts'
import { plainVariables, processVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'
import { probeActions } from '../pods/probes.ts'
import { backupObjects } from './backup.ts'
import { brokerAccess, brokerAddresses, brokerKeys } from './broker/access.ts'
import { cachePasswordKey, sentinelMasterName } from './cache/redis-files.ts'
import { replicas } from './replicas.ts'

type Detector = ComponentOf<'detector'>

const dataDirectory = '/data'
const cachePassword = 'cache-password'

/**
 * A detector, configured with the addresses of its sources and its cache. If it has storage, its models are on a
 * volume.
 */
export function detectorObjects(given: ComponentContext<'detector'>): ComponentObjects {
  const context = { ...given, component: withUsefulReplicas(given.component) }
  const { component: detector, name } = context
  const config = componentConfig(context, { 'config.json': jsonFile(detectorConfig(context)) })
  const password = cachePasswordKey(context)
  const secrets = componentSecrets(context, detector.secrets, {
    shared: { ...(password && { [cachePassword]: password }), ...brokerKeys(context) },
  })
  const storage = detector.storage && componentStorage(context, detector.storage, dataDirectory)
  const pod =
    storage === undefined
      ? { ...detector.pod, writable: { ...detector.pod.writable, data: dataDirectory } }
      : detector.pod
  const template = podTemplate({
    context,
    pod,
    container: {
      name,
      image: detector.image,
      env: [...processVariables({ configFile, dataDirectory }), ...secrets.env, ...plainVariables(detector.env)],
      ports: portsOf(detector),
      probes: probeActions({ probes: detector.probes, ports: detector.ports }),
      resources: detector.resources,
    },
    storage,
    volumes: [config, secrets],
  })
  const gates = detector.role === 'consumer' ? [] : [apiAnswers(detector)]
  const { objects, workload } = replicas({ context, template, storage, gates })
  return {
    objects: [
      ...serviceAccount(context, detector.pod.rights),
      ...config.objects,
      ...secrets.objects,
      ...objects,
      ...backupObjects(context),
    ],
    workload,
  }
}

/** One consumer analyses all of a topic, so the autoscaler adds more only for more topics. Two always run, one as a standby. */
function withUsefulReplicas(detector: Detector): Detector {
  const { autoscaling, replicas, role, sources } = detector
  if (role !== 'consumer' || autoscaling === undefined) return detector
  const useful = Math.max(2, replicas, sources.filter(({ kind }) => kind === 'kafka').length)
  return { ...detector, autoscaling: { ...autoscaling, maxReplicas: Math.min(autoscaling.maxReplicas, useful) } }
}

function detectorConfig(context: ComponentContext<'detector'>): Omit<DetectorConfigInput, 'name'> {
  const { component: detector, stack } = context
  return {
    ...detector.config,
    ...detectorAccess(detector),
    dataDir: dataDirectory,
    listenHost: '0.0.0.0',
    apiPort: detector.ports.api,
    role: detector.role,
    sources: detector.sources.map((source) => sourceOf(context, source)),
    ...(detector.cache !== undefined && { redis: redisOf(context, detector.cache, stack.components[detector.cache]) }),
  }
}

function sourceOf(context: ComponentContext<'detector'>, source: Detector['sources'][number]): DetectorSource {
  const { stack, name } = context
  switch (source.kind) {
    case 'blocks':
      return source
    case 'external-node':
    case 'etherscan':
      return outsideSource(source)
    case 'kafka': {
      const { kind, component, ...topic } = source
      const broker = stack.components[component]
      return {
        kind,
        brokers: [...brokerAddresses(stack, component)],
        ...topic,
        ...(broker?.kind === 'broker' && brokerAccess(component, broker)),
      }
    }
    case 'node': {
      if (stack.components[source.component]?.kind !== 'chain')
        throw unrenderable(name, `it follows \`${source.component}\`, which is not a chain`)
      const rpc = serviceOf(stack, source.component, 'rpc')
      return { kind: 'node', urls: [`http://${rpc.name}:${rpc.port}`], pollIntervalMs: source.pollIntervalMs ?? 500 }
    }
  }
}

function redisOf(
  context: ComponentContext<'detector'>,
  cacheName: string,
  cache: Component | undefined,
): NonNullable<DetectorConfig['redis']> {
  const isCache = cache?.kind === 'cache'
  const passwordFile = isCache && cache.password && { passwordFile: `${secretDirectory}/${cachePassword}` }
  const keyPrefix = 'windlass:'
  const masterName = isCache ? sentinelMasterName(cache) : undefined
  if (masterName === undefined) {
    const { name, port } = clientServiceOf(context.stack, cacheName)
    return { url: `redis://${name}:${port}`, keyPrefix, ...passwordFile }
  }
  const sentinel = serviceOf(context.stack, cacheName, 'sentinel')
  return { sentinels: [{ host: sentinel.name, port: sentinel.port }], masterName, keyPrefix, ...passwordFile }
}

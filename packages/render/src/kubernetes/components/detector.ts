import type { DetectorConfig, DetectorConfigInput, DetectorSource } from '@windlass/detect/schemas/detector-config'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { evictionOf } from '@windlass/stack/cache-eviction'
import type { ComponentOf } from '@windlass/stack/component'
import { apiAnswers, detectorAccess, hasReaderKey, outsideSource, readerKeyOfPods } from '../../detector-access.ts'
import type { ComponentContext, ComponentObjects } from '../../object/context.ts'
import { clientServiceOf, serviceOf } from '../../object/service-names.ts'
import { unrenderable } from '../../unrenderable.ts'
import { componentConfig, configFile, jsonFile } from '../objects/config-map.ts'
import { componentSecrets, type SecretKey, secretDirectory } from '../objects/secrets.ts'
import { componentStorage, dataDirectory } from '../objects/storage.ts'
import { plainVariables, processVariables } from '../pods/main-container.ts'
import { probeActions } from '../pods/probes.ts'
import { brokerAccess, brokerAddresses, brokerKeys } from './broker/access.ts'
import { cachePasswordKey, sentinelMasterName } from './cache/redis-files.ts'
import { componentPods } from './component-pods.ts'
import { servingReplicas } from './replicas.ts'

type DetectorComponent = ComponentOf<'detector'>

const cachePassword = 'cache-password'

/**
 * A detector, configured with the addresses of its sources and its cache. If it has storage, its models are on a
 * volume.
 */
export function detectorObjects(described: ComponentContext<'detector'>): ComponentObjects {
  const detector = withUsefulReplicas(described.component)
  const context = { ...described, component: detector }
  const { pod, storage } = detector
  const shared = omitEmpty<Record<string, SecretKey>>({
    [cachePassword]: cachePasswordKey(context),
    ...brokerKeys(context),
  })
  const secrets = hasReaderKey(context.stack, detector)
    ? { ...detector.secrets, ...readerKeyOfPods(context.stack) }
    : detector.secrets
  const pods = componentPods(context, {
    config: componentConfig(context, { 'config.json': jsonFile(detectorConfig(context)) }),
    secrets: componentSecrets(context, secrets, { shared }),
    storage: storage && componentStorage(context, storage, dataDirectory),
    pod: storage === undefined ? { ...pod, writable: { ...pod.writable, data: dataDirectory } } : pod,
    env: [...processVariables({ configFile, dataDirectory }), ...cacheVariables(context)],
    probes: probeActions(detector),
  })
  return servingReplicas(context, pods, detector.role === 'consumer' ? [] : [apiAnswers(detector)])
}

/**
 * Lets the detector set the policy of its cache, so that the cache need not restart for it. It is a variable, because pods keep their
 * image, which refuses a file with a setting that it does not know.
 */
function cacheVariables({ stack, component: { cache: name = '' } }: ComponentContext<'detector'>) {
  const cache = stack.components[name]
  const isProtected = cache?.kind === 'cache' && evictionOf(stack, name, cache) === 'volatile-lru'
  return plainVariables(isProtected ? { [variableOfKey('redisEviction')]: 'volatile-lru' } : {})
}

/**
 * Without `parallelScoring`, one consumer reads all of a topic, so the autoscaler adds more only for more topics. Two always
 * run, one as a standby.
 */
function withUsefulReplicas(detector: DetectorComponent): DetectorComponent {
  const { autoscaling, replicas, role, sources } = detector
  if (role !== 'consumer' || autoscaling === undefined || detector.config.parallelScoring === true) return detector
  const useful = Math.max(2, replicas, sources.filter(({ kind }) => kind === 'kafka').length)
  return { ...detector, autoscaling: { ...autoscaling, maxReplicas: Math.min(autoscaling.maxReplicas, useful) } }
}

function detectorConfig(context: ComponentContext<'detector'>): Omit<DetectorConfigInput, 'name'> {
  const { component: detector } = context
  const config = {
    ...detector.config,
    ...detectorAccess(detector),
    dataDir: dataDirectory,
    listenHost: '0.0.0.0',
    apiPort: detector.ports.api,
    role: detector.role,
    sources: detector.sources.map((source) => sourceOf(context, source)),
  }
  return detector.cache === undefined ? config : { ...config, redis: redisOf(context, detector.cache) }
}

function sourceOf(context: ComponentContext<'detector'>, source: DetectorComponent['sources'][number]): DetectorSource {
  const { stack, name } = context
  switch (source.kind) {
    case 'blocks':
      return source
    case 'external-node':
    case 'etherscan':
      return outsideSource(source)
    case 'kafka': {
      const { kind, component, ...topic } = source
      return { kind, brokers: [...brokerAddresses(stack, component)], ...topic, ...brokerAccess(stack, component) }
    }
    case 'node': {
      if (stack.components[source.component]?.kind !== 'chain')
        throw unrenderable(name, `it follows \`${source.component}\`, which is not a chain`)
      const rpc = serviceOf(stack, source.component, 'rpc')
      return {
        kind: 'node',
        urls: [`http://${rpc.name}:${rpc.port}`],
        chainId: source.chainId,
        pollIntervalMs: source.pollIntervalMs ?? 500,
      }
    }
  }
}

function redisOf(context: ComponentContext<'detector'>, cacheName: string): NonNullable<DetectorConfig['redis']> {
  const cache = context.stack.components[cacheName]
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

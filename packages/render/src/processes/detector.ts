import {
  type DetectorConfig,
  type DetectorSource,
  detectorSettingsSchema,
} from '@windlass/detect/schemas/detector-config'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Workload } from '@windlass/target/resource'
import { apiAnswers, brokerLogin, detectorAccess, fileOf, outsideSource } from '../detector-access.ts'
import { clientPortOf } from '../object/ports.ts'
import { unrenderable } from '../unrenderable.ts'
import { loopback, processSet, rpcUrls } from './process-set.ts'

type DetectorComponent = ComponentOf<'detector'>

/** A detector, configured with the addresses of the chains it follows. */
export function detectorProcesses(
  name: string,
  detector: DetectorComponent,
  components: Stack['components'],
): ProcessSet {
  const url = detector.cache && `redis://${addressOf(name, detector.cache, components)}`
  const redis = url ? { url, keyPrefix: 'windlass:' } : undefined
  const config = {
    ...detectorSettingsSchema.parse(detector.config),
    ...detectorAccess(detector),
    ...omitEmpty({ role: detector.role === 'all' ? undefined : detector.role, redis }),
    sources: detector.sources.map((source) => sourceOf(name, source, components)),
  } satisfies Partial<DetectorConfig>
  const { replicas, ports, probes } = detector
  const secrets = { ...detector.secrets, ...brokerSecrets(detector, components) }
  return processSet({ name, component: { ...detector, secrets }, config, replicas, ports, probes })
}

/** A detector is healthy once its API answers and it has scored a transaction, as far as its role includes them. */
export function detectorWorkload(detector: DetectorComponent): Pick<Workload, 'replicas' | 'rolling' | 'gates'> {
  return {
    replicas: detector.replicas,
    rolling: { kind: 'together' },
    gates: [
      { kind: 'replicas-ready' },
      ...(detector.role === 'consumer' ? [] : [apiAnswers(detector)]),
      ...(detector.role === 'all' ? [{ kind: 'detector-scores', port: 'api', minTransactions: 1 } as const] : []),
    ],
  }
}

function sourceOf(
  name: string,
  source: DetectorComponent['sources'][number],
  components: Stack['components'],
): DetectorSource {
  if (source.kind === 'blocks') return source
  if (!('component' in source)) return outsideSource(source)
  if (source.kind === 'kafka') {
    const { component, ...topic } = source
    const broker = components[component]
    if (broker?.kind === 'broker') {
      const login = brokerLogin(broker, (key) => fileOf(brokerSecretName(component, key)))
      return { ...topic, brokers: broker.bootstrap, ...login }
    }
    return { ...topic, brokers: [addressOf(name, component, components)] }
  }
  const chain = components[source.component]
  if (chain?.kind !== 'chain') throw unrenderable(name, `it follows \`${source.component}\`, which is not a chain`)
  const { chainId, pollIntervalMs = 500 } = source
  return { kind: 'node', urls: rpcUrls(chain), chainId, pollIntervalMs }
}

/** The secrets of the existing brokers that a detector reads. No other broker passes the checks of this machine. */
function brokerSecrets({ sources }: DetectorComponent, components: Stack['components']): DetectorComponent['secrets'] {
  const secrets: DetectorComponent['secrets'] = {}
  for (const { component } of sources.filter((source) => source.kind === 'kafka')) {
    const broker = components[component]
    for (const key of ['ca', 'password'] as const)
      if (broker?.kind === 'broker' && broker[key]) secrets[brokerSecretName(component, key)] = broker[key]
  }
  return secrets
}

function brokerSecretName(broker: string, key: string): string {
  return `broker-${broker}-${key}`
}

/** Where programs of this machine reach Redis or Kafka, which run as a service of the stack. */
function addressOf(name: string, needed: string, components: Stack['components']): string {
  const component = components[needed]
  const port = component && clientPortOf(component)?.port
  if (port === undefined) throw unrenderable(name, `it needs \`${needed}\`, which has no port here`)
  return `${loopback}:${port}`
}

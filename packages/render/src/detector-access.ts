import {
  type DetectorConfig,
  type DetectorSource,
  detectorSourceSchema,
  type KafkaSource,
} from '@windlass/detect/schemas/detector-config'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { readerKeyObject, readerKeySecret } from '@windlass/interfaces/reader-key'
import { streamStatusPath } from '@windlass/interfaces/stream-status'
import type { Component, ComponentOf } from '@windlass/stack/component'
import type { SecretSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSecret } from '@windlass/target/process-set'
import { secretFileVariable } from './variable-names.ts'

type DetectorComponent = ComponentOf<'detector'>
type StackSource = DetectorComponent['sources'][number]

/** Providers limit the number of requests a day, and public chains have a block every few seconds. */
const externalPollMs = 4_000

/** A source that is not part of the stack. */
export function outsideSource(
  source: Extract<StackSource, { readonly kind: 'external-node' | 'etherscan' }>,
): DetectorSource {
  if (source.kind === 'external-node') {
    const { urls, urlSecret = [], chainId, pollIntervalMs = externalPollMs } = source
    const [first, ...more] = [urlSecret].flat().map((secret) => ({ urlFile: fileOf(secret) }))
    return {
      kind: 'node',
      urls,
      urlFile: first?.urlFile,
      moreUrls: more.length > 0 ? more : undefined,
      chainId,
      pollIntervalMs,
    }
  }
  const { apiKeySecret, ...rest } = source
  return detectorSourceSchema.parse({ ...rest, apiKeyFile: fileOf(apiKeySecret) })
}

/** How a detector connects to external brokers. `pathOf` returns the file of one of their secrets. */
export function brokerLogin(
  { tls, ca, username, password, mechanism }: ComponentOf<'broker'>,
  pathOf: (key: 'ca' | 'password') => string,
): Pick<KafkaSource, 'tls' | 'sasl'> {
  return {
    tls: tls ? omitEmpty({ caFile: ca && pathOf('ca') }) : undefined,
    sasl: username === undefined ? undefined : password && { mechanism, username, passwordFile: pathOf('password') },
  }
}

/** Access to the API, the receivers of alerts and errors, and a Redis that is not part of the stack. */
export function detectorAccess(
  detector: DetectorComponent,
): Pick<DetectorConfig, 'apiKeys' | 'webhooks' | 'sentry' | 'redis'> {
  const { apiKeys, webhooks, sentry, redis } = detector
  return omitEmpty({
    redis: redis && redisAccess(redis),
    apiKeys: apiKeys.map(({ secret, ...key }) => ({ ...key, keyFile: fileOf(secret) })),
    webhooks: webhooks.map(({ secret, ...webhook }) => ({ ...webhook, secretFile: fileOf(secret) })),
    sentry: sentry && { dsnFile: fileOf(sentry.secret), environment: sentry.environment },
  })
}

function redisAccess({ url, username, passwordSecret, caSecret }: NonNullable<DetectorComponent['redis']>) {
  return {
    url,
    keyPrefix: 'windlass:',
    username,
    passwordFile: passwordSecret && fileOf(passwordSecret),
    tls: caSecret === undefined ? undefined : { caFile: fileOf(caSecret) },
  }
}

export function hasKeyedDetector({ components }: Pick<Stack, 'components'>): boolean {
  return Object.values(components).some((one) => one.kind === 'detector' && one.apiKeys.length > 0)
}

/** Whether a component gets the generated key: a detector with keys accepts it, and the watcher also demands it for its events. */
export function hasReaderKey(stack: Pick<Stack, 'components'>, component: Component | undefined): boolean {
  if (component?.kind === 'detector') return component.apiKeys.length > 0
  return component?.kind === 'watcher' && hasKeyedDetector(stack)
}

/** The generated key as a secret of a process. */
export const readerKeyOfProcesses: ProcessSecret = {
  name: readerKeySecret,
  fileVariable: secretFileVariable(readerKeySecret),
  source: { from: 'generated', label: readerKeySecret },
}

/** The secrets that give a pod the generated key. */
export function readerKeyOfPods({ name }: Pick<Stack, 'name'>): Readonly<Record<string, SecretSource>> {
  return { [readerKeySecret]: { from: 'existing', name: readerKeyObject(name), key: readerKeySecret } }
}

/** Passes once the API answers. With API keys, only the state of the sources can be read without one. */
export function apiAnswers({ apiKeys }: DetectorComponent) {
  const path = apiKeys.length === 0 ? '/api/v1/anomalies' : streamStatusPath
  return { kind: 'endpoint-answers', port: 'api', path } as const
}

/** The file of a secret, by the variable in which its path is passed. */
export function fileOf(secret: string): string {
  return `$${secretFileVariable(secret)}`
}

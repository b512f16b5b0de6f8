import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { evictionOf } from '@windlass/stack/cache-eviction'
import type { ComponentOf } from '@windlass/stack/component'
import { quorumOf } from '@windlass/stack/replicas'
import { type ComponentContext, contextOf } from '../../../object/context.ts'
import { sentinelReplicas } from '../../../object/ports.ts'
import { headlessServiceOf, serviceOf } from '../../../object/service-names.ts'
import { scriptText } from '../../../script-text.ts'
import { lines } from '../../objects/config-map.ts'
import { componentSecrets, type SecretKey } from '../../objects/secrets.ts'

/** Name of the password among the secrets of a cache. */
export const passwordSecret = 'password'

/** Directory of the files below. */
export const cacheDirectory = '/etc/redis'

/** Longest time that the election of a master waits for missing pods. */
const electionSeconds = 60

/** Command that checks whether a Redis or a Sentinel answers; `ping-redis.sh` explains the ports. */
export function pingCommand(...ports: readonly number[]): string[] {
  return ['sh', `${cacheDirectory}/ping`, ...ports.map(String)]
}

/** Configuration of Redis, and the scripts that start it. */
export function cacheFiles(context: ComponentContext<'cache'>): Readonly<Record<string, string>> {
  const { component: cache } = context
  const master = sentinelMasterName(cache)
  const files = {
    'redis.conf': redisConf(context),
    ping: scriptText('ping-redis'),
    'start-redis': scriptText('start-redis'),
    'follow-password': scriptText('follow-redis-password'),
  }
  if (master === undefined) return files
  return {
    ...files,
    'elect-master': scriptText('elect-redis-master'),
    'follow-hosts': scriptText('follow-redis-hosts'),
    'stop-redis': scriptText('stop-redis'),
    'start-proxy': scriptText('start-redis-proxy'),
    'haproxy.cfg': proxyConfig(context, master),
  }
}

/** Returns the variables by which the scripts find Redis, the other pods and the master. */
export function scriptVariables(context: ComponentContext<'cache'>): Readonly<Record<string, string>> {
  const { stack, name, namespace, component: cache } = context
  const master = sentinelMasterName(cache)
  const server = { WINDLASS_REDIS_PORT: String(cache.ports.redis) }
  if (master === undefined) return server
  const domain = `${headlessServiceOf(stack, name)}.${namespace}.svc`
  const hosts = podNames(context).map((pod) => `${pod}.${domain}`)
  return {
    ...server,
    WINDLASS_MASTER_NAME: master,
    WINDLASS_SENTINEL_HOST: serviceOf(stack, name, 'sentinel').name,
    WINDLASS_SENTINEL_PORT: String(cache.ports.sentinel),
    WINDLASS_QUORUM: String(quorumOf(cache.replicas)),
    WINDLASS_POD_HOSTS: hosts.join(' '),
    WINDLASS_POD_DOMAIN: domain,
    // The election and the first sync must end before the startup probe does.
    WINDLASS_ELECTION_SECONDS: String(Math.min(electionSeconds, Math.ceil(cache.pod.startupSeconds / 3))),
    ...omitEmpty<Record<string, string>>({ WINDLASS_FIRST_MASTER: cache.pod.command && hosts[0] }),
  }
}

function podNames({ objectName, component }: ComponentContext<'cache'>): readonly string[] {
  return Array.from({ length: component.replicas }, (_, ordinal) => `${objectName}-${ordinal}`)
}

function redisConf({ stack, name, component }: ComponentContext<'cache'>): string {
  const { config, ports } = component
  return lines(
    `port ${ports.redis}`,
    'bind * -::*',
    // Policies and the password keep strangers out. In protected mode, a Redis that listens on all addresses without a
    // password would refuse every remote client.
    'protected-mode no',
    'dir /data',
    `maxmemory ${config.maxMemoryMiB}mb`,
    `maxmemory-policy ${evictionOf(stack, name, component)}`,
    ...(config.persistence
      ? ['appendonly yes', 'appendfsync everysec', 'save 900 1 300 10 60 10000']
      : ['appendonly no', 'save ""']),
  )
}

/** Name by which Sentinels know the master of a cache; undefined for a single server, which needs none. */
export function sentinelMasterName(cache: ComponentOf<'cache'>): string | undefined {
  return cache.replicas >= sentinelReplicas ? 'windlass' : undefined
}

/** Location of the password of a detector's cache; undefined if there is no cache or no password. */
export function cachePasswordKey(context: ComponentContext<'detector'>): SecretKey | undefined {
  const { stack, namespace, component } = context
  const cache = component.cache === undefined ? undefined : stack.components[component.cache]
  if (component.cache === undefined || cache?.kind !== 'cache' || cache.password === undefined) return undefined
  const cacheContext = contextOf({ stack, namespace, name: component.cache, component: cache })
  return componentSecrets(cacheContext, { [passwordSecret]: cache.password }).keys[passwordSecret]
}

/**
 * Configuration of HAProxy, which forwards every connection to the replica that the Sentinel in the same pod reports as
 * master. After a failover it closes the connections to the former master, so that clients reconnect.
 */
function proxyConfig(context: ComponentContext<'cache'>, masterName: string): string {
  const { stack, name, namespace, component: cache } = context
  const { ports } = cache
  const pods = podNames(context)
  const domain = `${headlessServiceOf(stack, name)}.${namespace}.svc.\${CLUSTER_DOMAIN}`
  return lines(
    'global',
    '  maxconn 2000',
    'defaults',
    '  mode tcp',
    '  timeout connect 2s',
    '  # A Sentinel that is slow says nothing new: its last answer counts.',
    '  timeout check 10s',
    '  # Clients keep idle connections, and wait for messages for as long as it takes.',
    '  timeout client 24h',
    '  timeout server 24h',
    '  option clitcpka',
    '  option srvtcpka',
    'resolvers cluster',
    '  parse-resolv-conf',
    '  hold valid 1s',
    'frontend master',
    `  bind :${ports.master}`,
    ...pods.map((pod) => `  use_backend ${pod} if { nbsrv(${pod}-named) gt 0 }`),
    ...pods.flatMap((pod) => [
      '# Up while the Sentinel of this pod names it as the master.',
      `backend ${pod}-named`,
      '  option tcp-check',
      `  tcp-check send "sentinel get-master-addr-by-name ${masterName}\\r\\n"`,
      // Once enough bytes for the name have arrived, any other name is a failure.
      `  tcp-check expect min-recv ${pod.length + '*2__$00__.'.length} string ${pod}.`,
      `  server sentinel 127.0.0.1:${ports.sentinel} check inter 250ms fall 1 rise 1`,
      `backend ${pod}`,
      `  server redis "${pod}.${domain}:${ports.redis}" track ${pod}-named/sentinel on-marked-down shutdown-sessions resolvers cluster init-addr none`,
    ]),
  )
}

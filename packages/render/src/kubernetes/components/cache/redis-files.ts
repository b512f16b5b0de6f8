import type { ComponentOf } from '@windlass/stack/component'
import { quorumOf } from '@windlass/stack/replicas'
import { type ComponentContext, contextOf } from '../../../object/context.ts'
import { sentinelReplicas } from '../../../object/ports.ts'
import { headlessServiceOf, serviceOf } from '../../../object/service-names.ts'
import { lines } from '../../objects/config-map.ts'
import { componentSecrets, type SecretKey, secretDirectory } from '../../objects/secrets.ts'

/** Name of the password among the secrets of a cache. */
export const passwordSecret = 'password'

/** Directory of the files below. */
export const cacheDirectory = '/etc/redis'

const passwordFile = `${secretDirectory}/${passwordSecret}`

/** Prints the password, escaped for a quoted string in a Redis configuration. */
const quotedPassword = `sed 's/["\\\\]/\\\\&/g' ${passwordFile}`

/** Command that checks whether a Redis or a Sentinel answers at each of these ports of the pod. */
export function pingCommand(...ports: readonly number[]): string[] {
  return ['sh', `${cacheDirectory}/ping`, ...ports.map(String)]
}

/**
 * Configuration of Redis and the scripts that start it. The scripts add the values that are only known in the pod: its
 * name, the password, the current master. Redis reads its password only from its configuration.
 */
export function cacheFiles(context: ComponentContext<'cache'>): Readonly<Record<string, string>> {
  const { component: cache } = context
  const master = sentinelMasterName(cache)
  const files = {
    'redis.conf': redisConf(cache),
    ping: lines(
      'set -eu',
      `[ ! -f ${passwordFile} ] || export REDISCLI_AUTH="$(cat ${passwordFile})"`,
      'for port; do [ "$(redis-cli -h 127.0.0.1 -p "$port" ping)" = PONG ]; done',
    ),
    'start-redis': startRedis(context, master),
  }
  if (master === undefined) return files
  const proxy = { 'start-proxy': startProxy, 'haproxy.cfg': proxyConfig(context, master) }
  return { ...files, 'start-sentinel': startSentinel(context, master), ...proxy }
}

function redisConf({ config, ports }: ComponentOf<'cache'>): string {
  return lines(
    `port ${ports.redis}`,
    'bind * -::*',
    // Policies and the password keep strangers out. In protected mode, a Redis that listens on all addresses without a
    // password would refuse every remote client.
    'protected-mode no',
    'dir /data',
    `maxmemory ${config.maxMemoryMiB}mb`,
    `maxmemory-policy ${config.eviction}`,
    ...(config.persistence
      ? ['appendonly yes', 'appendfsync everysec', 'save 900 1 300 10 60 10000']
      : ['appendonly no', 'save ""']),
  )
}

function startRedis(context: ComponentContext<'cache'>, master: string | undefined): string {
  return lines(
    'set -eu',
    'umask 077',
    'conf=/run/redis/redis.conf',
    `cp ${cacheDirectory}/redis.conf "$conf"`,
    `if [ -f ${passwordFile} ]; then`,
    `  password=$(${quotedPassword})`,
    '  printf \'requirepass "%s"\\nmasterauth "%s"\\n\' "$password" "$password" >>"$conf"',
    'fi',
    ...(master === undefined ? [] : [...findMaster(context, master), ...followMaster(context)]),
    'exec redis-server "$conf"',
  )
}

/**
 * Sets `self` and `master`: the master that the Sentinels report, or the first replica while there are no Sentinels.
 */
function findMaster(context: ComponentContext<'cache'>, masterName: string): readonly string[] {
  const { stack, name, namespace, objectName } = context
  const domain = `${headlessServiceOf(stack, name)}.${namespace}.svc`
  const sentinel = serviceOf(stack, name, 'sentinel')
  return [
    `self="$POD_NAME.${domain}"`,
    `master=$(timeout 3 redis-cli -h ${sentinel.name} -p ${sentinel.port} sentinel get-master-addr-by-name ${masterName} 2>/dev/null | head -n 1) || master=`,
    `[ -n "$master" ] || master="${objectName}-0.${domain}"`,
  ]
}

function followMaster({ component: { ports } }: ComponentContext<'cache'>): readonly string[] {
  return [
    'printf \'replica-announce-ip %s\\n\' "$self" >>"$conf"',
    `[ "$master" = "$self" ] || printf 'replicaof %s ${ports.redis}\\n' "$master" >>"$conf"`,
  ]
}

function startSentinel(context: ComponentContext<'cache'>, masterName: string): string {
  const { replicas, ports } = context.component
  return lines(
    'set -eu',
    'umask 077',
    'conf=/run/redis/sentinel.conf',
    ...findMaster(context, masterName),
    '# A Sentinel does not start before the name of its master is known.',
    'until getent hosts "$master" >/dev/null; do sleep 1; done',
    'cat >"$conf" <<CONF',
    `port ${ports.sentinel}`,
    'dir /run/redis',
    'protected-mode no',
    'sentinel resolve-hostnames yes',
    'sentinel announce-hostnames yes',
    'sentinel announce-ip $self',
    `sentinel monitor ${masterName} $master ${ports.redis} ${quorumOf(replicas)}`,
    `sentinel down-after-milliseconds ${masterName} 5000`,
    `sentinel failover-timeout ${masterName} 30000`,
    `sentinel parallel-syncs ${masterName} 1`,
    'CONF',
    `[ ! -f ${passwordFile} ] || printf 'sentinel auth-pass ${masterName} "%s"\\n' "$(${quotedPassword})" >>"$conf"`,
    'exec redis-server "$conf" --sentinel',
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

/** Sets the cluster domain that the configuration uses: HAProxy's resolver does not support search domains. */
const startProxy = lines(
  'set -eu',
  "export CLUSTER_DOMAIN=$(sed -n 's/^search.* svc\\.\\([^ ]*\\).*/\\1/p' /etc/resolv.conf)",
  'exec haproxy -W -db -f /etc/redis/haproxy.cfg',
)

/**
 * Configuration of HAProxy, which forwards every connection to the replica that the Sentinel in the same pod reports as
 * master. After a failover it closes the connections to the former master, so that clients reconnect.
 */
function proxyConfig(context: ComponentContext<'cache'>, masterName: string): string {
  const { stack, name, namespace, objectName, component: cache } = context
  const { ports } = cache
  const pods = Array.from({ length: cache.replicas }, (_, ordinal) => `${objectName}-${ordinal}`)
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
      `  server sentinel 127.0.0.1:${ports.sentinel} check inter 1s fall 1 rise 1`,
      `backend ${pod}`,
      `  server redis "${pod}.${domain}:${ports.redis}" track ${pod}-named/sentinel on-marked-down shutdown-sessions resolvers cluster init-addr none`,
    ]),
  )
}

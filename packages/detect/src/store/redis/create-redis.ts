import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { Redis, type RedisOptions } from 'ioredis'
import { readSecret } from '../../read/files/read-secret.ts'
import { tlsOptions } from '../../read/files/tls-options.ts'
import type { RedisConfig } from '../../schemas/detector-config.ts'
import type { KnownAddresses } from './known-addresses.ts'

/** A connection is replaced if no byte arrives for this long while a response is due. A large response may take longer. */
const maxSilenceMs = 5_000
const sentinelTimeoutMs = 2_000
const connectTimeoutMs = 5_000
const maxRetryDelayMs = 2_000

/**
 * Creates a client that starts to connect at once and retries without limit. All commands share one connection; without
 * it, they fail immediately and are not queued.
 *
 * @throws CodedError `DETECT_SECRET_UNREADABLE`
 */
export async function createRedis(config: RedisConfig, name: string, addresses: KnownAddresses): Promise<Redis> {
  const common = {
    connectionName: name,
    keyPrefix: config.keyPrefix,
    socketTimeout: maxSilenceMs,
    connectTimeout: connectTimeoutMs,
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    retryStrategy: retryDelayMs,
    tls: config.tls && (await tlsOptions(config.tls)),
    // After a failover, the old master is a read-only replica. Reconnecting finds the new master.
    reconnectOnError: ({ message }) => message.startsWith('READONLY'),
  } satisfies RedisOptions
  if ('urlFile' in config) return new Redis(await readAddress(config.urlFile), common)
  const { username } = config
  const password = config.passwordFile && (await readSecret(config.passwordFile))
  if ('url' in config)
    return followingPassword(new Redis(withPassword(config.url, username, password ?? ''), common), config.passwordFile)
  const { sentinels, masterName, sentinelPasswordFile } = config
  const redis = new Redis({
    ...common,
    sentinels,
    name: masterName,
    enableTLSForSentinelMode: common.tls !== undefined,
    sentinelTLS: common.tls,
    username,
    password,
    sentinelPassword: sentinelPasswordFile && (await readSecret(sentinelPasswordFile)),
    sentinelCommandTimeout: sentinelTimeoutMs,
    sentinelRetryStrategy: retryDelayMs,
    // A certificate is checked against the name of its host.
    natMap: (hostAndPort) => (common.tls ? null : addresses.endpointOf(hostAndPort)),
  })
  return followingPassword(redis, config.passwordFile)
}

/** Makes a refused client alternate between the password in the file and the last accepted one. Either side may change first. */
function followingPassword(redis: Redis, passwordFile: string | undefined): Redis {
  if (passwordFile === undefined) return redis
  let accepted = redis.options.password
  redis.on('ready', () => {
    accepted = redis.options.password
  })
  return redis.on('error', async ({ message }) => {
    if (!message.startsWith('WRONGPASS')) return
    const refused = redis.options.password
    const newest = await readSecret(passwordFile).catch(mayFail({ fallback: refused }))
    redis.options.password = newest === refused ? accepted : newest
  })
}

async function readAddress(path: string): Promise<string> {
  const address = await readSecret(path)
  if (/^rediss?:$/.test(URL.parse(address)?.protocol ?? '')) return address
  throw new CodedError('DETECT_SECRET_UNREADABLE', `${path} does not contain a Redis address`, {
    hint: 'Write one such as redis://:PASSWORD@cache:6379, with a percent-encoded password.',
  })
}

function retryDelayMs(failures: number): number {
  return Math.min(50 * 2 ** failures, maxRetryDelayMs)
}

/** Adds the credentials to the URL. The client ignores a separate password if the URL contains a user. */
function withPassword(url: string, username: string | undefined, password: string): string {
  const address = new URL(url)
  if (username !== undefined) address.username = encodeURIComponent(username)
  address.password = encodeURIComponent(password)
  return address.href
}

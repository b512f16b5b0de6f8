import {
  type Admin,
  type BaseOptions,
  type Connection,
  type CreateTopicsOptions,
  connectionsConnectsChannel,
} from '@platformatic/kafka'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { KafkaSource } from '../../schemas/detector-config.ts'
import { readSecret } from '../files/read-secret.ts'
import { tlsOptions } from '../files/tls-options.ts'

// The client handles one error of each connection. A broker that ends one during the login causes a second, which would
// end this process.
connectionsConnectsChannel.start.subscribe((connecting) => {
  const { connection } = connecting as { readonly connection: Connection }
  connection.on('error', () => undefined)
})

/**
 * Returns the connection options that all Kafka clients of this process use.
 *
 * @throws CodedError `DETECT_SECRET_UNREADABLE` if a credential file cannot be read.
 */
export async function clientOptions(
  { brokers, tls, sasl }: Pick<KafkaSource, 'brokers' | 'tls' | 'sasl'>,
  clientName: string,
): Promise<BaseOptions> {
  // The callers replace a client that gives up, and the new one tries all brokers again.
  const options: BaseOptions = { clientId: clientName, bootstrapBrokers: [...brokers], retries: 2, retryDelay: 500 }
  if (tls !== undefined) {
    options.tls = await tlsOptions(tls)
    options.tlsServerName = tls.serverName ?? true
  }
  // The password is read for each connection, so that it can be rotated while the process runs.
  if (sasl !== undefined)
    options.sasl = { mechanism: sasl.mechanism, username: sasl.username, password: () => readSecret(sasl.passwordFile) }
  return options
}

/** Creates the error for a topic that cannot be read, with the root cause in its message. */
export function brokerAway({ brokers }: KafkaSource, topic: string, cause: unknown): CodedError {
  const reason = describeError(lastCause(cause)).message
  return new CodedError('DETECT_BROKER_AWAY', `cannot read ${topic} from ${brokers.join(', ')}: ${reason}`, {
    hint: 'Check that the brokers are running, can be reached from here, and have the topic.',
    cause,
  })
}

/** Returns the root cause of the last attempt. The client reports all attempts in an `AggregateError`. */
export function lastCause(error: unknown): unknown {
  if (error instanceof AggregateError && error.errors.length > 0) return lastCause(error.errors.at(-1))
  return error instanceof Error && error.cause !== undefined ? lastCause(error.cause) : error
}

/** Returns whether a broker rejected a request with one of these error codes. */
export function isRejectedWith(error: unknown, ...reasons: readonly string[]): boolean {
  if (error instanceof AggregateError) return error.errors.some((one) => isRejectedWith(one, ...reasons))
  return error instanceof Error && 'apiId' in error && reasons.includes(String(error.apiId))
}

/** Returns whether a topic does not exist. For metadata, the client replaces the broker's code with a message of its own. */
export function isUnknownTopic(error: unknown): boolean {
  return (
    isRejectedWith(error, 'UNKNOWN_TOPIC_OR_PARTITION') || describeError(error).message.startsWith('Unknown topic ')
  )
}

/** Whether the broker refused a request only because a consumer has joined or left the group. */
export function isRebalance(error: unknown): boolean {
  return isRejectedWith(error, 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS')
}

/** Creates a topic. Returns `false` if it exists already, as when another process creates it at the same time. */
export async function createTopic(admin: Admin, options: CreateTopicsOptions): Promise<boolean> {
  try {
    await admin.createTopics(options)
    return true
  } catch (error) {
    if (isRejectedWith(error, 'TOPIC_ALREADY_EXISTS')) return false
    throw error
  }
}

/** Returns whether a broker rejected a request because of its size. Retrying does not help. */
export function isTooLarge(error: unknown): boolean {
  return isRejectedWith(error, 'MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE')
}

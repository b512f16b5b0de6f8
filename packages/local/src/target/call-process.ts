import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import type { CallOptions, CallReply } from '@windlass/interfaces/caller'
import { type Home, setPrefix } from '../files/home.ts'
import { loopbackRequest } from '../processes/loopback-request.ts'
import { readDesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { swapOrdinal } from '../state/side-by-side.ts'

/**
 * Calls a replica over the loopback interface.
 *
 * Throws `LOCAL_REPLICA_UNKNOWN`, `LOCAL_PORT_UNKNOWN`, `LOCAL_NOT_LISTENING` or `LOCAL_CALL_FAILED`; rejects with the
 * reason of `signal` when it aborts.
 */
export async function callProcess(home: Home, options: CallOptions): Promise<CallReply> {
  const { request, signal } = options
  signal.throwIfAborted()
  const { name, port } = portOf(home, options)
  try {
    return await loopbackRequest({ ...request, port, signal })
  } catch (cause) {
    signal.throwIfAborted()
    const where = `port ${port} (${options.port})`
    if (systemCode(cause) === 'ECONNREFUSED') {
      throw new CodedError('LOCAL_NOT_LISTENING', `${name} does not listen on ${where}.`, {
        hint: `See \`windlass logs ${options.component}\`: it has not started yet, or has exited.`,
        cause,
      })
    }
    throw new CodedError('LOCAL_CALL_FAILED', `${name} did not answer ${request.path} on ${where}.`, {
      hint: `See \`windlass logs ${options.component}\`: it may have exited during the call.`,
      cause,
    })
  }
}

function portOf(home: Home, options: CallOptions): { name: string; port: number } {
  const { component, replica: ordinal } = options
  // A watcher calls every replica, and would read all sets each time.
  const named = readDesiredSet(home, setPrefix + component)
  const replicas = (named?.component === component ? [named] : readDesiredSets(home))
    .filter((set) => set.component === component)
    .flatMap((set) => set.replicas.map((one) => ({ ...one, ordinal: swapOrdinal(set, one.ordinal) })))
  const replica = replicas.find((candidate) => candidate.ordinal === ordinal)
  if (replica === undefined) {
    throw new CodedError('LOCAL_REPLICA_UNKNOWN', `${component} has no replica ${ordinal}.`, {
      hint: `It has ${replicas.length} replicas; \`windlass status\` lists them.`,
    })
  }
  const port = replica.launch.ports[options.port]
  if (port === undefined) {
    throw new CodedError('LOCAL_PORT_UNKNOWN', `${replica.name} has no port ${options.port}.`, {
      hint: `Its ports are ${Object.keys(replica.launch.ports).join(', ') || 'none'}.`,
    })
  }
  return { name: replica.name, port }
}

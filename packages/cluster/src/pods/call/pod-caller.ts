import type { AgentOptions, ClientRequest, ClientRequestArgs } from 'node:http'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import type { CallOptions, CallReply, CallRequest } from '@windlass/interfaces/caller'
import { Agent, request } from '../../api/connection/exchange.ts'
import type { Connection } from '../../api/connection.ts'
import { readObject } from '../../api/live/collection.ts'
import { SharedInformers } from '../../api/live/shared-informers.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import {
  componentLabel,
  knownPort,
  knownReplicaPods,
  listReplicaPods,
  podsPath,
  type ReplicaPod,
} from '../component-pods.ts'
import type { LivePod } from '../stateful-set.ts'
import { openPortForward, type PodPort } from './port-forward.ts'

/** Sends requests to replicas through the API server, or as their watcher over the network. */
export class PodCaller implements Disposable {
  /** The name in the label of each component's pods, which a rename does not change. */
  readonly #labels = new Map<string, string>()
  readonly #scope: NamespaceScope
  readonly #informers: SharedInformers
  readonly #agent: Agent

  constructor(scope: NamespaceScope, informers = new SharedInformers(scope.connection)) {
    this.#scope = scope
    this.#informers = informers
    this.#agent = scope.isWatcher ? new Agent({ keepAlive: true, timeout: idleMs }) : new ForwardAgent(scope.connection)
  }

  /**
   * Sends one request to a replica. Throws `CLUSTER_REPLICA_UNKNOWN`, `CLUSTER_PORT_UNKNOWN`, `CLUSTER_NOT_LISTENING`,
   * `CLUSTER_CALL_FAILED`, `CLUSTER_FORWARD_FAILED`, or the refusal of the API server; rejects with the reason of
   * `signal` when it aborts.
   */
  async call(options: CallOptions): Promise<CallReply> {
    const { component, replica, request, onConnecting, signal } = options
    onConnecting?.(true)
    const [portName = '', setName] = options.port.split('/').toReversed()
    const podName = setName ? `${setName}-${replica}` : options.name
    const pod = podName ? await this.#named(podName, signal) : (await this.#find(component, replica, signal)).pod
    const { name, uid } = pod.metadata
    const { phase, podIP: ip } = pod.status ?? {}
    const { port } = knownPort(pod, portName)
    if (phase !== 'Running') throw notRunning(name, phase)
    try {
      return await this.callPod({ name, uid, ip, port, request, onConnected: () => onConnecting?.(false), signal })
    } catch (cause) {
      signal.throwIfAborted()
      if (isCodedError(cause)) throw cause
      throw new CodedError(
        'CLUSTER_CALL_FAILED',
        `${name} did not answer ${request.path} on port ${port} (${portName}).`,
        {
          hint: `See \`windlass logs ${component}\`: it may have exited during the call.`,
          cause,
        },
      )
    }
  }

  /** Finds a pod by its name, whatever its labels are. */
  async #named(name: string, signal: AbortSignal): Promise<LivePod> {
    const path = podsPath(this.#scope)
    const known = (await this.#informers.list({ path, detail: 'whole' }, signal)).get(name) as LivePod | undefined
    if (known?.status?.phase === 'Running') return known
    const pod = await readObject<LivePod>({ connection: this.#scope.connection, path: `${path}/${name}`, signal })
    if (pod !== undefined) return pod
    throw new CodedError('CLUSTER_REPLICA_UNKNOWN', `There is no pod ${name}.`, {
      hint: '`windlass status` lists the pods.',
    })
  }

  /** If the replica is not known to run, lists the pods again: it may have started since. */
  async #find(component: string, replica: number, signal: AbortSignal): Promise<ReplicaPod> {
    const known = await knownReplicaPods(this.#scope, this.#informers, signal)
    const label = this.#labels.get(component) ?? component
    const found = known.find((one) => one.component === label && one.ordinal === replica)
    if (found?.pod.status?.phase === 'Running') return found
    const pods = await listReplicaPods(this.#scope, { component, signal })
    const listed = pods.find(({ ordinal }) => ordinal === replica)
    if (listed !== undefined) {
      this.#labels.set(component, listed.pod.metadata.labels?.[componentLabel] ?? component)
      return listed
    }
    throw new CodedError('CLUSTER_REPLICA_UNKNOWN', `${component} has no replica ${replica}.`, {
      hint: `It has ${pods.length} pods; \`windlass status\` lists them.`,
    })
  }

  /** Sends one request to a port of exactly this pod, whatever it belongs to. */
  callPod(options: {
    readonly name: string
    readonly uid: string
    /** Needed only by a watcher. */
    readonly ip?: string | undefined
    readonly port: number
    readonly request: CallRequest
    readonly onConnected?: () => void
    /** Is called once the request is written. That never happens if a network policy drops the connection. */
    readonly onSent?: (() => void) | undefined
    readonly signal: AbortSignal
  }): Promise<CallReply> {
    const { name, uid, ip, port, onConnected, signal } = options
    const { method, path, headers, body, isRepeatable = false } = options.request
    if (this.#scope.isWatcher && !ip) return Promise.reject(notRunning(name, 'without an address'))
    const forwarded: ForwardedRequest = {
      agent: this.#agent,
      forwarded: { namespace: this.#scope.namespace, pod: name, port },
      host: this.#scope.isWatcher ? ip : uid,
      port,
      method,
      path,
      // Servers that reject foreign host names accept this one.
      headers: { host: `localhost:${port}`, ...headers },
      connecting: signal,
      signal,
    }
    return new Promise((resolve, reject) => {
      const outgoing = request(forwarded, (reply) => {
        text(reply).then(
          (body) => resolve({ status: reply.statusCode ?? 0, body, location: reply.headers.location }),
          reject,
        )
      })
      // The agent provides the stream once the API server has connected it to the pod.
      outgoing.once('socket', (stream) => {
        if (isRepeatable && this.#agent instanceof ForwardAgent) this.#agent.polled.add(stream)
        onConnected?.()
      })
      outgoing.on('upgrade', (_, stream) => {
        stream.destroy()
        resolve({ status: 101, body: '' })
      })
      outgoing.on('error', (error) => {
        // The server may close a kept-alive connection just as it is reused.
        const again = outgoing.reusedSocket && (isRepeatable || method === 'GET') && systemCode(error) === 'ECONNRESET'
        if (again) this.callPod(options).then(resolve, reject)
        else reject(error)
      })
      outgoing.end(body, options.onSent)
    })
  }

  [Symbol.dispose](): void {
    this.#agent.destroy()
  }
}

function notRunning(pod: string, phase = 'Unknown'): CodedError {
  return new CodedError('CLUSTER_NOT_LISTENING', `${pod} is not running: it is ${phase}.`, {
    hint: 'Wait until it runs; `windlass status` shows what it is waiting for.',
  })
}

/** Shorter than the idle timeout of servers, so that no server closes a connection just as a request is sent. */
const idleMs = 3_000
/** A connection for repeatable requests stays open longer than the time between two looks at a node. */
const polledIdleMs = 15_000

/** A request to a port of a pod. */
interface ForwardedRequest extends ClientRequestArgs {
  readonly forwarded: PodPort
  /** Aborts the wait for a connection. Node does not pass the `signal` of a request to its agent. */
  readonly connecting: AbortSignal
}

/**
 * HTTP connections to ports of pods. Each is kept for a moment after a reply: a new one needs a handshake with the API
 * server and one with the kubelet, which take ten times as long as the request. It ends with its process in the pod.
 */
class ForwardAgent extends Agent {
  /** Connections that carried a repeatable request. */
  readonly polled = new WeakSet<Duplex>()
  readonly #connection: Connection
  readonly #idle = new Map<Duplex, NodeJS.Timeout>()

  constructor(connection: Connection) {
    super({ keepAlive: true })
    this.#connection = connection
  }

  /** The agent pools connections by target. `host` is the uid of the pod. */
  override createConnection(options: AgentOptions & ForwardedRequest, done: Connected): undefined {
    openPortForward(this.#connection, options.forwarded, options.connecting).then(
      (stream) => done(null, stream),
      (error) => done(error),
    )
  }

  override keepSocketAlive(stream: Duplex): boolean {
    if (stream.destroyed) return false
    this.#idle.set(
      stream,
      setTimeout(() => stream.destroy(), this.polled.has(stream) ? polledIdleMs : idleMs),
    )
    return true
  }

  override reuseSocket(stream: Duplex, request: ClientRequest): void {
    clearTimeout(this.#idle.get(stream))
    this.#idle.delete(stream)
    super.reuseSocket(stream, request)
  }

  override destroy(): void {
    for (const timer of this.#idle.values()) clearTimeout(timer)
    this.#idle.clear()
    super.destroy()
  }
}

type Connected = (error: Error | null, stream?: Duplex) => void

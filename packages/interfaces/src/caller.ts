import type { CommandSecret, ReferenceAddress } from './gate-spec.ts'
import type { SafetyAnswer } from './safety-answer.ts'

/** A caller reaches replicas, and the nodes of other operators. */
export interface Caller {
  call(options: CallOptions): Promise<CallReply>

  /** Calls a node of another operator. Errors never contain its address. */
  callReference?(address: ReferenceAddress, request: CallRequest, signal: AbortSignal): Promise<CallReply>

  /** Reads a secret on the machine of the command. */
  readonly readSecret?: ((source: CommandSecret) => Promise<string>) | undefined

  /** Whether a password fails to open the keystore at `path`, on the machine of the command. */
  isWrongPassword?(path: string, password: CommandSecret): Promise<SafetyAnswer>
}

/** A request to one replica, made from inside the target. */
export interface CallOptions {
  readonly component: string
  readonly replica: number
  /** The name of that replica. A cluster prefers it, because the pods of a Deployment are numbered by age, and a test pod not at all. */
  readonly name?: string | undefined
  /** Named port of the component: `rpc`, `metrics`, `api`. In a cluster also `STATEFULSET/PORT`, by name or number. */
  readonly port: string
  readonly request: CallRequest
  /**
   * The callback gets `true` before the target asks other servers for a connection to the replica, and with `false` once it
   * has one. What takes long in between says nothing about the replica.
   */
  readonly onConnecting?: (isConnecting: boolean) => void
  readonly signal: AbortSignal
}

export interface CallRequest {
  readonly method: 'GET' | 'POST' | 'DELETE'
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  /** The request changes nothing, so a target may send it over a kept connection, and again if that is closed. */
  readonly isRepeatable?: boolean | undefined
  /** The request is for a detector or the watcher. Unless it has a key of its own, it gets the one that the target has generated. */
  readonly needsReaderKey?: boolean | undefined
}

export interface CallReply {
  readonly status: number
  readonly body: string
  /** The header `Location` of a redirect. */
  readonly location?: string | undefined
}

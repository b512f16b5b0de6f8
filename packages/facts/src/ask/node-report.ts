import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { AnyNodeStatus } from '@windlass/interfaces/node-status'
import type { callReplica } from './replica-call.ts'

export interface Silence {
  readonly state: 'silent'
  readonly reason: string
  /** Whether the node was not reached, so that it may well serve. */
  readonly isUnseen?: true
  /** Whether it gave an answer that a node which is still starting does not give. */
  readonly isWrong?: boolean | undefined
  /** Whether the node has named its head, but not the number of its peers. */
  readonly hidesPeers?: boolean
}

export type NodeReport =
  | Silence
  | {
      readonly state: 'answers'
      readonly status: AnyNodeStatus
      /** Failed checks in the node's own words; empty if the node is ready. */
      readonly notReady: readonly string[]
    }

/** A node of the release, or with `reference` one of another operator. */
export type AskedNode = Omit<Parameters<typeof callReplica>[0], 'port' | 'request'> & { readonly spec: ChainGateSpec }

/** Asks one node for its state. */
export type AskNode = (options: AskedNode & { readonly name: string }) => Promise<NodeReport>

export interface Head {
  readonly state: 'answered'
  readonly height: number
  readonly timeSeconds?: number | undefined
  /** The node reports this name for its chain. */
  readonly network?: string | undefined
}

interface Hashes {
  readonly state: 'answered'
  /** The keys are heights. A height at which the node has no block is left out. */
  readonly hashes: Readonly<Record<number, string>>
}

/** A source holds all that differs between kinds of nodes. Nothing else asks a node for its state or its hashes. */
export interface NodeSource {
  readonly status: AskNode
  /** Needs only the port for clients, so that a reference node answers it too. */
  head(node: AskedNode): Promise<Head | Silence>
  hashesAt(node: AskedNode, heights: readonly number[]): Promise<Hashes | Silence>
  /** Whether a node is ready only while it has peers and keeps up; others are ready as soon as they answer. */
  readonly knowsReadiness: boolean
  /** Whether the peers of a node, and those that make its blocks, may be of other operators. */
  readonly hasStrangers: boolean
}

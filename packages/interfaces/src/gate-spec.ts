import type { ChainRequests, QuorumRule } from './chain-requests.ts'

/** A condition that the running system must meet before a release continues. Plain data, judged by `rollout`. */
export type GateSpec =
  /** Every replica runs the wanted revision and is ready. */
  | { readonly kind: 'replicas-ready' }
  /** Every replica answers `path` of a named port with a status below 400. */
  | { readonly kind: 'endpoint-answers'; readonly port: string; readonly path: string }
  /** The nodes form one live chain. */
  | ChainGateSpec
  /** Attestations of a validator are included in blocks. */
  | DutiesGateSpec
  /** A job has written these outputs. */
  | { readonly kind: 'job-outputs'; readonly names: readonly string[] }
  /** The detector has scored transactions. */
  | { readonly kind: 'detector-scores'; readonly port: string; readonly minTransactions: number }

/** How long a release waits for an attestation, unless the validator sets `dutySeconds`. */
export const defaultDutySeconds = 360

export interface DutiesGateSpec {
  readonly kind: 'validator-duties'
  /** The chain whose consensus clients are asked, and their number. */
  readonly chain: string
  readonly nodes: number
  /** These beacon nodes of other operators are asked too. */
  readonly beaconNodes?: readonly ReferenceAddress[] | undefined
  readonly publicKeys: readonly string[]
  /** If an attestation may take longer than this, it is not waited for. */
  readonly waitMs: number
}

/** A URL of JSON-RPC, or where a command finds one that contains a secret. */
export type ReferenceAddress = string | Exclude<CommandSecret, { readonly from: 'literal' }>

/** Where a command finds a secret that it uses itself. A literal one is for tests. */
export type CommandSecret =
  | { readonly from: 'env'; readonly variable: string }
  | { readonly from: 'file'; readonly path: string }
  | { readonly from: 'literal'; readonly value: string }

/** The description of a chain whose nodes run any program. */
export interface CustomChain {
  readonly requests: ChainRequests
  readonly auth?: CommandSecret | undefined
  readonly quorum: QuorumRule
  /** The setting is false if the nodes hold no key: they do not vote, or a remote signer does. */
  readonly signs?: boolean | undefined
  /** Whether the nodes may report the same key as other nodes that say so too. */
  readonly remoteSigner?: boolean | undefined
  /** This tool performs the upgrades that the chain plans. */
  readonly upgradedBy?: string | undefined
  /** The program runs from this height on, and has this long to add a block to it. */
  readonly halt?: { readonly height: number; readonly resumeMs: number } | undefined
}

/** A node that Windlass does not run. */
export interface ExternalNode {
  readonly name: string
  /** The addresses by the name of a port: `rpc`, `beacon`. */
  readonly addresses: Readonly<Record<string, ReferenceAddress>>
}

export interface ChainGateSpec {
  readonly kind: 'chain'
  /** Whom to ask for the state of a node: both clients of an Ethereum node, or Windlass's own node if omitted. */
  readonly source?: 'ethereum'
  /** If set, the nodes are asked as it says. */
  readonly custom?: CustomChain
  /** The nodes are compared with these nodes of other operators. */
  readonly reference?: ReferenceAddress | readonly ReferenceAddress[] | undefined
  /** If set, the nodes are these, by ordinal, and no replicas of a target. */
  readonly external?: readonly ExternalNode[]
  /** The external nodes are asked about these keys of validators. */
  readonly publicKeys?: readonly string[] | undefined
  /** Named port that answers JSON-RPC. */
  readonly rpcPort: string
  /** Port of the beacon API, if it is not named `beacon`. */
  readonly beaconPort?: string
  /** Named port that answers health and metrics. */
  readonly metricsPort: string
  /** Multiaddresses of the nodes outside the stack that Windlass's own nodes dial. */
  readonly outsidePeers?: readonly string[] | undefined
  readonly minPeers: number
  readonly maxLagBlocks: number
  /** Minimum number of synced nodes; a rollout must never go below it. */
  readonly quorum: number
  readonly blockTimeSeconds: number
  /** Blocks by which the head must advance while the gate watches. */
  readonly observeBlocks: number
  /**
   * Heights at which rules change. If one is near, the gate waits until the chain has passed it before a node passes.
   */
  readonly upgradeHeights: readonly number[]
}

/**
 * GateState of a gate: `waiting` may still pass, `fail` will not get better by waiting, `unknown` means that the facts
 * could not be obtained this time.
 */
export interface GateState {
  readonly state: 'pass' | 'waiting' | 'fail' | 'unknown'
  /** The finding in words, with its numbers. */
  readonly reason: string
  /** Names the cause of a failure: the reason of a readiness, such as `ImageNotFound`, or a condition of a node. */
  readonly condition?: string | undefined
}

export const standstillCondition = 'StandsStill'
export const noPeersCondition = 'NoPeers'

/** The facts behind a verdict, small enough for one line. */
export type GateFacts =
  /** `isTakingOver` says that a new pod serves beside the old one that it will replace. */
  | { readonly kind: 'replicas'; readonly replicas: readonly ReplicaFact[]; readonly isTakingOver?: true | undefined }
  /** Numbers of replicas. They are only queried once all of them are ready. */
  | { readonly kind: 'endpoint'; readonly ready: number; readonly answering: number; readonly wanted: number }
  | {
      readonly kind: 'chain'
      readonly nodes: readonly ChainNodeFact[]
      readonly commonHeight?: number | undefined
      /** Hash that all nodes have at the common height; omitted while they differ. */
      readonly commonHash?: string | undefined
      /** Says what a pass does not include, in words: a long sync, or a reference node that could not be asked. */
      readonly remarks?: readonly string[] | undefined
    }
  /** The attestations of a validator that were included, or why none was waited for. The result repeats a `note`. */
  | { readonly kind: 'duties'; readonly summary: string; readonly note?: string | undefined }
  | { readonly kind: 'detector'; readonly scoredTransactions: number; readonly wanted: number }

export interface ReplicaFact {
  readonly name: string
  readonly state: 'ready' | 'progressing' | 'failed' | 'unknown' | 'missing'
  readonly reason: string
  /** Whether it runs the wanted revision. */
  readonly current: boolean
}

export interface ChainNodeFact {
  readonly name: string
  readonly height?: number
  readonly peers?: number | undefined
  readonly lagBlocks?: number
}

export interface GateReport extends GateState {
  /** Lists what a verdict of `pass` does not cover. */
  readonly unverified?: readonly Unverified[] | undefined
  /** A volume or a machine is being created, which takes its own time. */
  readonly isProvisioning?: true
  /** The gate waits for something that its time limit does not apply to. */
  readonly isUntimed?: boolean | undefined
  /** A gate that counts nothing has no facts. */
  readonly facts?: GateFacts
  /** Says why a verdict of `fail` is not the fault of the judged replicas. */
  readonly excuse?: 'stalled-network' | undefined
}

const gravity = ['pass', 'waiting', 'unknown', 'fail'] as const

/** The worst of several verdicts, with all reasons of that state; `pass` if there are none. */
export function worstVerdict(verdicts: readonly GateState[]): GateState {
  const worst = Math.max(0, ...verdicts.map((verdict) => gravity.indexOf(verdict.state)))
  const state = gravity[worst] ?? 'pass'
  const reasons = verdicts.filter((verdict) => verdict.state === state).map((verdict) => verdict.reason)
  const condition = verdicts.find((verdict) => verdict.condition)?.condition
  return { state, reason: [...new Set(reasons)].join('; '), condition }
}

/** Each kind has a row in the check table of the package `rollout`. */
export const unverifiedKinds = [
  'attestation',
  'backup',
  'build-output',
  'bystander',
  'canary',
  'chain',
  'changed-files',
  'client-errors',
  'crashed',
  'crashing',
  'detector',
  'double-vote',
  'external-nodes',
  'first-start',
  'follower',
  'frequent-errors',
  'held-pods',
  'interrupted-migration',
  'jailed-key',
  'job-without-service',
  'kept-documents',
  'kept-files',
  'kept-program',
  'kept-scripts',
  'killed',
  'killed-without-data',
  'left-stopped',
  'load-balancer',
  'lost-blocks',
  'lost-contract',
  'lost-setup',
  'missing-setting',
  'no-backups',
  'other-database',
  'outage',
  'outside-change',
  'probe',
  'restored-data',
  'undone-migration',
  'route',
  'service',
  'still-failing',
  'stopped-replica',
  'unchecked-key',
  'unfinished-change',
  'unfinished-version',
  'unknown',
  'unobserved',
  'unread-settings',
  'unread-signers',
  'unserved',
  'untested-version',
  'unused-change',
  'upgrade-program',
] as const

export type UnverifiedKind = (typeof unverifiedKinds)[number]

/** A part that a release or an action has neither seen to work nor seen to fail. */
export interface Unverified {
  /** One clause that says what was not seen, and why. */
  readonly what: string
  /** The command that would verify it: `windlass verify`. */
  readonly command: string
  /** An unverified check has a topic if the words change from look to look, as the figures of a sync do. */
  readonly topic?: string
  readonly kind: UnverifiedKind
  /** The component that the check is about, if it is about one. */
  readonly subject?: string | undefined
  /** When a stored check was opened. */
  readonly sinceMs?: number | undefined
  /** The id of the workload, because an adopted component may have several. */
  readonly resource?: string | undefined
  /** The id of the ConfigMap or Secret that has changed. */
  readonly settings?: string | undefined
  /** The replica that the check is about, or its workload if the replicas had no names yet. */
  readonly replica?: string | undefined
  /** This is set if `client-errors` fail a release. `usual` has the counts from before, to which the rate must return. */
  readonly failure?:
    | { readonly release: number; readonly usual: { readonly requests: number; readonly failed: number } }
    | undefined
  /** Whether this is harm that the change itself has caused, which fails it. */
  readonly isHarm?: boolean | undefined
  /** Whether a route only waits for its certificate, which is no fault of its release. */
  readonly awaitsCertificate?: boolean | undefined
  /** The pods that have `unread-settings`. */
  readonly pods?: readonly string[] | undefined
}

/** The topic of an accepted stall begins with these words. */
export const stallTopic = 'stall of'

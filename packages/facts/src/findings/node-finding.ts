export interface FindingOf<Name extends string> {
  readonly cause: Name
  /**
   * State that the problem puts the release in. `unknown`: part of it could not be observed, which does not prove a
   * problem. `healthy`: a risk that has no effect yet.
   */
  readonly state: 'healthy' | 'degraded' | 'unhealthy' | 'unknown'
  /** A problem of the release as a whole has no component. */
  readonly component?: string | undefined
  /** Name of the adopted workload, if the problem concerns only one of those of the component. */
  readonly workload?: string | undefined
  readonly replica?: string | undefined
  /** Whether others deploy the node, so that no command of Windlass can show its log or repair it. */
  readonly isDeployedByOthers?: boolean
  /** Name of the affected claim, container, object, cache or source. */
  readonly subject?: string | undefined
  /** Rises if the problem has ended and begun again, even if nobody saw it end. */
  readonly occurrence?: number | undefined
  /** The observed facts, as a sentence without its full stop; log lines may follow on lines of their own. */
  readonly facts: string
  /** If the facts quote a program, this has a short sentence and the quoted line apart. */
  readonly parts?: { readonly summary: string; readonly quote: string } | undefined
  /** Replaces the likely reason of the cause if the facts tell more. */
  readonly likely?: string | undefined
  /**
   * If this is set, the running release has caused the problem only if it changed one of these components. Otherwise
   * `health --ignore-external` leaves the problem out, so that no workflow rolls back for it. Every new kind of problem sets it,
   * to an empty list if no rollback can help.
   */
  readonly suspects?: readonly string[] | undefined
}

/** A finding as a detector reports it. Without a `state`, it has the severity that the table of causes gives. */
export type Detected<Found extends FindingOf<string>> = Omit<Found, 'state'> & {
  readonly state?: Found['state'] | undefined
}

/** The answers of nodes can show problems with these causes. One without a `state` is always a fault. */
export type NodeFinding = Detected<FindingOf<NodeCause>>

type NodeCause =
  | 'awaits-head'
  | 'behind'
  | 'blocks-missed'
  | 'cannot-peer'
  | 'diverged'
  | 'duties-missed'
  | 'forked'
  | 'key-idle'
  | 'key-jailed'
  | 'key-shared'
  | 'key-slashed'
  | 'no-blocks'
  | 'not-answering'
  | 'not-joined'
  | 'not-seen'
  | 'other-chain'
  | 'power-lost'
  | 'reference-differs'
  | 'signer-absent'
  | 'stalled-network'
  | 'stands-still'
  | 'transaction-omitted'

import type { Capabilities } from '@windlass/cluster/capabilities'
import type { ClusterTarget } from '@windlass/cluster/cluster-target'
import type { ForwardEvent, ForwardOptions } from '@windlass/cluster/forward-port'
import type { ClusterQuestions } from '@windlass/cluster/open-cluster'
import type { PrepareOptions } from '@windlass/local/local-operations'
import type { LocalTarget } from '@windlass/local/local-target'
import type { ReplacedData } from '@windlass/local/replaced-data'
import type { Stack } from '@windlass/stack/stack'
import type { Deadlines } from '@windlass/target/deadlines'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'

/** A target of any kind, as commands use it. */
export interface OpenedTarget extends Target, AsyncDisposable {
  /** Time limits that differ from those for this host. */
  readonly deadlines: Partial<Deadlines>
  /**
   * Finds the values of a release's secrets and returns the release to plan. With `missing: 'keep'` a secret whose
   * value is not found here keeps the value that runs, as do those of the components in a cluster that `only` does not name.
   */
  prepare(
    rendered: Rendered,
    options: PrepareOptions & { readonly only?: readonly string[] | undefined; readonly signal: AbortSignal },
  ): Promise<Rendered>
  readonly withSecretsOf: ClusterTarget['withSecretsOf']
  readonly commandIn: LocalTarget['commandIn']
  /** Only the local target has this method. */
  readonly remarks?: LocalTarget['remarks']
  readonly oneOff?: LocalTarget['oneOff']
  readonly forgotten?: LocalTarget['forgotten']
  readonly keptLogs?: LocalTarget['keptLogs']
  readonly notes?: LocalTarget['notes']
  readonly hide?: LocalTarget['hide']
  readonly takeover?: LocalTarget['takeover']
  readonly giveBack?: LocalTarget['giveBack']
  /** Saves and removes the containers of compose that a change has replaced, and says what happened. */
  readonly clearPredecessors?: (signal: AbortSignal) => Promise<readonly string[]>
  readonly startAtBoot?: LocalTarget['startAtBoot']
  readonly serverFacts?: LocalTarget['serverFacts']
  readonly replacedData?: () => readonly ReplacedData[]
  readonly remains?: LocalTarget['remains']
  /** Omits the namespace, its quota and its limits from the release if the user may not change them. */
  readonly leaveForeignBounds?: ClusterTarget['leaveForeignBounds']
  /** The objects of the namespace itself that the user may not change, so that `down` leaves them as they are. */
  readonly foreignBounds?: ClusterTarget['foreignBounds']
  /** Forwards a port of this host to a replica; only for targets whose replicas run elsewhere. */
  readonly forward?: (options: ForwardOptions) => AsyncIterable<ForwardEvent>
  /** Reads what a Helm chart can ask about the cluster. Only clusters have it. */
  readonly capabilities?: (signal: AbortSignal) => Promise<Capabilities>
  /** Reads what others have put into the namespace, and the values of Secrets from their files. Only clusters have it. */
  readonly existing?: ClusterTarget['existing']
  readonly storedValues?: ClusterTarget['storedValues']
  /** The namespace that the release runs in, and the checks of its cluster; only for clusters. */
  readonly place?: ClusterQuestions
  /** Number of requests so far; only for targets with an API server. */
  readonly apiRequests?: () => number
  /** Ensures that a supervisor runs, if the target needs one. */
  supervise(options: { readonly signal: AbortSignal }): Promise<void>
  /** Deletes the history, which is left after everything has been removed with its data. */
  forget(options: { readonly signal: AbortSignal }): Promise<void>
}

export interface OpenedKubernetes extends OpenedTarget {
  readonly place: ClusterQuestions
}

/** The time limits that an environment sets. */
export type Timeouts = NonNullable<Stack['timeouts']>

/** The time limits for single operations; for the others the target's defaults apply. */
export function deadlinesOf(timeouts: Timeouts): Partial<Deadlines> {
  const { applySeconds, replaceSeconds, removalSeconds, readySeconds } = timeouts
  return inMs({ applyMs: applySeconds, replaceMs: replaceSeconds, removeMs: removalSeconds, gateMs: readySeconds })
}

/** Converts time limits from seconds, and leaves out those that are not set. */
export function inMs<Name extends string>(seconds: Record<Name, number | undefined>): Partial<Record<Name, number>> {
  const limits = Object.entries<number | undefined>(seconds)
  const set = limits.flatMap(([name, limit]) => (limit === undefined ? [] : [[name, limit * 1_000]]))
  return Object.fromEntries(set)
}

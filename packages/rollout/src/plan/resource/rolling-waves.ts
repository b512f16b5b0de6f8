import type { Workload } from '@windlass/target/resource'
import type { ReplicaComparison } from '../replica-state.ts'

/** The order in which the replicas of a one-at-a-time workload move to the wanted revision. */
export type RollingUpdate =
  /** No replica serves, so nothing can be interrupted: all start at once. */
  | { readonly kind: 'start-together'; readonly replace: readonly number[] }
  | {
      readonly kind: 'waves'
      /** Each wave is replaced and gated before the next. */
      readonly waves: readonly (readonly number[])[]
      /** Whether enough replicas serve for the quorum before the first wave. */
      readonly quorumServes: boolean
      /** Number of other replicas that must be ready while one of a wave is replaced. */
      readonly quorum: number
      readonly warnings: readonly string[]
    }

/**
 * Orders the replacement of replicas so that never fewer than `quorum` serve.
 *
 * Broken replicas come first, since replacing them interrupts nothing: one by one, or all at once if fewer than
 * `quorum` serve, because they may depend on each other to recover. Serving replicas follow one by one. The checker
 * refuses the plan if the workload cannot spare one.
 */
export function planRollingUpdate(options: {
  readonly workload: Workload
  readonly quorum: number
  readonly comparison: ReplicaComparison
  readonly mayLoseQuorum: boolean
}): RollingUpdate {
  const { workload, quorum, comparison, mayLoseQuorum } = options
  const { serving, stale, failed } = comparison
  if (serving.length === 0) return { kind: 'start-together', replace: failed }

  // Like Kubernetes, begin with the last replica of a database: the first one is usually its primary.
  const direction = workload.rolling.kind === 'in-turn' ? -1 : 1
  const pending = [...stale, ...failed].toSorted((a, b) => direction * (a - b))
  const healthy = pending.filter((ordinal) => serving.includes(ordinal))
  const broken = pending.filter((ordinal) => !serving.includes(ordinal))
  const quorumServes = serving.length >= quorum
  const brokenWaves = quorumServes ? broken.map((ordinal) => [ordinal]) : broken.length > 0 ? [broken] : []

  const spare = workload.replicas - comparison.stopped.length - 1
  const isAlone = healthy.length > 0 && workload.replicas === 1 && quorum > 0
  const warnings = isAlone ? [`${workload.component} has one replica and is unavailable while it restarts.`] : []
  return {
    kind: 'waves',
    waves: [...brokenWaves, ...healthy.map((ordinal) => [ordinal])],
    quorumServes,
    quorum: mayLoseQuorum ? Math.min(quorum, spare) : quorum,
    warnings,
  }
}

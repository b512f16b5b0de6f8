import { CodedError } from '@windlass/errors/coded-error'
import type { Workload } from '@windlass/target/resource'
import type { ReplicaComparison } from './replica-state.ts'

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
 * `quorum` serve, because they may depend on each other to recover. Serving replicas follow one by one. If the workload
 * has too few replicas to spare one (`replicas - 1 < quorum`), `ROLLOUT_QUORUM` is thrown unless `acceptQuorumLoss`; a
 * workload with a single replica has nothing to keep serving and is replaced with a warning.
 */
export function planRollingUpdate(options: {
  readonly workload: Workload
  readonly quorum: number
  readonly comparison: ReplicaComparison
  readonly acceptQuorumLoss: boolean
}): RollingUpdate {
  const { workload, quorum, comparison, acceptQuorumLoss } = options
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
  const warnings: string[] = []
  if (healthy.length > 0 && spare < quorum) {
    if (workload.replicas === 1)
      warnings.push(`${workload.component} has one replica and is unavailable while it restarts.`)
    else if (acceptQuorumLoss)
      warnings.push(
        `${workload.component} falls to ${spare} of ${workload.replicas} replicas, below its quorum of ${quorum}.`,
      )
    else throw quorumError(workload, `Replacing one of its ${workload.replicas} replicas leaves ${spare}`, quorum)
  }
  const shrinkBreaks = !quorumServes && serving.length + comparison.extraServing.length >= quorum
  if (shrinkBreaks && !acceptQuorumLoss)
    throw quorumError(workload, `Of the ${workload.replicas} remaining replicas, ${serving.length} serve`, quorum)

  return {
    kind: 'waves',
    waves: [...brokenWaves, ...healthy.map((ordinal) => [ordinal])],
    quorumServes,
    quorum: Math.min(quorum, spare),
    warnings,
  }
}

function quorumError(workload: Workload, finding: string, quorum: number): CodedError {
  return new CodedError(
    'ROLLOUT_QUORUM',
    `${workload.component} would lose its quorum: ${finding}, but ${quorum} must serve at all times.`,
    {
      hint: `Scale ${workload.component} to at least ${quorum + 1} serving replicas first, start stopped ones, or accept the loss of quorum.`,
      details: { component: workload.component, replicas: workload.replicas, quorum },
    },
  )
}

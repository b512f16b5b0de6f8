import { causes } from './causes.ts'
import { type Finding, sentence, worstState } from './finding.ts'

/** Orders findings so that root causes come before symptoms. */
export function bySpecificity(a: Pick<Finding, 'cause'>, b: Pick<Finding, 'cause'>): number {
  return (causes[a.cause].effectRank ?? 0) - (causes[b.cause].effectRank ?? 0)
}

/** Whether a finding follows from another problem of the same replica. */
export function isEffectOf(findings: readonly Finding[], effect: Finding): boolean {
  if (effect.replica === undefined) return false
  return findings.some(({ cause, replica }) => replica === effect.replica && bySpecificity({ cause }, effect) < 0)
}

/** Returns the root-cause findings, merging identical ones across replicas. Findings that stop a component come first. */
export function essentialFindings(findings: readonly Finding[]): readonly Finding[] {
  const essential = findings.filter(
    (one) => one.cause !== 'unfinished' && !findings.some((other) => other !== one && explains(other, one)),
  )
  const together = Map.groupBy(essential, ({ component, workload, cause, subject, facts }) =>
    component === undefined ? facts : [component, workload, cause, subject].join(' '),
  )
  const outages = findings.filter(({ component, state }) => component !== undefined && state === 'unhealthy')
  const isDown = (finding: Finding) =>
    outages.some((one) => one.component === finding.component && !areApart(one, finding))
  return [...together.values()]
    .flatMap(([first, ...rest]): readonly Finding[] => {
      if (first === undefined) return []
      const state = worstState([first, ...rest])
      const shown = state === 'healthy' ? 'degraded' : isDown(first) ? 'unhealthy' : state
      return [{ ...first, state: shown, facts: joined(first, rest) }]
    })
    .toSorted((a, b) => Number(b.state === 'unhealthy') - Number(a.state === 'unhealthy'))
}

function areApart(one: Finding, other: Finding): boolean {
  return one.workload !== undefined && other.workload !== undefined && one.workload !== other.workload
}

/** Whether `other` follows from `one`, or is the same problem described less precisely. */
function explains(one: Finding, other: Finding): boolean {
  // Missing objects were deleted with the namespace, and cannot be recreated until the namespace is gone.
  if (one.cause === 'namespace-terminating') return true
  if (areApart(one, other)) return false
  if (one.cause === other.cause) return isMorePrecise(one, other)
  if (one.component !== other.component) return false
  // The report of an unfinished release does not say that clients get errors.
  if (one.cause === 'unfinished' && other.cause === 'requests-fail') return false
  // Replicas cannot answer requests for data that they share through the cache.
  if (one.cause === 'cache-lost' && other.cause === 'endpoint-silent') return true
  const isSameReplica = other.replica === undefined || one.replica === other.replica
  return other.component !== undefined && one.state !== 'healthy' && isSameReplica && bySpecificity(one, other) < 0
}

/**
 * Whether `one` locates a problem more precisely than `other`, for example by naming the volume claim or the replica.
 */
function isMorePrecise(one: Finding, other: Finding): boolean {
  if (other.component === undefined) return one.component !== undefined
  if (one.component !== other.component || other.subject !== undefined) return false
  return one.subject !== undefined || (one.replica !== undefined && other.replica === undefined)
}

function joined(first: Finding, rest: readonly Finding[]): string {
  if (first.replica === undefined) return sentence([first, ...rest].map(({ facts }) => facts).join('; '))
  const replicas = new Set([first, ...rest].map(({ replica }) => replica)).size
  return `${replicas === 1 ? '' : `${replicas} replicas have this problem. `}${sentence(first.facts)}`
}

import { hasCondition, isBlockedBy } from '@windlass/target/condition'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { hasKindName } from '@windlass/target/resource-id'
import { fieldDifference, shortenedChange } from '../../plan/field-difference.ts'
import { serves } from '../../plan/replica-state.ts'
import { isHidden } from '../../plan/resource/hidden-resources.ts'
import { drifted } from '../../plan/resource/resource-change.ts'
import { isFormerPolicy } from '../../plan/transition/former-policies.ts'
import { isScaledToZero, type ReleaseWorkload, workloadsOf } from '../../plan/workloads.ts'
import { type Finding, findingFor, withWorkload } from '../finding.ts'
import { type OutdatedVersion, outdatedFinding } from '../outdated-versions.ts'
import { earlierRunFindings } from '../scheduled-notes.ts'
import { problemOf, replicaFindings } from './replica-findings.ts'

interface ObservedRelease {
  readonly rendered: Rendered
  readonly observation: Observation
  /** Whether a later release is unfinished, which would explain any differences from this release. */
  readonly isUnfinished: boolean
  /** Whether resources that the release no longer contains are to stay until it is verified. */
  readonly keepsFormer?: boolean
}

/**
 * Wanted resources and replicas that are missing, not ready or of another revision, resources that are left over, and
 * warnings of the target.
 */
export function resourceFindings(release: ObservedRelease): readonly Finding[] {
  const { rendered, observation, isUnfinished, keepsFormer } = release
  const { warnings, lostNodes = [], machineProblems = [], resources } = observation
  const isWanted = new Set(rendered.resources.map(({ id }) => id))
  const workloads = new Map(workloadsOf(rendered, observation).map((one) => [one.resource, one]))
  const leftOver = keepsFormer ? [] : resources.filter(({ id }) => !isWanted.has(id))
  return [
    ...warnings.map((facts): Finding => {
      if (observation.isAllStopped) return findingFor('stopped', { facts })
      return findingFor(lostNodes.includes(facts) ? 'node-lost' : 'unknown', { facts })
    }),
    ...machineProblems.map((facts) => findingFor('machine-pressure', { facts })),
    ...rendered.resources.flatMap((resource) => {
      const workload = workloads.get(resource.id)
      return wantedFindings(resource, workload, release).map((finding) => withWorkload(finding, workload))
    }),
    ...leftOver.flatMap((observed): readonly Finding[] => {
      const { id, component } = observed
      const cause = isUnfinished ? 'unfinished' : 'left-over'
      const facts = `${id} ${isFormerPolicy(id) ? 'still allows the connections of an earlier release' : 'is left over'}`
      return [findingFor(cause, { component, facts }), ...unready(rendered, observed)]
    }),
    ...driftFindings(release, workloads),
  ]
}

/** Resources that are not ready although no release is expected: they may be why there is none. */
export function strandedFindings({ resources }: Observation): readonly Finding[] {
  return resources.flatMap((observed) => {
    const state = observed.readiness.state === 'failed' ? 'unhealthy' : 'degraded'
    return unready({ resources: [], workloads: [] }, observed).map((found): Finding => ({ ...found, state }))
  })
}

/** Test pods that commands have left: those beside a failing version, and any other that still runs. */
export function testPodFindings(
  { resources }: Observation,
  outdated: readonly OutdatedVersion[] = [],
): readonly Finding[] {
  return resources.flatMap(({ component, testPod }) => {
    const failing = outdated.find((one) => one.testPod === testPod?.name)
    if (failing) return outdatedFinding(failing)
    if (testPod === undefined || hasCondition(testPod, 'terminating', 'down')) return []
    const facts = `the test pod ${testPod.name} was left behind, and runs with the real configuration until its deadline`
    return findingFor('left-over', { component, facts })
  })
}

function wantedFindings(
  resource: Resource,
  workload: ReleaseWorkload | undefined,
  release: ObservedRelease,
): readonly Finding[] {
  const { rendered, observation, isUnfinished } = release
  const { id, component, digest } = resource
  const observed = observation.resources.find((candidate) => candidate.id === id)
  if (observed === undefined && isHidden(observation, id)) return []
  // A missing quota does not affect serving, and a release may have removed it.
  const stateIfMissing = hasKindName(id, 'ResourceQuota') ? 'degraded' : undefined
  if (observed === undefined)
    return [findingFor('missing', { state: stateIfMissing, component, facts: `${id} is not there` })]
  // The owner of an adopted workload may keep pods on an older template, as with `OnDelete`.
  const outdated = workload?.rollout
    ? observed.replicas
        .filter((replica) => replica.digest !== digest)
        .map(({ name }) => `${name} runs another revision`)
    : observed.digest === digest
      ? []
      : [`${id} is of another revision`]
  return [
    ...(workload === undefined ? [] : countFindings(workload, observed)),
    ...outdated.map((facts) => findingFor(isUnfinished ? 'unfinished' : 'drifted', { component, facts })),
    ...unready(rendered, observed, workload),
  ]
}

function countFindings(workload: ReleaseWorkload, { replicas }: ObservedResource): readonly Finding[] {
  const { component, name, kind, desired, needed } = workload
  const serving = replicas.filter(serves).length
  const ofAll = `of ${desired} replicas${name === component ? '' : ` of ${name}`}`
  const outage = `${serving} ${ofAll} serve, ${needed} ${needed === 1 ? 'is' : 'are'} needed`
  const present = `${replicas.length} ${ofAll} are there`
  if (isScaledToZero(workload) && serving < needed)
    return [
      findingFor('scaled-to-zero', { component, subject: kind && `${kind.toLowerCase()}/${name}`, facts: outage }),
    ]
  return [
    ...(serving < needed ? [findingFor('replicas-missing', { state: 'unhealthy', component, facts: outage })] : []),
    ...(replicas.length === desired ? [] : [findingFor('replicas-missing', { component, facts: present })]),
  ]
}

/**
 * Reports why a resource is not ready. A workload's own readiness summarises its replicas, so it is reported only if there are no
 * replicas or the workload itself is at fault.
 */
function unready(rendered: Rendered, observed: ObservedResource, workload?: ReleaseWorkload): readonly Finding[] {
  const { id, component, area, digest, readiness, replicas } = observed
  const { state, reason, detail } = readiness
  const replicaProblems = replicaFindings(rendered, observed)
  const isCounted = workload !== undefined || replicaProblems.length > 0
  const isRefused = isBlockedBy(observed, 'refusal', 'admission', 'limit-range', 'quota')
  const isOwn = replicas.length === 0 || digest === '' || isRefused || !isCounted
  if (state === 'ready' || !isOwn) return [...replicaProblems, ...earlierRunFindings(rendered, observed)]
  // The pod of a CronJob's run is no replica, and is not restarted like one that crashes.
  if (hasCondition(observed, 'scheduled-run-failed'))
    return [findingFor('run-failed', { component, facts: problemOf(id, readiness).facts }), ...replicaProblems]
  const isNamespaceEnding = area === 'namespace' && hasCondition(observed, 'terminating')
  const own: Finding = {
    cause: isNamespaceEnding ? 'namespace-terminating' : problemOf(id, readiness).cause,
    state: isNamespaceEnding ? 'unhealthy' : 'degraded',
    component,
    facts: `${id} is ${state} (${reason}): ${detail}`,
  }
  return [own, ...replicaProblems]
}

const maxFields = 3

/** Fields that others have changed since they were applied, with their current and wanted values. */
function driftFindings(
  { rendered, observation }: ObservedRelease,
  workloads: ReadonlyMap<string, ReleaseWorkload>,
): readonly Finding[] {
  return drifted(rendered, observation).map(({ component, difference, facts: change }): Finding => {
    const changes = fieldDifference(difference)
    const named = changes
      .slice(0, maxFields)
      .map(shortenedChange)
      .map(({ path, from, to }) => `${path} is ${from ?? 'not set'}, not ${to ?? 'unset'}`)
    const more = changes.length > maxFields ? [`and ${changes.length - maxFields} more`] : []
    const facts = [change, [...named, ...more].join(', ')].filter(Boolean).join(': ')
    return withWorkload(findingFor('drifted', { component, facts }), workloads.get(difference.id))
  })
}

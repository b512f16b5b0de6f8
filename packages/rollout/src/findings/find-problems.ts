import type { ObservedChain } from '@windlass/facts/ask-chains'
import { nodeFindings, stallFindings } from '@windlass/facts/chain-findings'
import { ownNodeFindings } from '@windlass/facts/own-node-findings'
import { sharedKeyFindings, stoppedKeyFindings } from '@windlass/facts/shared-key-findings'
import { firstLine } from '@windlass/interfaces/log-text'
import { stoppedNames } from '../gates/reported-keys.ts'
import { serves, stoppedNeed, stoppedNotes } from '../plan/replica-state.ts'
import { replacedReplicas } from '../plan/resource/outside-stops.ts'
import { workloadsOf } from '../plan/workloads.ts'
import { brokenOffRelease, expectedRelease } from '../records/history.ts'
import { statusInWords } from '../records/release.ts'
import { commandText } from '../store/command.ts'
import { continuation } from '../store/open-change.ts'
import { type Cause, hasTrait } from './causes.ts'
import { type Finding, findingFor, withSeverity, withWorkload } from './finding.ts'
import { followerFindings } from './followers.ts'
import type { ReleaseSnapshot } from './snapshot.ts'
import { crashFindings } from './subjects/crash-findings.ts'
import { endpointFindings } from './subjects/network-findings.ts'
import { outsideStopFindings } from './subjects/outside-stop-findings.ts'
import { resourceFindings, strandedFindings, testPodFindings } from './subjects/resource-findings.ts'
import { routeFindings } from './subjects/route-findings.ts'
import { settingFindings } from './subjects/setting-findings.ts'
import { unseenVoteFindings, withSignerFindings } from './subjects/signer-findings.ts'
import { withStallRemedy } from './subjects/stall-remedies.ts'
import { usageFindings } from './subjects/usage-findings.ts'

/** All problems and risks that a snapshot shows, each once. */
export function findProblems(snapshot: ReleaseSnapshot): readonly Finding[] {
  const rendered = expectedRelease(snapshot.releases ?? [])?.rendered
  const findings = withSignerFindings(findingsIn(snapshot), snapshot).map((finding) =>
    withStoppedNeed(withContinuation(withStallRemedy(finding, snapshot), snapshot), snapshot),
  )
  const workloads = findings.length > 0 ? workloadsOf(rendered, snapshot.observation) : []
  const owners = new Map(
    workloads.flatMap((one) => one.observed?.replicas.map(({ name }) => [name, one] as const) ?? []),
  )
  return findings.map((finding) => withWorkload(finding, owners.get(finding.replica ?? '')))
}

/**
 * Attaches the command that resumes an unfinished change. A plain deploy cannot resume any other command, and cannot repair anything
 * while programs and data are out of step.
 */
function withContinuation(finding: Finding, { openChange }: ReleaseSnapshot): Finding {
  if (openChange?.command === undefined || commandText(openChange.command) === 'deploy') return finding
  // A restore stops the workload whose volumes it replaces.
  const isConcerned = finding.cause === 'cut-off' || finding.cause === 'scaled-to-zero' || openChange.isIndivisible
  return isConcerned ? { ...finding, continuedBy: openChange.command } : finding
}

function withStoppedNeed(finding: Finding, { releases = [], observation }: ReleaseSnapshot): Finding {
  const rendered = expectedRelease(releases)?.rendered
  if (rendered === undefined || !hasTrait(finding, 'follows-dependency')) return finding
  const own = observation?.resources.find(({ replicas }) => replicas.some(({ name }) => name === finding.replica))
  const stopped = stoppedNeed(own?.id, rendered, observation)
  return stopped === undefined ? finding : { ...finding, stoppedNeed: stopped }
}

function findingsIn(snapshot: ReleaseSnapshot): readonly Finding[] {
  const { gaps, releases = [], observation, chains = [], endpoints, detectors = [], survey } = snapshot
  const expected = expectedRelease(releases)
  if (expected === undefined)
    return [...gaps, ...releaseFindings(snapshot), ...(observation ? strandedFindings(observation) : [])]
  const { rendered, status } = expected
  const isUnfinished = brokenOffRelease(releases) !== undefined
  const keepsFormer = status === 'applied' && !isUnfinished
  const ofResources = observation ? resourceFindings({ rendered, observation, isUnfinished, keepsFormer }) : []
  // A release that is in progress starts the supervisor itself.
  const isStarting = isUnfinished && typeof snapshot.holder === 'object'
  return [
    ...gaps,
    ...releaseFindings(snapshot),
    ...ofResources.filter(({ cause }) => !(isStarting && cause === 'stopped')),
    ...(observation && snapshot.holder === 'free' ? testPodFindings(observation, snapshot.outdated) : []),
    ...(observation ? crashFindings(observation) : []),
    ...chains.map((chain) => ({ before: snapshot.baseline?.nodes, ...chain })).flatMap(chainFindings),
    ...sharedKeyFindings(chains, snapshot.baseline?.nodes).map(withSeverity),
    ...stoppedKeyFindings(chains, stoppedNames(observation), snapshot.baseline?.nodes).map(withSeverity),
    ...(endpoints ? endpointFindings(endpoints) : []),
    ...(snapshot.services ?? []),
    ...followerFindings(snapshot.followers ?? []),
    ...routeFindings(snapshot),
    ...clientFindings(snapshot),
    ...settingFindings(snapshot, rendered),
    ...outsideStopFindings(snapshot),
    ...detectors,
    ...(snapshot.watcher ?? []),
    ...(snapshot.secondInstances ?? []),
    ...unseenVoteFindings(snapshot),
    ...(survey ? usageFindings(survey, snapshot.baseline?.disks) : []),
  ]
}

/** Reports the backends whose clients have failed a release. Outsiders can provoke that, so there are no suspects to roll back. */
function clientFindings({ unverified = [] }: ReleaseSnapshot): readonly Finding[] {
  return unverified
    .filter(({ failure }) => failure !== undefined)
    .map(({ subject: component, what: facts }) => findingFor('client-errors', { component, facts, suspects: [] }))
}

function chainFindings(chain: ObservedChain): readonly Finding[] {
  const findings = [...stallFindings(chain), ...nodeFindings(chain), ...ownNodeFindings(chain)].map(withSeverity)
  if (!chain.spec.external) return findings
  // An external chain has no replicas whose state would reveal that all its nodes are down.
  const isDown = chain.facts.nodes.every((node) => node.state === 'silent' && !node.isUnseen)
  return findings.map((one) => ({
    ...one,
    state: isDown ? 'unhealthy' : one.state,
    likely:
      one.cause === 'not-answering'
        ? 'It is stopped, starts or hangs, or its address cannot be reached from here.'
        : one.likely,
    isDeployedByOthers: true,
  }))
}

/**
 * Lists the unobserved parts of a snapshot that are not needed to assess health. A failed measurement, such as a metrics server outage,
 * must not cause a good release to be rolled back.
 */
export function unseenParts({ survey, observation }: ReleaseSnapshot, who = 'you'): readonly string[] {
  const hidden = observation?.hidden?.map((start) => `${who} may not list ${start.replace(/\/$/, '')}`) ?? []
  return [...new Set([...(survey?.gaps ?? []).map(({ reason }) => reason), ...hidden])].map(
    (reason) => `not seen: ${reason}`,
  )
}

/** Problems in the history: a release is in progress, was interrupted or has failed, or there is none. */
function releaseFindings(snapshot: ReleaseSnapshot): readonly Finding[] {
  const { releases, observation, openChange } = snapshot
  if (releases === undefined) return []
  const findings: Finding[] = []
  const add = (cause: Cause, facts: string, state?: Finding['state']) =>
    findings.push(findingFor(cause, { state, facts }))
  if (releases.length === 0 && observation?.resources.some(({ replicas }) => replicas.some(serves)))
    add('history-lost', 'workloads run here, but the release history is missing')
  else if (!expectedRelease(releases))
    add('no-release', 'no release runs here', observation === undefined ? 'unknown' : undefined)
  const brokenOff = brokenOffFinding(snapshot)
  if (openChange && brokenOff?.cause !== 'cut-off')
    add('cut-off', `\`${openChange.what}\` is not finished; ${continuation(openChange)}`)
  return brokenOff ? [...findings, brokenOff] : findings
}

/** Reports the newest release, if that has failed or has not ended. */
function brokenOffFinding({ releases = [], holder, openChange }: ReleaseSnapshot): Finding | undefined {
  const newest = brokenOffRelease(releases)
  if (newest === undefined) return undefined
  const { number, status, by, paragraph } = newest
  const what = newest.intent.kind === 'remove' ? 'the removal' : `release ${number}`
  const found = (cause: Cause, facts: string) => findingFor(cause, { facts })
  if (status !== 'running')
    return found('release-failed', `${what} ${statusInWords[status]}${paragraph ? `: ${firstLine(paragraph)}` : ''}`)
  if (holder === undefined)
    return {
      cause: 'not-seen',
      state: 'unknown',
      facts: `${what} is under way or was cut off: unknown while the lock cannot be read`,
    }
  if (holder !== 'free') return found('under-way', `${what} is under way, by ${holder.holder}`)
  const next = openChange ? continuation(openChange) : 'deploy again to continue'
  return found('cut-off', `${what} was cut off: its command (${by}) is gone; ${next}`)
}

/** Says how the stopped replicas start again. `start` does not help those that compose has replaced. */
export function notesOnStops({ observation }: ReleaseSnapshot): readonly string[] {
  const all = observation?.resources ?? []
  return stoppedNotes(
    all.filter((resource) => replacedReplicas([resource]).length === 0),
    all,
  )
}

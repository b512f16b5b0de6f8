import { mayFail } from '@windlass/errors/may-fail'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { lostBlockNotes } from '@windlass/facts/lost-blocks'
import { sharedKeyRisk } from '@windlass/facts/shared-keys'
import type { ValidatorKey } from '@windlass/facts/validator-key'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { isJobWorkload } from '@windlass/target/resource'
import type { Survey } from '@windlass/target/survey'
import { stoppedNames } from '../gates/reported-keys.ts'
import { stopsInBaseline } from '../records/conversions/earlier-stops.ts'
import { expectedRelease, readUsableReleases } from '../records/history.ts'
import type { Release, ReleaseStatus } from '../records/release.ts'
import type { NextStep } from '../records/verdict-schema.ts'
import type { OpenChange } from '../store/open-change.ts'
import { readStopRecord, signerStopNotes } from '../store/stop-record.ts'
import { type AreaHealth, areasOf } from './areas.ts'
import { causes } from './causes.ts'
import { isEffectOf } from './essential-findings.ts'
import { findProblems, notesOnStops, unseenParts } from './find-problems.ts'
import { type Finding, findingFor, worstState } from './finding.ts'
import { cureStep } from './outdated-versions.ts'
import { scheduledNotes } from './scheduled-notes.ts'
import { type ReleaseSnapshot, type SnapshotOptions, takeSnapshot } from './snapshot.ts'
import { memoryKillNotes } from './subjects/crash-findings.ts'
import type { EndpointsSeen } from './subjects/network-findings.ts'
import { outlookOf } from './subjects/upgrade-findings.ts'

/** One problem of a release, as `health` reports it. */
export interface HealthReason {
  readonly state: Exclude<Finding['state'], 'healthy'>
  /** A reason that concerns the release as a whole has no component. */
  readonly component?: string
  /** The problem, in words. */
  readonly reason: string
  /** Whether it follows from another one: a replica that hangs fails its probe, and does not answer. */
  readonly isEffect?: true
  /** Whether a rollback cannot help, because the release has changed none of the suspects of the problem. */
  readonly isExternal?: true
}

export interface ReleaseHealth {
  /**
   * `degraded`: the release serves, but has problems. `unhealthy`: it does not serve. `unknown`: no problem was found,
   * but not everything could be observed.
   */
  readonly state: Finding['state']
  /** Whether nothing runs because a user has stopped it all through Windlass. The state does not show that. */
  readonly isStopped?: true | undefined
  readonly atMs: number
  /** This is omitted if there is no release, and is `unseen` if the history could not be read. */
  readonly release?:
    | { readonly number: number; readonly status: ReleaseStatus; readonly environment: string }
    | 'unseen'
    | undefined
  readonly openChange?: OpenChange | undefined
  /** A healthy release has no reasons. */
  readonly reasons: readonly HealthReason[]
  /**
   * Remarks that do not affect the state: a volume that fills up, or parts that cannot be observed with the present
   * rights.
   */
  readonly notes: readonly string[]
  /** The open checks, which do not affect the state; omitted if there are none. */
  readonly unverified?: ReleaseSnapshot['unverified']
  /** The commands that end an outage which a killed command has left; omitted if there are none. */
  readonly next?: readonly NextStep[] | undefined
  readonly areas: readonly AreaHealth[]
  readonly chains: readonly ObservedChain[]
  /** The versions that nodes report; omitted if none does. */
  readonly versions?: ReleaseSnapshot['versions']
  /** The keys of validators; omitted if there are none. */
  readonly keys?: readonly ValidatorKey[] | undefined
  /** This is omitted if the endpoints were not queried. */
  readonly endpoints?: EndpointsSeen | undefined
  readonly survey?: Survey | undefined
}

/**
 * Judges the health of a release from one full snapshot. Always returns a result; parts that cannot be observed are
 * reasons.
 */
export async function healthOf(options: Omit<SnapshotOptions, 'depth'>): Promise<ReleaseHealth> {
  const snapshot = await takeSnapshot({ ...options, depth: 'everything' })
  const { target, signal } = options
  const history = findProblems(snapshot).some(({ suspects }) => suspects?.length)
    ? await readUsableReleases({ records: target.records, signal, good: 2 }).catch(mayFail())
    : undefined
  const health = judgeHealth(snapshot, history?.releases)
  const { observation, holder } = snapshot
  const stops = (observation && (await readStopRecord(options).catch(mayFail()))) ?? []
  // A running command updates the record only at its end.
  const notes = [...health.notes, ...(observation && holder === 'free' ? signerStopNotes(stops, observation) : [])]
  const suspects = [
    ...stops.flatMap(({ by, name }) => (by === 'key-guard' ? name : [])),
    ...stopsInBaseline(snapshot.baseline).replicas,
  ]
  // The note for a stopped replica suggests `start`, so add a warning if starting it is risky.
  for (const name of stoppedNames(snapshot.observation))
    if (suspects.includes(name)) notes.push(`${name} ${sharedKeyRisk}.`)
  return { ...health, notes }
}

/** The health of a release that cannot be observed at all, which never counts as healthy. */
export function unseenHealth(atMs: number, why: string): ReleaseHealth {
  const nothing = { releases: undefined, observation: undefined, chains: undefined, endpoints: undefined }
  const gap: Finding = findingFor('target-away', { facts: why })
  return judgeHealth({ atMs, ...nothing, survey: undefined, holder: undefined, gaps: [gap] })
}

/** Returns the state that a release would have without the problems that it has not caused. */
export function stateWithoutExternal({ reasons }: ReleaseHealth): ReleaseHealth['state'] {
  return worstState(reasons.filter(({ isExternal }) => !isExternal))
}

/**
 * Computes the health of a release from a snapshot. `history` must reach back to the previous release, to show what the running one
 * changed.
 */
export function judgeHealth(snapshot: ReleaseSnapshot, history: readonly Release[] = []): ReleaseHealth {
  const { atMs, releases, chains = [], endpoints, survey } = snapshot
  const expected = releases && expectedRelease(releases)
  const findings = findProblems(snapshot)
  const cures = (snapshot.outdated ?? []).map(({ cure }) => cureStep(cure))
  return {
    state: worstState(findings),
    isStopped: isStoppedOnPurpose(snapshot, findings) || undefined,
    atMs,
    release:
      releases === undefined
        ? 'unseen'
        : expected && { number: expected.number, status: expected.status, environment: expected.environment },
    openChange: snapshot.openChange,
    reasons: findings.flatMap((finding) => {
      const { state, component, facts } = finding
      if (state === 'healthy') return []
      return omitEmpty<HealthReason>({
        state,
        component,
        reason: facts,
        isEffect: isEffectOf(findings, finding) || undefined,
        isExternal: finding.suspects?.every((suspect) => isUnchanged(suspect, history)) || undefined,
      })
    }),
    notes: [
      ...findings
        .filter(({ cause, state }) => state === 'healthy' && causes[cause].whileHealthy)
        .map(({ facts }) => facts),
      ...(snapshot.upgrades?.notices ?? []).map((notice) => [`${notice.facts}.`, ...outlookOf(notice)].join(' ')),
      ...lostBlockNotes(chains),
      ...scheduledNotes(expected?.rendered, snapshot.observation),
      ...memoryKillNotes(snapshot.observation),
      ...notesOnStops(snapshot),
      ...(expected ? unseenParts(snapshot) : []),
    ],
    unverified: snapshot.unverified?.length ? snapshot.unverified : undefined,
    next: cures.length > 0 ? cures : undefined,
    areas: areasOf(snapshot),
    chains,
    versions: snapshot.versions?.length ? snapshot.versions : undefined,
    keys: snapshot.validators?.keys.length ? snapshot.validators.keys : undefined,
    endpoints,
    survey,
  }
}

function isStoppedOnPurpose({ releases = [], observation }: ReleaseSnapshot, findings: readonly Finding[]): boolean {
  if (findings.some(({ state, cause }) => state !== 'healthy' && cause !== 'no-release')) return false
  const rendered = expectedRelease(releases)?.rendered
  if (rendered === undefined) return releases.at(-1)?.status === 'removed'
  const lasting = observation?.resources.filter(({ id }) => !isJobWorkload(rendered, id)) ?? []
  return lasting.some(({ stopped }) => stopped) && lasting.every(({ replicas }) => replicas.length === 0)
}

/** Returns whether the running release has the same objects for a component as the one that ran before it. */
function isUnchanged(component: string, releases: readonly Release[]): boolean {
  const running = expectedRelease(releases)
  const before = expectedRelease(releases.filter(({ number }) => number < (running?.number ?? 0)))
  const digestsOf = (release: Release | undefined) =>
    release?.rendered.resources.flatMap((one) => (one.component === component ? one.digest : [])).join()
  return before !== undefined && digestsOf(before) === digestsOf(running)
}

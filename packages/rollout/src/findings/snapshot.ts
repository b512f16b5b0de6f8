import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { askValidatorKeys, type KeyReport } from '@windlass/facts/ask-keys'
import { whyTooDifficult } from '@windlass/facts/block-pace'
import { withDeadline } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import { observeRunningChains } from '@windlass/facts/running-chains'
import { powerOf } from '@windlass/facts/voting-power'
import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import { guardsVote } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import type { Survey, SurveyPart } from '@windlass/target/survey'
import type { LeaseHolder, UnseenVote } from '@windlass/target/target'
import { type Baseline, readBaseline } from '../gates/baseline-record.ts'
import { holdsVotingKeys } from '../gates/voter-witnesses.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { runByCompose } from '../plan/resource/outside-stops.ts'
import { type DeployProgress, readDeployProgress } from '../records/deploy-progress.ts'
import { expectedRelease, readRecentReleases, readUsableReleases } from '../records/history.ts'
import { type Release, watcherIn } from '../records/release.ts'
import { readAbandonedChange } from '../records/standing-change.ts'
import type { NodeVersions, Verdict } from '../records/verdict-schema.ts'
import { verdictOf } from '../records/verdicts.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import type { OpenChange } from '../store/open-change.ts'
import { readStopRecord } from '../store/stop-record.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { Cause } from './causes.ts'
import { askVersions } from './client-versions.ts'
import { type Finding, findingFor } from './finding.ts'
import { type Follower, measureFollowers } from './followers.ts'
import { chainsOf, stoppedVoters } from './observe-chains.ts'
import { findOutdatedVersions, type OutdatedVersion } from './outdated-versions.ts'
import { askRoutes } from './route-results.ts'
import { secondInstanceFindings } from './second-instances.ts'
import { askDetectors, type SeenMonitor } from './subjects/detector-findings.ts'
import { askForeignVoteFindings } from './subjects/foreign-vote-findings.ts'
import { type AskedRelease, askEndpoints, type EndpointsSeen } from './subjects/network-findings.ts'
import { askClosedPorts, type ClosedPort, withReplacedServing } from './subjects/replaced-containers.ts'
import { askServices } from './subjects/service-findings.ts'
import { askUpgrades, type UpgradesSeen } from './subjects/upgrade-findings.ts'
import { askWatcher } from './subjects/watcher-findings.ts'

/** A snapshot of a release. A part is `undefined` if it could not be read, or was not requested. */
export interface ReleaseSnapshot {
  /** The whole history. It is read only if a difficulty stalls a chain, to find the release before that rule. */
  readonly allReleases?: readonly Release[] | undefined
  readonly atMs: number
  readonly releases: readonly Release[] | undefined
  readonly observation: Observation | undefined
  readonly chains: readonly ObservedChain[] | undefined
  readonly followers?: readonly Follower[] | undefined
  /** Answers of the endpoints of ready replicas. */
  readonly endpoints: EndpointsSeen | undefined
  /** Adopted Services that do not reach their pods. */
  readonly services?: readonly Finding[] | undefined
  /** The answer that a client gets through each route of the ingresses, and to each check. */
  readonly routes?: readonly AskedRoute[] | undefined
  readonly outdated?: readonly OutdatedVersion[] | undefined
  /** Problems that ready detectors report. */
  readonly detectors?: readonly Finding[] | undefined
  /** Problems that the watcher has with the release or with its receivers. */
  readonly watcher?: readonly Finding[] | undefined
  /** The titles of the watcher's open alarms. */
  readonly alarms?: readonly string[] | undefined
  readonly monitors?: readonly SeenMonitor[] | undefined
  readonly limits?: readonly AddressLimits[] | undefined
  /** A line for each topic that is scored in parallel. */
  readonly topics?: readonly string[] | undefined
  readonly secondInstances?: readonly Finding[] | undefined
  readonly closedPorts?: readonly ClosedPort[] | undefined
  /** Nodes that are not stopped, although something else votes with their key. */
  readonly foreignVotes?: readonly Finding[] | undefined
  readonly versions?: readonly NodeVersions[] | undefined
  readonly validators?: KeyReport | undefined
  /** These replicas have a `lastVote` in which no vote was seen. */
  readonly unseenVotes?: readonly UnseenVote[] | undefined
  readonly upgrades?: UpgradesSeen | undefined
  readonly survey: Survey | undefined
  /** The earlier state of the release's nodes and disks, for comparison. */
  readonly baseline?: Baseline | undefined
  /** Holder of the lock; `'free'` if it has none. */
  readonly holder: LeaseHolder | 'free' | undefined
  /** A change that has no verdict, and whose command is gone. */
  readonly openChange?: OpenChange | undefined
  readonly deploy?: DeployProgress | undefined
  /** The verdict of the newest release that has ended. */
  readonly verdict?: Verdict | undefined
  /** The open checks of the running release. */
  readonly unverified?: readonly Unverified[] | undefined
  /** Parts that could not be read, and why. */
  readonly gaps: readonly Finding[]
}

/** Maps the code of a failed read to its cause. Any other code means that the target does not answer. */
const causes: ReadonlyMap<string, Cause> = new Map([
  ['ROLLOUT_RECORD_INVALID', 'record-damaged'],
  ['ROLLOUT_LATER_FORMAT', 'later-format'],
  ['CLUSTER_FORBIDDEN', 'access-refused'],
  ['CLUSTER_UNAUTHENTICATED', 'access-refused'],
  ['EACCES', 'access-refused'],
  ['EPERM', 'access-refused'],
])

const defaultWithinMs = 20_000
/** The share of the time limit that one request to a replica may take: 4 s by default. */
const callShare = 0.2
/** The share of the time limit for which a syncing node is watched: 10 s by default. */
const syncShare = 0.5

export interface SnapshotOptions extends TargetContext {
  /** Whether detectors and the keys of validators are asked at any depth. */
  readonly asksDetectors?: boolean
  /** Skips test requests through the ingress, for displays that refresh continuously. */
  readonly sparesRoutes?: boolean
  /** Skips querying the watcher about its receivers, for snapshots that the watcher itself takes. */
  readonly sparesWatcher?: boolean
  /** Adds the open checks, which a higher layer judges from the rest of the snapshot: pass `openChecksIn`. */
  readonly readChecks?: (snapshot: ReleaseSnapshot, options: SnapshotOptions) => Promise<ReleaseSnapshot['unverified']>
  /** `replicas` omits endpoints and the survey. */
  readonly depth: 'replicas' | 'everything'
  /**
   * Time limit for the whole snapshot, of which the history may take half. Parts that are not read by then are gaps.
   */
  readonly withinMs?: number | undefined
}

/**
 * Takes a snapshot of a release. Each part is read separately, so that one that cannot be read hides no other. Throws
 * only the reason of `signal`.
 */
export async function takeSnapshot(options: SnapshotOptions): Promise<ReleaseSnapshot> {
  const { target, clock, signal, depth, withinMs = defaultWithinMs } = options
  const endMs = clock.nowMs() + withinMs
  const gaps: Finding[] = []
  const miss = (facts: string, cause: Cause = 'target-away') => gaps.push(findingFor(cause, { facts }))
  const attempt = async <T>(
    what: string,
    task: (signal: AbortSignal) => Promise<T>,
    mostMs = withinMs,
  ): Promise<T | undefined> => {
    const ms = Math.max(1, Math.min(mostMs, endMs - clock.nowMs()))
    try {
      const result = await withDeadline({ clock, ms, signal, task })
      if (result.state === 'done') return result.value
      miss(`${what} did not answer within ${ms < 1_000 ? `${Math.ceil(ms)} ms` : `${Math.ceil(ms / 1_000)} s`}`)
    } catch (error) {
      signal.throwIfAborted()
      const { code, message } = describeError(error)
      miss(`${what} cannot be read: ${message}`, causes.get(code))
    }
    return undefined
  }
  const isWhole = depth === 'everything'
  const readHistory = (limited: AbortSignal) => readRecentReleases({ records: target.records, signal: limited })
  // The other parts depend on the history.
  const history = attempt('the history', readHistory, withinMs / 2)
  const rendered = history.then((releases) => releases && expectedRelease(releases)?.rendered)
  const open = history.then(
    (releases) => releases && attempt('the open change', (limited) => readAbandonedChange(target, limited)),
  )
  const verdict = history.then((releases) => {
    const ended = releases?.findLast(({ status }) => status !== 'running')
    return ended && verdictOf(ended)
  })
  const observed = attempt('the target', async (limited) =>
    target.observe({ wanted: (await rendered)?.resources ?? [], compare: 'present', signal: limited }),
  )
  const lock = attempt(
    'the lock',
    async (limited) => (await target.lock.inspect({ signal: limited })) ?? ('free' as const),
  )
  const recorded = rendered.then((release) =>
    release && (isWhole || release.workloads.some((workload) => chainGateOf(workload)?.custom))
      ? attempt('the record of nodes and disks', (limited) => readBaseline(target.records, limited))
      : undefined,
  )
  /** Queries replicas as soon as they are known, without waiting for the other parts. */
  const ask = async <T>(what: string, task: (asked: Required<AskedRelease>) => Promise<T>): Promise<T | undefined> => {
    const [release, observation] = await Promise.all([rendered, observed])
    if (release === undefined || observation === undefined) return undefined
    const callMs = withinMs * callShare
    return attempt(what, (limited) => task({ target, clock, signal: limited, rendered: release, observation, callMs }))
  }
  // The wait for a sync must leave time for the last answers of the nodes.
  const syncMs = () => (isWhole ? Math.min(withinMs * syncShare, endMs - clock.nowMs() - withinMs * callShare) : 0)
  const running = ask('the chain', (asked) =>
    observeRunningChains({ ...asked, chains: chainsOf(asked), syncMs: syncMs() }),
  )
  const closedPorts = observed.then((observation) =>
    runByCompose(observation?.resources ?? []).length > 0 ? ask('the ports', askClosedPorts) : undefined,
  )
  const askIngress = async (asked: Required<AskedRelease>) => {
    const releases = (await history) ?? []
    const observation = withReplacedServing(asked.observation)
    return askRoutes(asked, observation, expectedRelease(releases), runningCanaries(releases, asked.observation))
  }
  const routes = options.sparesRoutes ? undefined : ask('the ingress', askIngress)
  const outdated = Promise.all([observed, lock]).then(([observation, holder]) =>
    !options.sparesRoutes && holder === 'free' && observation?.resources.some(({ testPod }) => testPod)
      ? ask('the test pods', (asked) => findOutdatedVersions(asked, observation))
      : undefined,
  )
  const named = isWhole || options.asksDetectors ? ask('versions', askVersions) : undefined
  const followers = rendered.then((release) =>
    release?.workloads.some(({ follows }) => follows)
      ? ask('followers', (asked) => measureFollowers(asked, syncMs()))
      : undefined,
  )
  const foreignVotes = running.then((chains) =>
    chains?.some(({ spec }) => holdsVotingKeys(spec)) && (isWhole || options.asksDetectors)
      ? ask('witnesses', (asked) => askForeignVoteFindings(asked, chains))
      : undefined,
  )
  const unseenVotes = Promise.all([running, rendered]).then(([chains = [], release]) => {
    const voters = chains.flatMap(({ facts }) => facts.nodes.filter(powerOf)).map(({ name }) => name)
    return voters.length > 0 && release?.resources.some(guardsVote)
      ? attempt('the last votes', async (limited) => target.unseenVotes(voters, limited))
      : undefined
  })
  // An abort rejects all parts, and only the first of them is awaited then.
  for (const part of [routes, outdated, closedPorts, named, followers, foreignVotes, unseenVotes])
    part?.catch(mayFail())
  const askKeys = async () => {
    const [found = [], baseline] = await Promise.all([running, recorded])
    const chains = found.map((chain) => ({ before: baseline?.nodes, ...chain }))
    return ask('validators', async (asked) => {
      const hasStopped = asked.observation.resources.some((one) => one.stopped)
      const stops = hasStopped ? await readStopRecord({ target, signal: asked.signal }).catch(mayFail()) : []
      const stopped = stoppedVoters(asked, baseline?.nodes, stops)
      return askValidatorKeys({ ...asked, workloads: asked.rendered.workloads, chains, stopped })
    })
  }
  const askAhead = async () => {
    const [releases = [], chains, versions] = await Promise.all([history, running, named])
    if (!chains?.some(({ spec }) => spec.custom ?? spec.source)) return undefined
    return ask('upgrades', (asked) => askUpgrades({ ...asked, releases, chains, versions }))
  }
  const askOwnWatcher = async () => {
    const watcher = watcherIn(expectedRelease((await history) ?? [])?.description)
    return watcher === undefined ? undefined : ask('the watcher', (asked) => askWatcher(asked, watcher))
  }
  const [
    releases,
    baseline,
    observation,
    holder,
    survey,
    chains,
    endpoints,
    services,
    detectors,
    validators,
    upgrades,
    ofWatcher,
  ] = await Promise.all([
    history,
    recorded,
    observed,
    lock,
    isWhole ? measure(options, withinMs) : undefined,
    running,
    isWhole ? ask('endpoints', askEndpoints) : undefined,
    isWhole ? ask('Services', askServices) : undefined,
    isWhole || options.asksDetectors ? ask('detectors', askDetectors) : undefined,
    isWhole || options.asksDetectors ? askKeys() : undefined,
    isWhole ? askAhead() : undefined,
    (isWhole || options.asksDetectors) && !options.sparesWatcher ? askOwnWatcher() : undefined,
  ])
  const expected = releases && expectedRelease(releases)
  const readAll = (limited: AbortSignal) =>
    readUsableReleases({ records: target.records, signal: limited, good: Infinity })
  const isTooDifficult = chains?.some(({ facts }) => whyTooDifficult(facts))
  const snapshot: ReleaseSnapshot = {
    atMs: clock.nowMs(),
    closedPorts: await closedPorts,
    secondInstances:
      expected?.status === 'running' ? undefined : expected && secondInstanceFindings(target, expected, observation),
    upgrades,
    releases,
    allReleases: isTooDifficult ? (await attempt('the history', readAll))?.releases : undefined,
    observation,
    chains,
    endpoints,
    services,
    routes: await routes,
    outdated: await outdated,
    followers: await followers,
    foreignVotes: await foreignVotes,
    detectors: detectors?.findings,
    watcher: ofWatcher?.findings,
    alarms: ofWatcher?.alarms.length ? ofWatcher.alarms : undefined,
    topics: detectors?.topics.length ? detectors.topics : undefined,
    monitors: detectors?.monitors.length ? detectors.monitors : undefined,
    limits: detectors?.limits.length ? detectors.limits : undefined,
    versions: await named,
    validators,
    unseenVotes: await unseenVotes,
    survey,
    baseline,
    holder,
    openChange: await open,
    deploy: await readDeployProgress(target, releases?.at(-1), signal).catch(mayFail()),
    verdict: await verdict,
    gaps,
  }
  const leftMs = Math.max(1, endMs - clock.nowMs())
  return { ...snapshot, unverified: await options.readChecks?.(snapshot, { ...options, withinMs: leftMs }) }
}

/** Lists the workloads whose new version a running release is trying. */
function runningCanaries(releases: readonly Release[], { resources }: Observation): readonly string[] {
  const newest = releases.at(-1)
  const workloads = newest?.status === 'running' ? newest.rendered.workloads : []
  return workloads.filter(({ trial }) => resources.some(({ id }) => id === trial?.resource)).map((one) => one.component)
}

/** Measures resource and volume usage. A timeout is treated like a failed measurement. */
async function measure({ target, clock, signal }: TargetContext, ms: number): Promise<Survey> {
  const parts: readonly SurveyPart[] = ['use', 'volumes']
  const result = await withDeadline({ clock, ms, signal, task: (limited) => target.survey({ parts, signal: limited }) })
  if (result.state === 'done') return result.value
  const reason = `use and volumes did not answer within ${Math.ceil(ms / 1_000)} s`
  const gaps = parts.map((part) => ({ part, reason }))
  return { atMs: clock.nowMs(), containers: [], volumes: [], machines: [], gaps }
}

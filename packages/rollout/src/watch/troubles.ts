import { firstLine } from '@windlass/interfaces/log-text'
import { firstListed } from '@windlass/interfaces/wording'
import { hasCondition, isBlockedBy } from '@windlass/target/condition'
import type { ObservedReplica } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { type Advice, adviceOn, type CommandWords, nextSteps } from '../findings/advice.ts'
import { type Cause, causes, hasTrait } from '../findings/causes.ts'
import { essentialFindings } from '../findings/essential-findings.ts'
import { findProblems } from '../findings/find-problems.ts'
import { type Finding, sentence } from '../findings/finding.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { openCanaries } from '../intent/release/abandoned-canary.ts'
import { isAllStopped, serves } from '../plan/replica-state.ts'
import { outsideStops, runByCompose } from '../plan/resource/outside-stops.ts'
import { workloadsOf } from '../plan/workloads.ts'
import type { Action } from '../records/action-history.ts'
import { expectedRelease } from '../records/history.ts'
import { watcherIn } from '../records/release.ts'
import { nextStepLine } from '../records/verdict-schema.ts'
import { flagOf } from '../store/consent.ts'

/** The problems that incidents treat differently from others. */
type TroubleKind =
  /** A change made outside Windlass explains the other problems of its component. */
  | 'outside-change'
  /** A person has stopped a container through Docker, so no open incident explains it. */
  | 'outside-stop'
  /** Each further unresponsive node brings the chain closer to a halt. */
  | 'silent-node'

/** A problem that the watcher tracks across polls. */
export interface Trouble {
  /** The key stays the same while the problem lasts, even if its reported cause changes. */
  readonly key: string
  readonly component?: string | undefined
  /** The adopted workload, which has incidents of its own. */
  readonly workload?: string | undefined
  /** Names the fault of a replica, which tells problems with the same key apart. */
  readonly fault?: { readonly replica: string; readonly kind: Cause | 'down' } | undefined
  /** Increases when the problem recurs, even if no poll saw it end. */
  readonly occurrence?: number | undefined
  readonly isCritical: boolean
  /** Whether the problem usually resolves itself, as when a replica starts. It is then reported only after minutes. */
  readonly isSlow?: boolean | undefined
  /**
   * `certain`: a single check is enough to confirm the problem. `urgent`: it also puts stake at risk, so it gets a message of its own,
   * even during another incident or a change.
   */
  readonly urgency?: 'certain' | 'urgent' | undefined
  /** Whether the problem can affect every component, like a full disk. */
  readonly isShared?: boolean | undefined
  /** Whether another problem explains this one. */
  readonly isEffect?: boolean | undefined
  readonly kind?: TroubleKind | undefined
  /** One sentence. */
  readonly facts: string
  readonly likely: string
  /** What to do first, which is usually a command. */
  readonly next: string
}

/** The findings of `health` that are worth a message if they last. */
export function troublesIn(snapshot: ReleaseSnapshot, words: CommandWords): readonly Trouble[] {
  const findings = findProblems(snapshot).filter(
    ({ state, cause }) =>
      causes[cause].notify !== 'never' && (state !== 'healthy' || causes[cause].whileHealthy === 'notify'),
  )
  const essential = new Set(essentialFindings(findings).map(({ component, cause }) => `${component} ${cause}`))
  return findings.map((finding): Trouble => {
    const { cause, state, component, workload, occurrence, facts } = finding
    const { notify } = causes[cause]
    const isCritical = state === 'unhealthy' || hasTrait(finding, 'critical')
    return {
      ...identityOf(finding, isCritical),
      ...adviceOf(finding, snapshot, words),
      component: groupOf(finding),
      workload,
      occurrence,
      kind: kindOf(finding),
      isCritical,
      isSlow: state === 'unknown' || notify === 'late' || (!isCritical && mayBeStarting(finding, snapshot)),
      // Every restart misses some blocks, so misses are urgent only once half of the allowance is used.
      urgency: notify === 'at-once' && isCritical ? 'urgent' : undefined,
      isShared: component === undefined && state !== 'healthy',
      isEffect: !essential.has(`${component} ${cause}`),
      facts: sentence(withComponent(finding, firstLine(facts))),
    }
  })
}

/** Returns what identifies a problem across polls. Most causes only say why a replica does not serve, and so share a key. */
function identityOf(finding: Finding, isCritical: boolean): Pick<Trouble, 'key' | 'fault'> {
  const { cause, component, workload, replica, subject } = finding
  const { notify, topic: about } = causes[cause]
  const sharedTopic = about === 'outside-change' ? 'change' : 'serving'
  const topic = component === undefined || about === 'separate' ? cause : sharedTopic
  const kind = about === 'running-replica' ? cause : 'down'
  return {
    key: keyOf(component, notify === 'at-once' ? cause : topic, replica ?? subject ?? workload, isCritical),
    fault: topic === 'serving' && replica !== undefined ? { replica, kind } : undefined,
  }
}

function kindOf({ cause, replica }: Finding): TroubleKind | undefined {
  if (causes[cause].topic === 'outside-change') return 'outside-change'
  if (cause === 'stopped-outside') return 'outside-stop'
  return cause === 'not-answering' && replica !== undefined ? 'silent-node' : undefined
}

function adviceOf(finding: Finding, snapshot: ReleaseSnapshot, words: CommandWords): Pick<Trouble, 'likely' | 'next'> {
  const commands = nextSteps(finding).filter(({ command }) => command)
  // This consent can cost the stake, so it follows the safe steps, and comes with its condition.
  if (commands[0]?.command?.arguments.includes(flagOf('double-signing'))) {
    const { likely, steps } = adviceOn(finding, words)
    return { likely, next: steps.map(stepInWords).join(' ') }
  }
  const ofCanary = finding.cause === 'cut-off' ? canaryAdvice(snapshot, words) : undefined
  const { likely, steps } = ofCanary ?? adviceOn(finding, words, commands)
  const ofVerdict = finding.cause === 'release-failed' ? advisedStep(snapshot, words) : undefined
  return { likely, next: ofVerdict ?? steps[0]?.command ?? words.windlass('diagnose') }
}

function stepInWords({ what, command }: Advice['steps'][number]): string {
  return command === undefined ? what : `${what.replace(/\.$/, '')}: ${command}`
}

/** Returns the step that the verdict of the newest release names, if that has failed. */
export function advisedStep({ verdict }: Pick<ReleaseSnapshot, 'verdict'>, words: CommandWords): string | undefined {
  const [step] = verdict?.outcome === 'failed' ? verdict.next : []
  return step && nextStepLine(step, words.windlass)
}

/** Returns the component under which a finding shares an incident with others. */
function groupOf({ cause, component }: Finding): string | undefined {
  // One command of Docker stops many components, which makes one incident.
  if (cause === 'stopped-outside') return 'Docker'
  // A disagreement with the reference cannot cause node faults, so those must not keep its incident open.
  return cause === 'reference-differs' ? `the reference of ${component}` : component
}

/** Lists the chains whose disagreement with the reference may last: no node answers, or one is now known to have other blocks. */
function unsettledChains({ chains = [] }: ReleaseSnapshot, troubles: readonly Trouble[]): readonly string[] {
  const silent = chains.filter(({ facts }) => facts.nodes.every(({ state }) => state !== 'answers'))
  const wrong = troubles.filter(({ fault }) => fault?.kind === 'diverged' || fault?.kind === 'forked')
  return [...silent, ...wrong].flatMap(({ component }) => component ?? [])
}

/** Returns the keys of the troubles that a snapshot cannot show, because their replica or the backend of their route is down. */
export function hiddenTroubles(snapshot: ReleaseSnapshot, troubles: readonly Trouble[]): ReadonlySet<string> {
  const { observation, routes = [] } = snapshot
  const resources = observation?.resources ?? []
  const isStoppedOnPurpose = (name: string) =>
    resources.some((one) => one.component === name && isAllStopped(one) && outsideStops([one]).length === 0)
  const unserved = routes.filter(
    ({ state, component, backends }) => state === 'unserved' && ![component, ...backends].some(isStoppedOnPurpose),
  )
  return new Set([
    ...unsettledChains(snapshot, troubles).map((component) => keyOf(component, 'reference-differs', undefined, false)),
    ...unserved.flatMap(({ component, backends, id }) =>
      [component, ...backends].map((name) => keyOf(name, 'serving', id, true)),
    ),
    ...outsideStops(resources).flatMap(({ component, name }) =>
      [true, false].map((isCritical) => keyOf(component, 'serving', name, isCritical)),
    ),
  ])
}

/**
 * Returns advice for an abandoned canary. It avoids suggesting a deploy, because the command may have been killed to stop a bad
 * version.
 */
function canaryAdvice({ releases = [], observation }: ReleaseSnapshot, words: CommandWords): Advice | undefined {
  const { percent, workload } = (observation && openCanaries(releases, observation)[0]) ?? {}
  if (!percent) return undefined
  return {
    likely: `Its command was killed. The new ${workload?.component} keeps ${percent} % of the requests until the time of its step is over.`,
    steps: [{ what: 'Send all requests back now.', command: words.windlass('abort') }],
  }
}

function keyOf(component: string | undefined, topic: string, subject: string | undefined, isCritical: boolean): string {
  return [component, topic, subject, isCritical].join(' ')
}

/** Builds the problem for a crashed node, which may have restarted before any poll saw it down. */
export function deadNode(component: string, { name, lastEnd }: ObservedReplica, words: CommandWords): Trouble {
  return {
    key: keyOf(component, 'serving', name, false),
    component,
    fault: { replica: name, kind: 'down' },
    isCritical: false,
    urgency: 'certain',
    facts: sentence(`${name} ${lastEnd ? firstLine(lastEnd.detail) : 'has ended'}`),
    likely: 'It crashed or hung, and was started again. The log of that run says why.',
    next: words.windlass(`logs ${name} --previous`),
  }
}

const engineRecoveryMs = 2 * 60_000

/** Reports a recent Docker outage. It remains the cause of other problems until they have had time to be reported. */
export function engineOutage(
  { atMs, observation }: ReleaseSnapshot,
  afterMs: number,
  words: CommandWords,
): readonly Trouble[] {
  const outageAtMs = observation?.engineOutageAtMs
  if (outageAtMs === undefined || atMs - outageAtMs > afterMs + engineRecoveryMs) return []
  return [
    {
      key: keyOf(undefined, 'engine', undefined, true),
      isCritical: true,
      isShared: true,
      facts: 'The Docker engine has stopped or restarted.',
      likely: 'It was updated, was stopped or has crashed; `journalctl -u docker` says which.',
      next: words.windlass('status'),
    },
  ]
}

function withComponent({ component, workload }: Finding, facts: string): string {
  const name = workload ?? component
  return name === undefined || facts.includes(name) ? facts : `${name}: ${facts}`
}

/** Whether a replica may just be starting, as after autoscaling or a drain. Chain nodes get no such grace period. */
function mayBeStarting({ cause, component, replica: name }: Finding, snapshot: ReleaseSnapshot): boolean {
  const { observation, chains = [] } = snapshot
  if (chains.some((chain) => chain.component === component)) return false
  if (name === undefined) return cause === 'replicas-missing'
  const replica = observation?.resources.flatMap(({ replicas }) => replicas).find((one) => one.name === name)
  if (replica?.readiness.state !== 'progressing') return false
  const { condition } = replica.readiness
  if (condition.kind === 'probe-fails') return !condition.wasReady
  return !hasCondition(replica, 'crashed', 'machine-lost') && !isBlockedBy(replica, 'eviction')
}

/** Whether one component needs or calls another, directly or through others. */
export function dependsOn(uses: Readonly<Record<string, readonly string[]>>, user: string, used: string): boolean {
  const reached = new Set([user])
  for (const name of reached)
    for (const other of Object.hasOwn(uses, name) ? (uses[name] ?? []) : []) reached.add(other)
  return reached.has(used)
}

const longestSilenceMs = 10 * 60_000

/**
 * Returns a predicate for the components whose problems a running command may be causing: the components that it
 * changes, and their dependents. If the changed components are unknown, all components match for a limited time.
 */
export function componentsUnderChange(
  snapshot: ReleaseSnapshot,
  actions: readonly Action[],
  uses: Readonly<Record<string, readonly string[]>>,
): (component: string | undefined) => boolean {
  const { holder } = snapshot
  if (holder === undefined || holder === 'free') return () => false
  const action = actions.findLast(({ status, by }) => status === 'running' && by === holder.holder)
  const changed =
    action && isConfined(action) ? action.operations.map(({ component }) => component) : changedBy(snapshot)
  // A release that changes nothing repairs drift, or starts what has stopped.
  if (changed.length === 0) return () => snapshot.atMs - holder.acquiredAtMs < longestSilenceMs
  return (component) =>
    component === undefined
      ? action === undefined
      : !Object.hasOwn(uses, component) || changed.some((other) => dependsOn(uses, component, other))
}

/** Whether an action only restarts or backs up. Such a plan quotes no object. */
export function isConfined({ operations = [] }: Partial<Pick<Action, 'operations'>>): boolean {
  return operations.every(({ kind }) => kind === 'restart-replica' || kind === 'back-up' || kind === 'gate')
}

/** The components that a running release changes. */
function changedBy({ releases = [] }: ReleaseSnapshot): readonly string[] {
  const [newest, expected] = [releases.at(-1), expectedRelease(releases)]
  if (newest?.status !== 'running' || expected === undefined) return []
  // An edit of a node's settings changes no digest.
  const edited = newest.operations.filter(({ kind, difference }) => kind === 'replace-replica' && difference.length > 0)
  return [
    ...differing(newest.rendered, expected.rendered),
    ...differing(expected.rendered, newest.rendered),
    ...edited.map(({ component }) => component),
  ]
}

function differing(one: Rendered, other: Rendered): readonly string[] {
  const digests = new Map(other.resources.map(({ id, digest }) => [id, digest]))
  const changed = one.resources.filter(({ id, digest }) => digests.get(id) !== digest)
  const routed = one.workloads.filter(({ resource }) => changed.some(({ id }) => id === resource))
  return [...changed, ...routed.flatMap(({ trial: canary }) => canary?.steps[0]?.route ?? [])].map(
    ({ component }) => component,
  )
}

const namedComponents = 8

/** Summarises availability, for example `Still serving: node (2 of 3), api. Not serving: db.` */
export function servingText(snapshot: ReleaseSnapshot): string {
  const { releases = [], observation } = snapshot
  // A supervisor on a full disk cannot note that a process has ended.
  const silent = findProblems(snapshot).filter((finding) => hasTrait(finding, 'not-serving'))
  const answers = (one: ObservedReplica) => serves(one) && !silent.some(({ replica }) => replica === one.name)
  if (observation === undefined) return 'It is not known what still serves.'
  const counted = workloadsOf(expectedRelease(releases)?.rendered, observation)
    .filter(
      ({ component }) =>
        !runByCompose(snapshot.observation?.resources ?? []).some((one) => one.component === component),
    )
    .flatMap(({ name: component, resource, isJob, desired, observed }) => {
      const external = snapshot.chains?.find((chain) => chain.resource === resource && chain.spec.external)?.facts.nodes
      const replicas = external?.length ?? desired + (observed?.stopped?.length ?? 0)
      const serving = (external?.filter(({ state }) => state === 'answers') ?? observed?.replicas.filter(answers) ?? [])
        .length
      // A workload that is scaled to zero is not meant to serve.
      return isJob || replicas === 0 ? [] : { component, serving, isPartial: serving < replicas, replicas }
    })
    .toSorted((a, b) => Number(b.isPartial) - Number(a.isPartial))
  const up = counted
    .filter(({ serving }) => serving > 0)
    .map(({ component, serving, replicas, isPartial }) =>
      isPartial ? `${component} (${serving} of ${replicas})` : component,
    )
  // The watcher can send a message before its own first probe has passed.
  const sender = watcherIn(expectedRelease(releases)?.description)
  const down = counted.flatMap(({ component, serving }) => (serving === 0 && component !== sender ? component : []))
  const list = (names: readonly string[]) => firstListed(names, namedComponents)
  return `Still serving: ${list(up) || 'nothing'}.${down.length > 0 ? ` Not serving: ${list(down)}.` : ''}`
}

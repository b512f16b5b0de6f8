import { componentsIn } from '@windlass/stack/stored-stack'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import type { ChangeReach } from '../change-reach.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import { descriptionOf, type VerifiedRun } from '../verified-run.ts'

/* A request that passed before a release may begin to fail in the middle of it. This file says what caused that, and what may end it. */

export interface Breakage {
  readonly asked: AskedRoute
  /** The time of its first wrong response. */
  readonly sinceMs: number
  readonly reach: ChangeReach
  readonly timeline: ChangeTimeline
}

/** A gate sees a new pod serve within this time. */
const noticeMs = 2_000
/** A program without a probe gets this long to start. */
const slowStartMs = 60_000

const programKinds: readonly (string | undefined)[] = ['service', 'compose', 'chart', 'manifests']

/**
 * Lists the components whose change may end the wrong responses: the request's own backend, whatever a new version on its way may need,
 * and what is being replaced with an announced outage. In a chart that is everything, which `undefined` stands for. Pure.
 */
export function curesOf(run: VerifiedRun, breakage: Breakage): readonly string[] | undefined {
  const { asked, sinceMs, reach, timeline } = breakage
  // Charts and manifests do not say what they call.
  if (asked.route?.isAdopted || asked.check?.services !== undefined) return undefined
  // The gate of an unchanged ingress waits for the backends of all its routes.
  const isUnchangedIngress = (name: string) => name === asked.component && asked.route && !reach.changes(name)
  const reached = reach.dependenciesOf(asked).filter((name) => !isUnchangedIngress(name))
  const changed = reached.filter((name) => (timeline.changedAtMs(name) ?? Number.POSITIVE_INFINITY) <= sinceMs)
  const isNew = (name: string) => changed.includes(name) && (timeline.readyAtMs([name]) ?? sinceMs + 1) <= sinceMs
  if (changed.some((name) => changesData(run, name)) || asked.backends.some(isNew)) return reached

  const reachedBy = (name: string) => reach.dependenciesOf({ component: name, backends: [name] })
  // An unchanged backend may be a mere proxy for the new versions behind it.
  const behindProxy = asked.backends.some((name) => reach.changes(name)) ? [] : changed.flatMap(reachedBy)
  const announced = reach.excusesOutage(asked) ? reach.interrupted(asked).filter((name) => changed.includes(name)) : []
  return [...new Set([...asked.backends, ...behindProxy, ...announced])]
}

/** Returns the reach of the changes whose slow start may explain the wrong responses: neither those still to come, nor those long past. */
export function reachAtBreakage({ sinceMs, reach, timeline }: Breakage): ChangeReach {
  const isLongPast = (name: string) =>
    timeline.changedAtMs(name) !== undefined && (timeline.readyAtMs([name]) ?? sinceMs) + slowStartMs < sinceMs
  return reach.without((name) => timeline.isStillAhead(name, sinceMs) || isLongPast(name))
}

/** Whether the change of a component may leave old versions unable to use their data, as a migration or a new password does. */
function changesData(run: VerifiedRun, name: string): boolean {
  const release = { rendered: run.plan.rendered, description: descriptionOf(run) }
  const { kind } = componentsIn(release.description)[name] ?? {}
  const migrates = migratorsOf(release)
    .values()
    .some(({ resource }) => resource.component === name)
  return migrates || (kind !== 'ingress' && !programKinds.includes(kind))
}

/**
 * Names the programs on a request's way that changed last before it began to fail, the nearest first. Of several that were being
 * replaced at that moment, one that calls another is left out: its new version was tested against that one's old version. Pure.
 */
export function lastChangedBefore(run: VerifiedRun, { asked, sinceMs, reach, timeline }: Breakage): readonly string[] {
  const components = componentsIn(descriptionOf(run))
  const isProgram = (name: string) =>
    programKinds.includes(components[name]?.kind) &&
    workloadsOf(run.plan.rendered).some(({ component, isJob }) => component === name && !isJob)
  const endOf = (name: string) => Math.min(sinceMs, timeline.readyAtMs([name]) ?? sinceMs)
  const reaches = (name: string, other: string) =>
    reach.dependenciesOf({ component: name, backends: [name] }).includes(other)
  const changed = reach
    .dependenciesOf(asked)
    .filter((name) => isProgram(name) && (timeline.changedAtMs(name) ?? Number.POSITIVE_INFINITY) <= sinceMs)
    .filter((name) => (timeline.takeoverAtMs(name) ?? 0) <= sinceMs + noticeMs)
  const lastEndMs = Math.max(...changed.map(endOf))
  const last = changed.filter((name) => endOf(name) === lastEndMs)
  return last.filter((name) => !last.some((other) => reaches(name, other) && !reaches(other, name)))
}

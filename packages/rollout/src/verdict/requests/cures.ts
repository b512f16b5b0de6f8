import { storedStack } from '@windlass/stack/stored-stack'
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

/** Whether the change of a component may leave old versions unable to use their data, as a migration or a new password does. */
function changesData(run: VerifiedRun, name: string): boolean {
  const release = { rendered: run.plan.rendered, description: descriptionOf(run) }
  const { kind } = storedStack(release.description).components[name] ?? {}
  const migrates = migratorsOf(release)
    .values()
    .some(({ resource }) => resource.component === name)
  return migrates || (kind !== 'ingress' && !programKinds.includes(kind))
}

/**
 * Names the program on a request's way that changed last before it began to fail. Of several that were being replaced at that moment,
 * the one that the others call is chosen: their new versions were tested against its old one. Pure.
 */
export function lastChangedBefore(run: VerifiedRun, { asked, sinceMs, reach, timeline }: Breakage): string | undefined {
  const { components } = storedStack(descriptionOf(run))
  const isProgram = (name: string) =>
    programKinds.includes(components[name]?.kind) &&
    workloadsOf(run.plan.rendered).some(({ component, isJob }) => component === name && !isJob)
  const endOf = (name: string) => Math.min(sinceMs, timeline.readyAtMs([name]) ?? sinceMs)
  const depthOf = (name: string) => reach.dependenciesOf({ component: name, backends: [name] }).length
  return reach
    .dependenciesOf(asked)
    .filter((name) => isProgram(name) && (timeline.changedAtMs(name) ?? Number.POSITIVE_INFINITY) <= sinceMs)
    .toSorted((one, other) => endOf(other) - endOf(one) || depthOf(one) - depthOf(other))[0]
}

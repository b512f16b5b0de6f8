import { composeLabels, hasEnded, labelOf, listContainers } from '../../compose/engine-containers.ts'
import { isCopyOf } from '../../compose/predecessors.ts'
import { ifReadable } from '../../files/file-facts.ts'
import { ownerLabel } from '../../processes/containers.ts'
import { type DesiredReplica, readDesiredSet } from '../../state/desired-set.ts'
import { readSetStatus } from '../../state/set-status.ts'
import { holdsNoKey } from '../../state/start-rules.ts'
import { endStopFromOutside, isStopped, isStoppedOutside } from '../../state/stops.ts'
import type { RunnerContext, SetFacts } from '../runner-context.ts'

/** A command may be noticed this long after it has started its first container. */
const noticeMs = 2_000

/**
 * Ends the stop of a replica that `docker compose start` or `up` was to start, but did not reach. Compose gives up at the blocked
 * container of a signer, and at a dependency that is started again or has no health check in Docker.
 */
export function completeFailedStart(
  { home, composeWatch }: RunnerContext,
  set: SetFacts,
  wanted: DesiredReplica,
): void {
  const { container } = wanted.launch
  if (container?.compose === undefined || !isStoppedOutside(home, wanted.name)) return
  const { runtime, compose } = container
  composeWatch.watch()
  const start = composeWatch.endedStartIn(compose.directory)
  if (start === undefined || !holdsNoKey(home, set.id, wanted)) return
  const all = ifReadable(() => listContainers(runtime, [`label=${composeLabels.project}=${compose.project}`])) ?? []
  const containersOf = ({ launch }: DesiredReplica) =>
    all.filter((found) => labelOf(found, ownerLabel) === launch.container?.owner)
  const wasStopped = containersOf(wanted).some(({ State }) => Date.parse(State.FinishedAt) < start.seenAtMs)
  const isMeant = !start.hasOptions || all.some(({ State }) => Date.parse(State.StartedAt) > start.seenAtMs - noticeMs)
  const runs = all.some((found) => isCopyOf(found, compose, Number.POSITIVE_INFINITY) && !hasEnded(found))
  const isComing = (id: string) =>
    readDesiredSet(home, id)?.replicas.some((need) => {
      if (!isStopped(home, need.name))
        return (
          readSetStatus(home, id)?.replicas.find(({ name }) => name === need.name)?.readiness.state === 'progressing'
        )
      const own = containersOf(need)
      return isStoppedOutside(home, need.name) && own.some((found) => holdsNoKey(home, id, need) || !hasEnded(found))
    })
  if (wasStopped && isMeant && !runs && !set.needs.some(isComing)) endStopFromOutside(home, wanted.name)
}

import { foreignContainers, isCopyOf, isRetired } from '../../compose/predecessors.ts'
import { ifReadable } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { askRuntimeLater } from '../../processes/container-runtime.ts'
import { ownerLabel } from '../../processes/containers.ts'
import type { DesiredReplica } from '../../state/desired-set.ts'
import { holdsNoKey } from '../../state/start-rules.ts'
import { endStopFromOutside, stoppedOutsideAtMs } from '../../state/stops.ts'

/** A stop is recorded at most this long after the end of its container. */
const recordMs = 30_000

/**
 * `docker compose up` removes the container of a signer, and then fails to start the blocked one that was kept. That attempt counts
 * as `docker start`: it ends a stop through Docker, so that the signer starts with all checks.
 */
export async function followBlockedStart(home: Home, id: string, wanted: DesiredReplica): Promise<void> {
  const { container } = wanted.launch
  const stoppedAtMs = stoppedOutsideAtMs(home, wanted.name)
  if (container?.compose === undefined || container.runtime !== 'docker') return
  if (stoppedAtMs === undefined || holdsNoKey(home, id, wanted)) return
  const { compose, owner } = container
  const foreign = ifReadable(() => foreignContainers(home, 'docker', compose.project)) ?? []
  const kept = foreign.find((found) => isRetired(found) && isCopyOf(found, compose, Number.POSITIVE_INFINITY))
  if (kept === undefined) return
  const subject = `{{index .Actor.Attributes "container"}}{{index .Actor.Attributes "${ownerLabel}"}}`
  const text = await askRuntimeLater('docker', [
    'events',
    `--format={{.Action}} ${subject}`,
    `--since=${new Date(stoppedAtMs - recordMs).toISOString()}`,
    `--until=${new Date().toISOString()}`,
  ])
  const events = text?.split('\n') ?? []
  const sinceEnd = events.slice(events.lastIndexOf(`die ${owner}`) + 1)
  const has = (action: string) => sinceEnd.includes(`${action} ${kept.Id}`)
  // A failed start has no event of its own. It joins a network, or releases volumes that it has not mounted, unlike `docker cp`.
  const wasTried = has('connect') || (has('unmount') && !has('mount'))
  if (wasTried && stoppedOutsideAtMs(home, wanted.name) === stoppedAtMs) endStopFromOutside(home, wanted.name)
}

import { join } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import { stopsRecord } from '@windlass/target/stops-record'
import { readFileIfPresent } from '../../files/atomic-file.ts'
import { fileAt } from '../../files/file-facts.ts'
import { fileOfName, type Home } from '../../files/home.ts'
import { logPathOf } from '../../logs/log-files.ts'
import { readDesiredSet } from '../../state/desired-set.ts'
import { readSetStatus } from '../../state/set-status.ts'
import { isStopped, recordStop, wasStartedOutside } from '../../state/stops.ts'

const markAuthors = { user: 'windlass', 'key-guard': 'key-guard', 'vote-guard': 'boot-guard' } as const

/**
 * Marks the replicas again whose stop is still on record, and that have not run since. A command that ends a stop deletes the mark
 * before the record, so call this only between changes.
 */
export function restoreLostStops(home: Home): void {
  const text = readFileIfPresent(join(home.records, fileOfName(stopsRecord.nameOf())))
  const stops = stopsRecord.definition.schema.safeParse(jsonIn(text ?? '')).data?.stops ?? []
  for (const { resource, name, by, endedByMs = 0 } of stops) {
    // The stops of these two authors can end without a command.
    if (by === 'engine' || by === 'doppelganger' || isStopped(home, name)) continue
    const desired = readDesiredSet(home, resource)?.replicas.find((replica) => replica.name === name)
    if (desired === undefined || wasStartedOutside(home, name)) continue
    const status = readSetStatus(home, resource)?.replicas.find((replica) => replica.name === name)
    const lastRunMs = Math.max(status?.startedAtMs ?? 0, fileAt(logPathOf(home, name))?.mtimeMs ?? 0)
    if (!status?.process && lastRunMs <= endedByMs) recordStop(home, name, markAuthors[by])
  }
}

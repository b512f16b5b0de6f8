import { existsSync } from 'node:fs'
import { CodedError } from '@windlass/errors/coded-error'
import { buildIdVariable } from '@windlass/interfaces/process-environment'
import { awaitsKeyCheck } from '@windlass/target/condition'
import { withCondition } from '@windlass/target/observation'
import { convertCaddyFile } from '../conversions/caddy-files.ts'
import type { Home } from '../files/home.ts'
import { type DesiredReplica, type Launch, readDesiredSet } from '../state/desired-set.ts'
import { lostData } from '../state/missing-data.ts'
import { editedSettings } from '../state/node-settings.ts'
import { appOf, releasePath, runsFromRelease } from '../state/release-directories.ts'
import { type ReplicaStatus, readSetStatus, type SetStatus } from '../state/set-status.ts'
import { swapOrdinal } from '../state/side-by-side.ts'
import { isHeldByVoteGuard } from '../state/stops.ts'
import { wantPredecessorEnded, wantReplaced } from '../state/want.ts'
import { findMissingData, lostDataOf } from '../supervisor/guards/data-guard.ts'
import { acceptLosses } from './lost-data.ts'

/** Asks the supervisor to replace a replica, or to end a predecessor. Returns a test of whether its successor has started, which throws if it cannot. */
export async function replaceReplica(
  home: Home,
  { id, ordinal: requested }: { readonly id: string; readonly ordinal: number },
  how: { readonly restart: boolean },
): Promise<(status: SetStatus) => boolean> {
  const set = readDesiredSet(home, id)
  const { replicas = [] } = set ?? {}
  const ordinal = swapOrdinal(set, requested)
  const isSideBySide = set?.applied.length === 1 && set.applied[0]?.launch.environment[buildIdVariable] !== undefined
  if (isSideBySide && requested === 1 && !how.restart) {
    const generation = wantPredecessorEnded(home, set)
    return (status) => status.generation >= generation && status.replicas.length === 1
  }
  const replaced = replicas.filter((one) => one.ordinal === ordinal)
  if (how.restart) for (const replica of replaced) await refuseStartWithoutData(home, id, replica)
  else await acceptLosses(home, { id, replicas }, replaced)
  const running = readSetStatus(home, id)?.replicas.find((one) => one.ordinal === ordinal)
  const restart = how.restart || editedSettings(home, running).length > 0
  if (restart) convertCaddyFile(set)
  const { generation, replica } = wantReplaced(home, id, ordinal, { restart })
  return (status) => {
    const seen = status.replicas.find((one) => one.ordinal === ordinal)
    if (status.generation < generation || seen?.revision !== replica.revision) return false
    if (isHeldByVoteGuard(home, seen.name)) throw votesElsewhere(seen)
    // The check may take as long as a sentry needs to catch up, so the gates wait for it.
    if (awaitsKeyCheck({ readiness: withCondition(seen.readiness) })) return true
    if (seen.readiness.state === 'failed' && seen.startedAtMs === null) throw notStarted(seen)
    return seen.startedAtMs !== null
  }
}

/** A process that runs keeps its open files and mounts, so it must not be stopped for a start that would be refused. */
async function refuseStartWithoutData(home: Home, id: string, replica: DesiredReplica): Promise<void> {
  const { name, launch, care } = replica
  // A program may have emptied its directory itself, a moment ago.
  if ((await lostDataOf(home, replica)).some((place) => existsSync(place))) return
  const ofBackedUp = care.isBackedUp ? await lostData(name, launch) : undefined
  const ofBuild = vanishedBuild(home, id, launch)
  const detail = ofBackedUp ?? ofBuild ?? (await findMissingData(home, replica))?.finding.detail
  if (detail === undefined) return
  const message = `${name} was left as it is, because it could not start again: ${detail}`
  throw new CodedError('LOCAL_REPLICA_NOT_STARTED', message, { hint: 'Correct the cause, and run the command again.' })
}

function vanishedBuild(home: Home, id: string, launch: Launch): string | undefined {
  if (!runsFromRelease(launch) || launch.content === undefined) return undefined
  const app = appOf(releasePath(home, id, launch.content))
  return existsSync(app) ? undefined : `Its build in ${app} has vanished. Put it back, or run \`windlass deploy\`.`
}

function notStarted(seen: ReplicaStatus): CodedError {
  return new CodedError('LOCAL_REPLICA_NOT_STARTED', `${seen.name} could not be started: ${seen.readiness.detail}`, {
    hint: 'Correct the cause, and run the command again.',
    details: { reason: seen.readiness.reason },
  })
}

function votesElsewhere({ name }: ReplicaStatus): CodedError {
  return new CodedError('LOCAL_KEY_SIGNS', `Something else has signed with the key of ${name}, which stays stopped.`, {
    hint: `Stop that signer for good, and then run \`windlass start ${name}\`.`,
  })
}

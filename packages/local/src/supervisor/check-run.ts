import { fullDiskBytes, isDiskFull } from '../files/disk-reserve.ts'
import { readClaim } from '../files/fenced-claim.ts'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { sizeOf } from '../logs/file-ranges.ts'
import { logPathOf, rotateBySize } from '../logs/log-files.ts'
import { measuredProcess } from '../processes/containers.ts'
import { writeCounts } from '../processes/process-identity.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { presentHolder } from '../state/lease-holder.ts'
import { recordNodeSettings } from '../state/node-settings.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { readStartRules } from '../state/start-rules.ts'
import { rememberData } from './guards/data-guard.ts'
import { filledDisk, floodedLog } from './judge-end.ts'
import type { Run } from './run.ts'
import type { RunnerContext } from './runner-context.ts'

interface RunningReplica {
  readonly setId: string
  readonly run: Run
  readonly wanted: DesiredReplica
  readonly status: ReplicaStatus
}

/** Does the periodic work for a running process: records its data and settings, and limits its log. Returns why it must stop. */
export async function checkRun(context: RunnerContext, replica: RunningReplica): Promise<string | undefined> {
  const { wanted, status } = replica
  const danger = await rememberData(context, wanted)
  if (danger !== undefined) return danger
  const flood = findFlood(context.home, replica)
  if (flood !== undefined) return flood
  ifReadable(() => recordNodeSettings(context.home, wanted, status))
  rotateBySize(context.home, status.name, status.run, wanted.care.maxLogBytes)
  return undefined
}

/** Says how a new version has taken most of the free space that it found, or would have if its log were not cut. */
function findFlood(home: Home, replica: RunningReplica): string | undefined {
  const { handle, launch } = replica.run
  const { identity, freeAtStartBytes = 0, droppedLogBytes = 0 } = handle
  const hasFlooded = droppedLogBytes > freeAtStartBytes
  if (freeAtStartBytes < 2 * fullDiskBytes || !(hasFlooded || isDiskFull(home.root))) return undefined
  if (!isOnTrial(home, replica)) return undefined
  if (hasFlooded) return floodedLog
  const counts = writeCounts([identity.pid, measuredProcess(identity.pid, launch?.container)])
  const writtenBytes = Math.max(counts?.chars ?? 0, sizeOf(logPathOf(home, replica.status.name)))
  return writtenBytes > freeAtStartBytes / 2 ? filledDisk : undefined
}

/**
 * Whether the command that is at work has started this version as a new one. A node, a signer and a migration never count, and
 * neither does the version of a rollback.
 */
function isOnTrial(home: Home, { setId, status }: RunningReplica): boolean {
  const command = presentHolder(home, readClaim(home.lease), Date.now())
  if (command === undefined || command.acquiredAtMs > (status.startedAtMs ?? 0)) return false
  if (!readStartRules(home)[setId]?.isRestartable) return false
  const { exits, digest } = status
  if (!exits.some((exit) => exit.digest === digest && exit.cause === 'stopped')) return true
  // A deploy may bring an earlier version again. If it has tried another one first, this is its rollback.
  const last = exits.at(-1)
  const isDeploy = /^windlass (deploy|up) /.test(command.holder)
  return isDeploy && last !== undefined && last.digest !== digest && last.startedAtMs < command.acquiredAtMs
}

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
import { filledDisk } from './judge-end.ts'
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
  if (hasFilledDisk(context.home, replica)) return filledDisk
  ifReadable(() => recordNodeSettings(context.home, wanted, status))
  rotateBySize(context.home, status.name, status.run, wanted.care.maxLogBytes)
  return undefined
}

/**
 * Whether the command that is at work has started a new version, which has since taken most of the free space of a disk that is
 * now full. A node, a signer and a migration are never stopped for that, and neither is the version of a rollback.
 */
function hasFilledDisk(home: Home, { setId, run, status }: RunningReplica): boolean {
  const { identity, freeAtStartBytes = 0 } = run.handle
  if (freeAtStartBytes < 2 * fullDiskBytes || !isDiskFull(home.root)) return false
  const command = presentHolder(home, readClaim(home.lease), Date.now())
  if (command === undefined || command.acquiredAtMs > (status.startedAtMs ?? 0)) return false
  const hasServed = status.exits.some(({ digest, cause }) => digest === status.digest && cause === 'stopped')
  if (hasServed || !readStartRules(home)[setId]?.isRestartable) return false
  const counts = writeCounts([identity.pid, measuredProcess(identity.pid, run.launch?.container)])
  return Math.max(counts?.chars ?? 0, sizeOf(logPathOf(home, status.name))) > freeAtStartBytes / 2
}

import { basename } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { Resource } from '@windlass/target/resource'
import { requireConvertedCaddy } from '../conversions/caddy-files.ts'
import { dataDirectoryOf, type Home } from '../files/home.ts'
import { isRunning } from '../processes/process-identity.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { processSetOf } from '../state/render-desired.ts'
import { readSetStatus } from '../state/set-status.ts'
import { swapOrdinal } from '../state/side-by-side.ts'
import { isStopped } from '../state/stops.ts'
import { inspectData } from './inspect-data.ts'

/** Throws `LOCAL_NOT_SIDE_BY_SIDE` if a new version would leave its data or its clients behind in the other slot. */
export function refuseUnsafeSlotChange(home: Home, resource: Resource): void {
  const { id, component, digest } = resource
  const { sideBySide, replicas } = processSetOf(resource)
  const running = readDesiredSet(home, id)
  const slot = swapOrdinal(running, 0)
  if (running === undefined || running.digest === digest || (sideBySide?.spare === undefined && slot === 0)) return

  const directory = dataDirectoryOf(home, id, slot)
  if (inspectData(home, { kind: 'directory', name: basename(directory) }) === 'filled') {
    const move = slot === 0 ? '' : `stop it, move them to ${dataDirectoryOf(home, id, 0)}, and `
    throw refused(
      `${component} has files in its data directory ${directory}, which its next version would not see`,
      `If it needs them, ${move}remove \`replace: side-by-side\`. Otherwise delete them, and let it write elsewhere.`,
    )
  }

  requireConvertedCaddy(home, component, Object.values(replicas[0]?.ports ?? {}))
}

/** Throws `LOCAL_NOT_SIDE_BY_SIDE` if a running version cannot be kept beside the new one, because its desired state is lost. */
export function refuseUnknownPredecessor(home: Home, resource: Resource): void {
  const { id, component, digest } = resource
  if (processSetOf(resource).sideBySide?.spare === undefined || readDesiredSet(home, id) !== undefined) return
  const running = readSetStatus(home, id)?.replicas.filter(({ process }) => process && isRunning(process)) ?? []
  if (running.some((replica) => replica.digest !== digest))
    throw refused(
      `the record of ${component} in ${home.desired} and its spare are lost, so it cannot keep serving beside a new version`,
      `Deploy the files of the running version first. To replace it in place, run \`windlass stop ${component}\`, deploy, and start it.`,
    )
}

/** Returns the name of a set's only replica, if that is stopped in its spare slot. */
export function stoppedSpareOf(home: Home, id: string): string | undefined {
  const [replica] = readDesiredSet(home, id)?.applied ?? []
  return replica?.ordinal === 1 && isStopped(home, replica.name) ? replica.name : undefined
}

function refused(reason: string, hint: string): CodedError {
  return new CodedError('LOCAL_NOT_SIDE_BY_SIDE', `Nothing was changed: ${reason}.`, { hint })
}

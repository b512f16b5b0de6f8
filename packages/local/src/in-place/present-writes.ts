import { setTimeout as delay } from 'node:timers/promises'
import { markWritten } from '../code/find-written.ts'
import type { Manifest } from '../code/manifest.ts'
import { unwatchedWindows } from '../code/unwatched-writes.ts'
import { WrittenFiles } from '../code/written-files.ts'
import type { Home } from '../files/home.ts'
import { signalProcess } from '../processes/process-identity.ts'
import { checkSignal, presentSupervisor, supervisorVersion } from '../state/supervisor-claim.ts'

const answerMs = 10_000
const lookMs = 20

/**
 * Returns an up-to-date record of the files that programs have written, so that these are not mistaken for edited code.
 *
 * Signals the supervisor to update the record. If it does not respond in time, falls back to the stored record, and
 * adds the files of `manifests` that changed while programs were running without a supervisor watching them.
 */
export async function presentWrites(home: Home, manifests: readonly Manifest[]): Promise<WrittenFiles> {
  const askedAtMs = Date.now()
  const supervisor = presentSupervisor(home)
  const isAsked = supervisor?.version === supervisorVersion && signalProcess(supervisor.process, checkSignal)
  while (isAsked && Date.now() < askedAtMs + answerMs && presentSupervisor(home) !== undefined) {
    await delay(lookMs)
    const written = new WrittenFiles(home)
    if ((written.checkedAtMs ?? 0) >= askedAtMs) return written
  }
  const written = new WrittenFiles(home)
  const windows = unwatchedWindows(home, written)
  if (windows.length > 0) markWritten({ home, manifests, windows, written })
  return written
}

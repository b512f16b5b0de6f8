import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Clock } from '@windlass/facts/clock'
import type { AskedNode, Silence } from '@windlass/facts/node-report'
import { sourceOf } from '@windlass/facts/node-source'
import { type Drill, drillRecord, isGoodDrill } from '@windlass/target/drill'
import type { Target } from '@windlass/target/target'
import type { AnyOperationOf } from '../plan/action-operation.ts'
import { uncheckedCopyNotes, unverifiedCopies } from '../plan/data/copy-consistency.ts'
import { findBackups, newestBackups, volumesOf } from './choose-backups.ts'
import { discardVolumes, fillVolumes, type VolumeWork } from './volume-operations.ts'

interface DrillWork extends VolumeWork {
  readonly clock: Clock
  /** Aborts only when nothing may be changed any more, so that an interrupted drill can clean up. */
  readonly abandonSignal: AbortSignal
}

/**
 * Restores one replica where it reaches nothing, checks it there, and records the result. Everything is deleted again,
 * also what a killed drill has left. Data that is not proven is a result, not an error.
 */
export async function drillBackup(operation: AnyOperationOf<'drill'>, work: DrillWork): Promise<void> {
  const { target, component, signal, abandonSignal } = work
  const volumes = volumesOf(target)
  const cleanUp = async () => {
    await volumes.endDrill({ signal: abandonSignal })
    await discardVolumes('drill', { ...work, signal: abandonSignal })
  }
  await cleanUp()
  try {
    const result = await attempt(operation, work)
    await drillRecord.write({ records: target.records, signal }, result, component)
    await volumes.publishDrill({ ...work, isGood: isGoodDrill(result) })
  } finally {
    await cleanUp()
  }
}

async function attempt(operation: AnyOperationOf<'drill'>, work: DrillWork): Promise<Drill> {
  const { from, claim, allowedTookMs, allowedLostMs, check, isIdle } = operation
  const { target, component, report, signal } = work
  const volumes = volumesOf(target)
  const atMs = volumes.nowMs()
  let backupMs = atMs
  let isRestored = false
  const resultOf = (isProven: boolean, detail: string): Drill => ({
    component,
    atMs,
    from,
    isProven,
    isRestored,
    detail,
    allowedTookMs,
    allowedLostMs,
    tookMs: volumes.nowMs() - atMs,
    lostMs: Math.max(0, atMs - backupMs),
  })
  try {
    const chosen = newestBackups(await findBackups(volumes, [from], { ...work, isApplied: true }), [claim], {})
    backupMs = chosen[0]?.atMs ?? atMs
    report(`restoring the ${from} of ${new Date(backupMs).toISOString()}`)
    const planned = {
      version: 2,
      id: atMs.toString(36),
      startedAtMs: atMs,
      state: 'filling',
      isDeployed: false,
    } as const
    const filled = await fillVolumes({ purpose: 'drill', restore: { ...planned, volumes: [...chosen] } }, work)
    isRestored = true
    const volume = filled.volumes[0]?.restored ?? ''
    const { gates = [] } = work.rendered.workloads.find((workload) => workload.component === component) ?? {}
    const spec = gates.find((gate) => gate.kind === 'chain')
    const judge =
      spec &&
      ((restored: Target, limit: AbortSignal) =>
        compareRestoredBlocks({ ...work, signal: limit, spec, restored, backupMs }))
    const request = { ...work, volume, allowedMs: allowedTookMs, check, isIdle, judge }
    const sources = chosen.filter(({ isForeign }) => isForeign).map(({ machine }) => `the copy is from ${machine}`)
    const details = [await volumes.startDrill(request), ...sources, ...uncheckedCopyNotes(chosen)]
    return { ...resultOf(true, details.join('; ')), unverified: unverifiedCopies(chosen)[0]?.what }
  } catch (error) {
    signal.throwIfAborted()
    return resultOf(false, isCodedError(error) ? error.message : 'it did not pass its checks in time')
  }
}

/** Blocks created this shortly before a backup may since have been reorganised. */
const unsettledMs = 60_000
const askAgainMs = 500

/**
 * Compares the last blocks of a restored first node with those of the live one, and says which is the same. Waits until
 * both answer. Throws `WINDLASS_DRILL_OTHER_CHAIN`.
 */
async function compareRestoredBlocks(
  options: Omit<AskedNode, 'ordinal'> & { readonly restored: Target; readonly backupMs: number },
): Promise<string> {
  const { target, spec, clock, signal, backupMs } = options
  const { head: headOf, hashesAt } = sourceOf(spec)
  const live = { ...options, ordinal: 0 }
  const restored = { ...live, target: Object.assign(options.restored, { readSecret: target.readSecret }) }
  const answered = async <T extends { readonly state: 'answered' }>(ask: () => Promise<T | Silence>): Promise<T> => {
    for (;;) {
      const answer = await ask()
      if (answer.state === 'answered') return answer
      await clock.sleep({ ms: askAgainMs, signal })
    }
  }
  const head = await answered(() => headOf(restored))
  const recentMs = unsettledMs + (head.timeSeconds === undefined ? 0 : head.timeSeconds * 1_000 - backupMs)
  const lowest = Math.max(1, head.height - Math.max(0, Math.ceil(recentMs / (spec.blockTimeSeconds * 1_000))))
  for (let height = head.height; height >= lowest; height--) {
    const [ours, theirs] = await Promise.all(
      [restored, live].map(async (node) => (await answered(() => hashesAt(node, [height]))).hashes[height]),
    )
    if (ours !== undefined && ours === theirs) return `block ${height} has the hash of the live chain`
  }
  throw new CodedError('WINDLASS_DRILL_OTHER_CHAIN', 'the restored blocks are not those of the live chain', {
    hint: 'Check which backup was restored, and `windlass diagnose` the live nodes.',
  })
}

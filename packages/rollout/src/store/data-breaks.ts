import { sizeText } from '@windlass/interfaces/wording'
import { ignoreDamage } from '@windlass/target/record-definition'
import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import { type DataBreak, dataBreakSchema, type FoundBackup, type VolumeRequest } from '@windlass/target/volumes'
import { z } from 'zod'
import { type Restore, readRestore } from './restore-record.ts'

/* Each backup continues the data of the one before it, except after a restore, an undo, or a start on empty data. */

const recordSchema = z.object({ version: z.literal(1), breaks: z.array(dataBreakSchema) })
const record = defineRecord({
  name: 'data-breaks-of-*',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'Only the backups themselves show which of them follow a restore or a loss.',
})

const keptBreaks = 200

interface BreakRequest extends VolumeRequest {
  readonly target: Target
}

/** Reads the breaks that the target knows and those that `backups` have recorded, the oldest first. */
export async function readBreaks(
  request: BreakRequest,
  backups: readonly FoundBackup[] = [],
): Promise<readonly DataBreak[]> {
  const { target, component, signal } = request
  const stored = (await record.read({ records: target.records, signal }, component))?.breaks
  const all = [
    ...(stored ?? (await unrecordedRestore(request))),
    ...((await target.volumes?.findEmptyStarts?.(request)) ?? []),
    ...backups.flatMap(({ claim, follows, problem }) => (follows && !problem ? { ...follows, claim } : [])),
  ]
  const distinct = new Map(all.map((one) => [`${one.claim} ${one.kind} ${one.atMs}`, one]))
  return [...distinct.values()].toSorted((one, other) => one.atMs - other.atMs)
}

export function writeBreaks({ target, component, signal }: BreakRequest, breaks: readonly DataBreak[]): Promise<void> {
  return record.write({ records: target.records, signal }, { version: 1, breaks: breaks.slice(-keptBreaks) }, component)
}

/** Returns the data breaks caused by a volume swap that ended at `atMs`. Resynced data does not descend from the replica's own backups. */
export function breaksOfExchange(restore: Restore, kind: 'restore' | 'undo', atMs: number): readonly DataBreak[] {
  return restore.volumes.map(({ claim, atMs: backupMs, isEmpty }) => {
    const restoredMs = restore.node === undefined && !isEmpty ? backupMs : undefined
    return { claim, kind, atMs, dataMs: kind === 'undo' ? restore.startedAtMs : restoredMs }
  })
}

/** Without a record of the breaks, only the last restore is known. */
async function unrecordedRestore({ target: { records }, component, signal }: BreakRequest) {
  const restore = await readRestore({ records, purpose: 'restore', component, signal }).catch(ignoreDamage)
  if (restore?.state !== 'restored') return []
  return breaksOfExchange(restore, 'restore', restore.startedAtMs).map((one) => ({ ...one, isEndUnknown: true }))
}

/** Returns the last of these breaks before a backup. */
export function breakBefore(
  { claim, atMs }: Pick<FoundBackup, 'claim' | 'atMs'>,
  breaks: readonly DataBreak[],
): DataBreak | undefined {
  return breaks.findLast((one) => one.claim === claim && one.atMs <= atMs)
}

/** Says what has happened at one of these breaks. */
export function describeBreak(one: DataBreak, breaks: readonly DataBreak[]): string {
  if (one.kind === 'empty') return 'a start on empty data'
  if (one.kind === 'undo') return 'a return to the data from before the last restore'
  if (isUndone(one, breaks)) return 'a restore that was undone'
  return one.dataMs === undefined ? 'a resync' : `a restore of the backup of ${new Date(one.dataMs).toISOString()}`
}

function isUndone({ claim, kind, atMs }: DataBreak, breaks: readonly DataBreak[]): boolean {
  const undoes = (other: DataBreak) => other.kind === 'undo' && other.atMs > atMs && (other.dataMs ?? 0) <= atMs
  return kind === 'restore' && breaks.some((other) => other.claim === claim && undoes(other))
}

/** Traces data back through its restores, to a start on empty data or a restore that was undone. */
function doubtfulOrigin(
  data: Pick<FoundBackup, 'claim' | 'atMs'>,
  breaks: readonly DataBreak[],
): DataBreak | undefined {
  const last = breakBefore(data, breaks)
  if (last === undefined || last.kind === 'empty' || isUndone(last, breaks)) return last
  const { claim, atMs, dataMs = atMs } = last
  return dataMs < atMs ? doubtfulOrigin({ claim, atMs: dataMs }, breaks) : undefined
}

/** Whether restores have brought back data from before a loss. A resync counts too, since its data comes from elsewhere. */
export function isRestoredFromBefore(lossMs: number, breaks: readonly DataBreak[]): boolean {
  const later = breaks.filter(({ atMs }) => atMs > lossMs)
  const predatesLoss = (claim: string, atMs: number): boolean => {
    const last = breakBefore({ claim, atMs }, later)
    if (last === undefined || last.kind === 'empty') return atMs < lossMs
    return last.dataMs === undefined || (last.dataMs < last.atMs && predatesLoss(claim, last.dataMs))
  }
  return later.some(({ claim }) => predatesLoss(claim, Number.POSITIVE_INFINITY))
}

/** Warns if the chosen backup may lack data that an earlier backup in `found` contains, and names that backup. Pure. */
export function breakWarning(
  chosen: FoundBackup,
  {
    found,
    breaks,
    replica,
  }: { readonly found: readonly FoundBackup[]; readonly breaks: readonly DataBreak[]; readonly replica: string },
): string | undefined {
  const origin = doubtfulOrigin(chosen, breaks)
  if (origin === undefined) return undefined
  const [earlier] = found
    .filter(({ claim, atMs, problem }) => claim === chosen.claim && atMs < origin.atMs && problem === undefined)
    .toSorted((one, other) => other.atMs - one.atMs)
  if (earlier === undefined) return undefined
  const timeOf = ({ atMs }: FoundBackup) => new Date(atMs).toISOString()
  const machine = earlier.isForeign ? ` --machine ${earlier.machine}` : ''
  const formerName = earlier.formerName ? ` --former-name ${earlier.formerName}` : ''
  return [
    `The ${chosen.from} of ${timeOf(chosen)} (${sizeOf(chosen, found)}) follows ${describeBreak(origin, breaks)}.`,
    `The last ${earlier.from} before that (${sizeOf(earlier, found)}) may hold more:`,
    `\`windlass restore ${replica} --at ${timeOf(earlier)}${machine}${formerName}\`.`,
  ].join(' ')
}

/** Formats a backup's size. A snapshot records only its volume's size, so prefer the file size of the copy with the same timestamp. */
function sizeOf({ claim, atMs, size }: FoundBackup, found: readonly FoundBackup[]): string {
  const bytes = found.find((one) => one.claim === claim && one.atMs === atMs && one.sizeBytes !== undefined)?.sizeBytes
  if (bytes === undefined) return size ? `a volume of ${size}` : 'size unknown'
  return sizeText(bytes)
}

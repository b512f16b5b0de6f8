import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Plan } from '@windlass/rollout/plan'
import { hasData } from '@windlass/rollout/read-situation'
import type { Precondition } from '@windlass/rollout/release-context'
import { nameIn, originalNameOf } from '@windlass/stack/former-name'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { RecordStore, Target } from '@windlass/target/target'
import { z } from 'zod'

const name = 'backups-before-releases'
const keptBackups = 50

/** `component` is its first name. `release` ran while it was taken, from the first replica at `sinceMs` to the last one at `atMs`. */
const backupSchema = z.object({ component: z.string(), release: z.int(), sinceMs: z.number(), atMs: z.number() })
const recordSchema = z.object({ version: z.literal(1), backups: z.array(backupSchema) })

async function readBackups(records: RecordStore, signal: AbortSignal) {
  return recordSchema.safeParse(await records.read({ name, signal })).data?.backups ?? []
}

/** For each component whose data a later release may have changed, the backup that still suits this release. */
export async function backupsFor(release: number, records: RecordStore, signal: AbortSignal) {
  const later = (await readBackups(records, signal)).filter((backup) => backup.release >= release)
  const bestLast = later.toSorted((one, other) => other.release - one.release || one.atMs - other.atMs)
  return [...new Map(bestLast.map((backup) => [backup.component, backup])).values()]
}

/** The components whose data a plan may change in a way that the running programs cannot read, each with the reason. */
export function changedData({ components }: Stack, { operations }: Plan): ReadonlyMap<string, string> {
  const running = operations.filter((operation) => operation.kind !== 'apply' || !operation.hasRun)
  const reasons = running.flatMap(({ kind, component: by, resource, safety }): [string, string][] => {
    const component = components[by]
    if (component?.kind === 'chain' && component.client !== 'windlass' && safety === 'needs-snapshot')
      return [[by, 'its new client may convert the database']]
    if (component?.kind !== 'job' || kind !== 'apply' || component.schedule !== undefined) return []
    if (!resource.startsWith('batch/v1/Job/') && resource !== `processes/${originalNameOf({ components }, by)}`)
      return []
    const isTest = component.after.some((tested) => components[tested]?.kind !== 'database')
    if (isTest && component.before.length === 0) return []
    return [...component.needs, ...component.talksTo, ...component.after]
      .filter((used) => components[used]?.kind !== 'chain')
      .map((used) => [used, `${by} may migrate its data`])
  })
  return new Map(reasons)
}

/**
 * Backs up what a release is about to migrate, as the running release describes it, and records that for a rollback.
 * With `isPlanned` it only says so. Throws `WINDLASS_BACKUP_FAILED`.
 */
export function backupFirst(options: {
  readonly stack: Stack
  readonly target: Pick<Target, 'volumes' | 'records' | 'inspectData'>
  readonly isPlanned: boolean
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}): Precondition {
  const { stack, target, isPlanned, say, signal } = options
  const { volumes, records } = target
  return async ({ plan, current }) => {
    if (volumes === undefined || current === undefined || plan.obstacles.length > 0) return
    const { rendered } = current
    const all = volumes.backedUp(rendered)
    const running = stackSchema.safeParse(current.description).data ?? stack
    for (const [wanted, why] of changedData(stack, plan)) {
      const component = nameIn(running, stack, wanted) ?? wanted
      const backedUp = all.find((found) => found.component === component)
      if (backedUp || (await hasData({ target, signal }, current, component)))
        say(`${component} ${backedUp ? 'is backed up first' : 'has no `backup` to return to'}: ${why}.`)
      if (backedUp === undefined || isPlanned) continue
      const request = { rendered, component, report: say, signal }
      await volumes.takeBackup({ ...request, isQuick: true }).catch((cause: unknown) => {
        if (!isCodedError(cause)) throw cause
        throw new CodedError(
          'WINDLASS_BACKUP_FAILED',
          `Nothing was changed: ${component} could not be backed up. ${cause.message}`,
          {
            hint: 'Correct the cause, or pass --no-backup to go on without a backup.',
            cause,
          },
        )
      })
      say(`\`keep\` deletes this backup of ${component} like any other, and \`rollback --restore\` needs it.`)
      // A failed release may have migrated this data. Its backup must not replace the one from before that.
      if (plan.intent.kind === 'rollback' && plan.intent.to === current.number) continue
      const found = await volumes.listBackups({ ...request, from: backedUp.places[0] ?? 'snapshot', isApplied: true })
      const times = found
        .filter(({ problem }) => problem === undefined)
        .slice(0, backedUp.replicas.length)
        .map(({ atMs }) => atMs)
      const taken = {
        component: originalNameOf(running, component),
        release: current.number,
        sinceMs: Math.min(...times),
        atMs: Math.max(...times),
      }
      const backups = [...(await readBackups(records, signal)), taken].slice(-keptBackups)
      await records.write({ name, value: { version: 1, backups }, signal })
    }
  }
}

/** Says which data is newer than a release, and how `windlass` returns to its backups; empty if there are none. */
export function restoreOffer(backups: readonly z.infer<typeof backupSchema>[], command: string): readonly string[] {
  const taken = backups.map(({ component, atMs }) => `${component} (${new Date(atMs).toISOString()})`).join(', ')
  const offer = `A later release may have migrated data. To restore its backup of ${taken}, without what was written since: ${command}`
  return taken === '' ? [] : [offer]
}

import { choose, replicaOf } from '@windlass/cluster/backups/backed-up'
import {
  exchangeVolumes,
  fillVolumes,
  lastRestore,
  planRestore,
  type Restore,
  type RestoreOptions,
  replacedName,
  restoredName,
  undoRestore,
} from '@windlass/cluster/backups/restore'
import { isCodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../command.ts'
import { agrees } from '../release/agrees.ts'
import { commandWords } from '../release/command-words.ts'
import { refuseOlderVotes } from '../release/custom-chains.ts'
import { durationText } from '../reporters/duration-text.ts'
import { type BackupFlags, openBackups } from './backup.ts'
import { verifyRunning } from './verify.ts'

interface RestoreFlags extends BackupFlags {
  /** Milliseconds since the epoch. */
  readonly at?: number | undefined
  /** Refuses backups from before this time. */
  readonly sinceMs?: number | undefined
  /** Starts the replicas as this release describes them. The caller deploys the rest of it, and verifies it. */
  readonly startAs?: Rendered | undefined
  readonly from?: 'snapshot' | 'copy' | undefined
  readonly beside: boolean
  readonly undo: boolean
  readonly dryRun: boolean
  readonly yes: boolean
}

/**
 * Restores volumes from their backups. New volumes are filled while the release runs; then its replicas are stopped and
 * started with them. An interrupted restore is continued by the same command.
 */
export async function restore(options: RestoreFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'restore')
  const { target, place, isDeployed, say, locked } = opened
  const { sinceMs, from } = options
  const chosen = choose(opened.all, options.component).map((backedUp) => ({
    ...backedUp,
    set: options.startAs?.resources.find(({ id }) => id === backedUp.set.id) ?? backedUp.set,
  }))
  const components = options.beside ? [] : chosen.map(({ component }) => component)
  await refuseOlderVotes(opened, components)
  const { windlass } = commandWords(options, undefined, context)
  const result = await locked(async (signal): Promise<CommandResult | readonly Restore[]> => {
    const steps = chosen.map(
      (backedUp): RestoreOptions => ({ place, target, backedUp, purpose: 'restore', signal, say }),
    )
    if (options.undo && options.dryRun) throw usageError('--undo has no plan to show.', 'Omit --dry-run.')
    if (options.undo) {
      for (const step of steps) await undoRestore(step)
      return []
    }
    const planned: Restore[] = []
    for (const step of steps) {
      const last = await lastRestore(step)
      const isOpen = last !== undefined && last.state !== 'restored'
      if (isOpen)
        say(`${step.backedUp.component}: continuing the restore of ${new Date(last.startedAtMs).toISOString()}`)
      planned.push(isOpen ? last : await planRestore({ ...step, atMs: options.at, sinceMs, from }))
    }
    const lines = planned.flatMap((plan) => planLines(plan, place.connection.now()))
    if (options.dryRun) return done({ state: 'planned', restores: planned }, lines)
    for (const line of lines) say(line)
    const names = chosen.map(({ component }) => component).join(', ')
    const question = `Replace the data of ${names}? The present data is kept beside it.`
    if (isDeployed && !options.beside && !(await agrees(question, options.yes, context)))
      return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
    const restored: Restore[] = []
    for (const [step, filled] of await fillAll(steps, planned)) {
      if (options.beside) await target.records.remove({ name: `restore-of-${step.backedUp.component}`, signal })
      restored.push(options.beside ? filled : await exchangeVolumes(step, filled))
    }
    return restored
  })
  if ('lines' in result) return result
  const volumes = result.flatMap(({ id, volumes: filled }) => filled.map((volume) => ({ ...volume, id })))
  if (options.beside)
    return done(
      { state: 'beside', restores: result },
      volumes.map(({ claim, id }) => `the data of ${claim} is in the claim ${restoredName(claim, id)}`),
    )
  const words = `restore ${options.component ?? ''}`.trim()
  if (!isDeployed) return done({ state: 'restored', restores: result }, ['the data is restored; deploy the stack now'])
  const verified = options.startAs ? done({ restores: result }, []) : await verifyRunning(target, context)
  const replaced = volumes.flatMap(({ claim, id, replaced: had }) => (had ? [replacedName(claim, id)] : []))
  const kept = [
    `the replaced volumes are kept; to return to them: ${windlass(`${words} --undo`)}`,
    `to delete them: kubectl -n ${place.namespace} delete pvc ${replaced.join(' ')}`,
  ]
  return { ...verified, lines: [...verified.lines, ...(replaced.length > 0 ? kept : [])] }
}

/** Reads every backup before any volume is exchanged. If one is damaged, the volumes from the others are deleted too. */
async function fillAll(steps: readonly RestoreOptions[], planned: readonly Restore[]) {
  const filled = new Map<RestoreOptions, Restore>()
  try {
    for (const [index, step] of steps.entries()) filled.set(step, await fillVolumes(step, planned[index] as Restore))
  } catch (error) {
    if (isCodedError(error, 'CLUSTER_BACKUP_POD_FAILED'))
      for (const [step, { state }] of filled) if (state === 'filling') await undoRestore(step)
    throw error
  }
  return filled
}

function planLines({ volumes }: Restore, nowMs: number): readonly string[] {
  return volumes.map((volume) => {
    const age = durationText(Math.max(0, nowMs - volume.atMs))
    return `${replicaOf(volume)}: ${volume.from} of ${new Date(volume.atMs).toISOString()}, ${age} old`
  })
}

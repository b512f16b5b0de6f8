import { basename, dirname, resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { durationText } from '@windlass/interfaces/duration-text'
import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { Action } from '@windlass/rollout/action-history'
import { type BackupChoice, chooseBackedUp, findBackups, newestBackups } from '@windlass/rollout/choose-backups'
import type { ConsentFlags } from '@windlass/rollout/consent'
import { uncheckedCopyNotes, unverifiedCopies } from '@windlass/rollout/copy-consistency'
import { readHeldClients } from '@windlass/rollout/held-clients'
import { readHistory } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import type { ClientHandling } from '@windlass/rollout/restore-clients'
import {
  type ComponentRestore,
  type Restore,
  replacedName,
  replicasOf,
  restoredName,
} from '@windlass/rollout/restore-record'
import { restoreVolumes } from '@windlass/rollout/restore-volumes'
import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { nodeFilesOf } from '@windlass/stack/node-files'
import type { Stack } from '@windlass/stack/stack'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { type BackupFlags, type OpenedBackups, openBackups } from '../../backups/open-backups.ts'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../../command.ts'
import { commandWords } from '../../load/command-words.ts'
import { throwFailure, undoneResult } from '../../operate/action-result.ts'
import { agrees } from '../../operate/agrees.ts'
import { procedureOf } from '../../operate/procedure.ts'
import { chooseReporter } from '../../reporters/rollout/choose-reporter.ts'
import { stepLines, stepReporter } from '../../reporters/rollout/step-reporter.ts'
import { sayWarningLines } from '../../reporters/warning-lines.ts'
import { verifyRunning } from '../verify.ts'

interface RestoreFlags extends BackupFlags, ConsentFlags {
  /** The latest time of a backup, in milliseconds since the epoch. */
  readonly at?: number | undefined
  readonly from?: 'snapshot' | 'copy' | undefined
  readonly formerName?: string | undefined
  readonly machine?: string | undefined
  readonly toolImage?: string | undefined
  /** The file that gets the dump, instead of a restore. */
  readonly dumpTo?: string | undefined
  readonly clients?: ClientHandling | undefined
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
  const {
    component: name,
    from,
    formerName,
    machine,
    acceptQuorumLoss,
    acceptDoubleSigning,
    abandonMigration,
  } = options
  if (formerName !== undefined && name === undefined)
    throw usageError('--former-name is for one component.', 'Name the component that has had this name.')
  if (options.undo && (options.beside || [options.at, from, formerName, machine].some((value) => value !== undefined)))
    throw usageError(
      '--undo cannot be combined with --beside, --at, --from, --machine or --former-name.',
      'It returns to the volumes from before the last restore, and reads no backup. Pass either --undo or the others.',
    )
  await using opened = await openBackups(options, context, 'restore')
  if (options.dumpTo !== undefined)
    return await exportDump(
      opened,
      { name, file: options.dumpTo, atMs: options.at, from, formerName, machine },
      context,
    )
  const { target, volumes } = opened
  const signal = context.interruption.drain
  const chosen = options.beside ? [] : chooseBackedUp(volumes.backedUp(opened.release.rendered), name)
  const { releases } = await readHistory({ records: target.records, signal })
  const wholes = chosen.filter(({ component }) => (name ?? component) === component)
  if (!options.undo) sayWarningLines(restoreWarnings(opened, wholes, releases), context)
  using reporter = chooseReporter(context, stepLines)
  const mode = options.undo ? 'undo' : options.beside ? 'beside' : 'restore'
  const { result, restores, hasStoppedStore } = await restoreVolumes(
    procedureOf('restore', target, context, reporter),
    {
      release: opened.release,
      name,
      mode,
      atMs: options.at,
      from,
      formerName,
      machine,
      acceptQuorumLoss,
      acceptDoubleSigning,
      abandonMigration,
      filesOf: (component) => nodeFilesOf(opened.stack, component),
      toolImage: options.toolImage,
      clients: options.clients,
      isDryRun: options.dryRun,
      report: reporter.note,
      async agrees(planned, { warnings, operations }) {
        if (!options.yes) {
          sayWarningLines(warnings, context)
          reporter.omit(warnings)
        }
        if (mode !== 'undo') for (const line of backupLines(planned, volumes.nowMs())) reporter.note(line)
        for (const { kind, reason } of operations)
          if (kind === 'stop-replicas' && !options.yes) reporter.note(`plan: ${reason}`)
        const startsOnly = planned.every(({ restore }) => mode === 'restore' && restore.state === 'restored')
        return !opened.release.isApplied || mode === 'beside' || startsOnly || confirm(planned, options, context)
      },
    },
  )
  const held = result.state === 'failed' || result.state === 'interrupted' ? await heldLines(opened, context) : []
  throwFailure(result, held.join(' '))
  const undone = undoneResult(result, target)
  if (undone === undefined) {
    const action = result.state === 'done' ? result.action : undefined
    const unverifiedChecks = 'verdict' in result ? result.verdict.unverified : []
    const ended = await finished(opened, restores.map(recordOf), {
      options,
      context,
      action,
      unverifiedChecks,
      hasStoppedStore,
    })
    const verdict = ended.verdict ?? (unverifiedChecks.length > 0 ? verified : undefined)
    const started = new Set(
      action?.operations.flatMap(({ kind, component }) => (kind === 'start-replicas' ? component : [])),
    )
    const restarted = started.size > 0 ? [`restarted with this data: ${[...started].join(', ')}`] : []
    const warnings = mode === 'undo' ? [] : restores.flatMap(({ restore }) => restore.volumes.flatMap(breakLines))
    const ofChains = mode === 'restore' ? restores.flatMap((one) => chainLines(one, opened.stack)) : []
    return {
      ...ended,
      lines: [...ended.lines, ...restarted, ...ofChains, ...warnings],
      data: { restores: restores.map(recordOf), ...ended.data },
      verdict: verdict && withUnverifiedChecks(verdict, unverifiedChecks),
    }
  }
  if (result.state !== 'planned') return { ...undone, lines: [...undone.lines, ...held] }
  const backups = mode === 'undo' ? [] : backupLines(restores, volumes.nowMs())
  const data = { ...undone.data, restores: restores.map(recordOf) }
  return done(data, [...backups, ...undone.lines])
}

/** Names the clients that an unfinished restore leaves stopped. */
async function heldLines({ target }: OpenedBackups, { interruption }: CommandContext): Promise<readonly string[]> {
  const clients = await readHeldClients({ records: target.records, signal: interruption.force }).catch(
    mayFail({ fallback: [] }),
  )
  const names = clients.flatMap(({ replicas }) => replicas.map(({ name }) => name)).join(', ')
  return names ? [`These clients stay stopped until you repeat the command, or go back with --undo: ${names}.`] : []
}

/** An undo deletes nothing, and asks nothing. */
async function confirm(chosen: readonly ComponentRestore[], { undo, yes }: RestoreFlags, context: CommandContext) {
  const names = chosen.map(({ backedUp }) => backedUp.component).join(', ')
  return undo || agrees(`Replace the data of ${names}? The present data is kept beside it.`, yes, context)
}

function recordOf({ restore: { previous: _, ...record } }: ComponentRestore): Restore {
  return record
}

function breakLines({ warning }: Restore['volumes'][number]): readonly string[] {
  return warning ? [`warning: ${warning}`] : []
}

/** Says which nodes do not continue from a backup of their own. */
function chainLines(restored: ComponentRestore, stack: Stack): readonly string[] {
  const { component, replicas: all } = restored.backedUp
  if (nodeFilesOf(stack, component) === undefined) return []
  const namesOf = (replicas: typeof all) => replicas.map(({ name }) => name).join(', ')
  const replicas = replicasOf(restored)
  if (replicas.length < all.length)
    return [
      `the chain has not gone back, because the other nodes supply its present blocks to ${namesOf(replicas)}; to take it back, restore ${component} as a whole`,
    ]
  const emptied = all.filter(({ claim }) => restored.restore.volumes.some((one) => one.claim === claim && one.isEmpty))
  return emptied.length > 0 ? [`synced from the restored nodes, for lack of a backup: ${namesOf(emptied)}`] : []
}

function backupLines(restores: readonly ComponentRestore[], nowMs: number): readonly string[] {
  return restores.flatMap((one) =>
    one.restore.volumes.flatMap((backup) => {
      const { claim, from, atMs, machine, isDump, isEmpty } = backup
      const { name = claim } = replicasOf(one).find((replica) => replica.claim === claim) ?? {}
      if (isEmpty) return `${name}: has no backup, so it keeps its keys and syncs from the restored nodes`
      const age = durationText(Math.max(0, nowMs - atMs))
      const source = machine ? `, from the machine ${machine}` : ''
      return [
        `${name}: ${isDump ? 'dump' : from} of ${new Date(atMs).toISOString()}, ${age} old${source}`,
        ...breakLines(backup),
        ...unverifiedCopies([backup]).map(({ what }) => `warning: ${what}`),
        ...uncheckedCopyNotes([backup]).map((note) => `note: ${note}`),
      ]
    }),
  )
}

interface Ending {
  readonly options: RestoreFlags
  readonly context: CommandContext
  readonly action: Action | undefined
  readonly unverifiedChecks: readonly Unverified[]
  readonly hasStoppedStore: boolean
}

/** Verifies the release, and says where the data is that the replicas no longer have. */
async function finished(opened: OpenedBackups, restores: readonly Restore[], ending: Ending): Promise<CommandResult> {
  const { target } = opened
  const { options, context } = ending
  const volumes = restores.flatMap(({ id, state, volumes: all }) => all.map((volume) => ({ ...volume, id, state })))
  const pathsOf = (volume: string | undefined) => (volume && target.volumes?.pathsOf?.(volume)) || []
  if (options.beside && !options.undo) {
    const placeOf = (name: string, volume: string | undefined) =>
      target.place ? `the claim ${name}` : pathsOf(volume).join(', ')
    const lines = volumes.map(
      ({ claim, id, restored }) => `the data of ${claim} is in ${placeOf(restoredName(claim, id), restored)}`,
    )
    const failed = volumes.flatMap(({ failedStatements = [] }) => failedStatements.map((text) => `  ${text}`))
    if (failed.length === 0) return done({ state: 'beside', restores }, lines)
    const heading =
      'it is incomplete, because these statements failed; load-errors.log in that directory has the details:'
    return { exitCode: exitCode.failed, data: { state: 'partial', restores }, lines: [...lines, heading, ...failed] }
  }
  const kept = volumes.flatMap(({ claim, id, state, replaced }) => {
    if (options.undo) return state === 'filling' ? [] : restoredName(claim, id)
    return replaced === undefined ? [] : replacedName(claim, id)
  })
  const { windlass } = commandWords(options, undefined, context)
  const undo = windlass(`${`restore ${options.component ?? ''}`.trim()} --undo`)
  const keptPaths = volumes.flatMap(({ restored, replaced }) => pathsOf(options.undo ? restored : replaced))
  const keptPlaces = [...Map.groupBy(keptPaths, (path) => dirname(path))].map(
    ([parent, paths]) => `${parent}: ${paths.map((path) => basename(path)).join(', ')}`,
  )
  const keptLines = [
    options.undo
      ? `the restored volumes are kept, with what was written to them: ${kept.join(', ')}`
      : `the backup is restored, and the replaced volumes are kept; to return to them, without what is written from now on: ${undo}`,
    target.place
      ? `to delete them: kubectl -n ${target.place.namespace} delete pvc ${kept.join(' ')}`
      : `they are in ${keptPlaces.join('; ')}`,
  ]
  const ended = await verifyRestored(opened, ending)
  const exchanged = ended.exitCode === 0 ? [] : ['the data was exchanged; the verification after that reports:']
  return { ...ended, lines: [...exchanged, ...ended.lines, ...(kept.length > 0 ? keptLines : [])] }
}

/** Runs the gates of the release, if its replicas run with the restored data. */
async function verifyRestored(
  { target, volumes, release }: OpenedBackups,
  { context, action, unverifiedChecks, hasStoppedStore }: Ending,
): Promise<CommandResult> {
  const { resources } = await target.observe({ isQuick: true, signal: context.interruption.force })
  // A deploy leaves out a component whose data is missing.
  const isLeftOut = volumes
    .backedUp(release.rendered)
    .some(({ resource }) => !resources.some(({ id }) => id === resource))
  if (!release.isApplied || isLeftOut)
    return done({ state: 'restored' }, ['the data is restored; deploy the stack now'])
  if (hasStoppedStore)
    return done({ target: target.description, release: release.number, state: 'completed' }, [
      'no gate was awaited; run `windlass verify` once everything is started',
    ])
  try {
    return await verifyRunning(target, context, { after: action, unverifiedChecks })
  } catch (error) {
    // The usual advice to repeat an interrupted command would replace the data once more.
    if (!context.interruption.drain.aborted) throw error
    const verdict = withUnverifiedChecks(verified, [
      { what: 'no gate was awaited', command: 'windlass verify', kind: 'unobserved' },
    ])
    return { exitCode: exitCode.interrupted, data: { state: 'interrupted' }, lines: [], verdict }
  }
}

/** Warns of what a restore of the `chosen` components cannot reach: the place where they ran before, and replicas that were scaled away. */
export function restoreWarnings(
  { stack, release }: { readonly stack: Stack; readonly release: { readonly isApplied: boolean } },
  chosen: readonly BackedUpComponent[],
  releases: readonly Pick<Release, 'rendered'>[],
): readonly string[] {
  const warnings: string[] = []
  const signers = Object.entries(stack.components).flatMap(([name, one]) => (maySign(signingOf(one)) ? name : []))
  if (!release.isApplied && signers.length > 0)
    warnings.push(
      `If the cluster or machine that made these backups comes back, the keys of ${signers.join(', ')} sign in two places. Make sure that it stays off before you deploy.`,
    )
  for (const { component, resource, replicas } of chosen) {
    const counts = releases
      .flatMap(({ rendered }) => rendered.workloads.filter((workload) => workload.resource === resource))
      .map((workload) => workload.maxReplicas ?? workload.replicas)
    const most = Math.max(0, ...counts)
    if (most > replicas.length)
      warnings.push(
        `${component} may have had up to ${most} replicas. One that is not restored now returns with its present data: restore it by name when it runs again.`,
      )
  }
  return warnings
}

/** Writes the dump of one replica to a new file. It changes nothing else, and takes no lock. */
async function exportDump(
  { volumes, release }: OpenedBackups,
  choice: BackupChoice & { readonly name: string | undefined; readonly file: string },
  context: CommandContext,
): Promise<CommandResult> {
  const instead = 'To look at the files of a backup, restore it with --beside.'
  if (volumes.exportDump === undefined) throw usageError('The backups of a cluster hold no dumps.', instead)
  const replicas = chooseBackedUp(volumes.backedUp(release.rendered), choice.name).flatMap(({ component, replicas }) =>
    replicas.map((replica) => ({ ...replica, component })),
  )
  const [replica, ...others] = replicas
  if (replica === undefined || others.length > 0)
    throw usageError(
      '--dump-to writes the dump of one replica.',
      `Name one of ${replicas.map(({ name }) => name).join(', ')}.`,
    )
  using reporter = stepReporter(context)
  const { component, claim, name } = replica
  const request = {
    ...release,
    component,
    formerName: choice.formerName,
    report: reporter.step,
    signal: context.interruption.drain,
  }
  const [backup] = newestBackups(await findBackups(volumes, ['copy'], request), [claim], choice)
  if (!backup?.isDump)
    throw usageError(`This backup of ${name} holds files, and no dump.`, `Choose another one with --at. ${instead}`)
  const path = resolve(context.directory, choice.file)
  await volumes.exportDump({ ...request, backup, path })
  return done({ state: 'exported', path, backup }, [
    `the dump of ${name} of ${new Date(backup.atMs).toISOString()} is in ${path}`,
    'it is not encrypted, and only you can read it; delete it when you are done',
  ])
}

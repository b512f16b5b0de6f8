import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { expectedRelease, latestRelease, readHistory } from '@windlass/rollout/history'
import { readKnownContracts, writeKnownContracts } from '@windlass/rollout/known-contracts'
import { readStopRecord } from '@windlass/rollout/stop-record'
import { defaultEnvironment } from '@windlass/stack/description'
import { endangeredBackups } from '@windlass/stack/loss-warnings'
import type { Stack } from '@windlass/stack/stack'
import type { ObservedResource } from '@windlass/target/observation'
import type { RecordStore } from '@windlass/target/record-store'
import { replacedDataNotes } from '../backups/replaced-data-notes.ts'
import { type CommandContext, type CommandResult, exitCode } from '../command.ts'
import { commandWords } from '../load/command-words.ts'
import { readComposeProjects, withUnreadProjects } from '../load/compose-projects.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { releasedStack } from '../load/wanted-stack.ts'
import { agrees } from '../operate/agrees.ts'
import { awaitRescues } from '../operate/await-rescues.ts'
import { exceptLedgers, removeStack } from '../operate/remove-stack.ts'
import { stopEvenOnFullDisk } from '../operate/stop-on-full-disk.ts'
import { startLine } from '../reporters/outcome-lines.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

type DownFlags = RunningFlags & { readonly yes: boolean; readonly volumes: boolean; readonly leave?: boolean }

/** Drains and stops the release, but only after confirmation. Keeps the data unless `volumes` is set. */
export async function down(options: DownFlags, context: CommandContext): Promise<CommandResult> {
  if (options.leave) return (await import('../adopt/leave.ts')).leave(options, context)
  await using target = await openRunningTarget({ ...options, deletesData: options.volumes }, context, 'down')
  if (options.volumes && target.place === undefined) await refuseDeletingExternals(target.records, context)
  await (options.volumes ? warnOfLostBackups : warnOfRolledBackFiles)(target, context)
  const withoutLedger = options.volumes ? [] : await awaitRescues(target, options, context)
  const question = options.volumes
    ? 'Stop everything and DELETE ALL DATA, including the history?'
    : `Stop everything? Data is kept${exceptLedgers(withoutLedger)}.`
  if (!(await agrees(question, options.yes, context)))
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  const { windlass } = commandWords(options, undefined, context)
  const again = windlass(options.volumes ? 'down --volumes' : 'down')
  const sequel = `They stay stopped, also after a reboot. Free some space, then run \`${again}\` to finish, or \`${windlass('start')}\` to start them.`
  const undone = options.volumes ? 'The data was not deleted.' : undefined
  const recorded = () => removeRecorded({ ...options, withoutLedger }, target, context)
  return await stopEvenOnFullDisk({ target, recorded, sequel, undone }, context)
}

async function removeRecorded(
  options: DownFlags & { readonly withoutLedger: readonly string[] },
  target: OpenedTarget,
  context: CommandContext,
): Promise<CommandResult> {
  const signal = context.interruption.drain
  const volumes = options.volumes ? 'delete' : 'keep'
  const environment = options.env ?? defaultEnvironment
  const { resources } = await target.observe({ isQuick: true, signal })
  const replaced = options.volumes ? [] : await replacedDataNotes(target, context)
  const { withoutLedger } = options
  const result = await removeStack({ target, command: 'down', environment, volumes, withoutLedger, signal, context })
  const kept = result.exitCode === exitCode.done && options.volumes ? await forgetHistory(target, signal) : []
  const endedStops =
    options.volumes || result.exitCode !== exitCode.done ? [] : await stopNotes(resources, target, signal)
  const forgotten = target.forgotten?.() ?? []
  if (forgotten.length > 0 && resources.length === 0)
    return { ...result, exitCode: exitCode.failed, lines: target.notes?.(context.directory) ?? forgotten }
  const notes = [...(target.notes?.(context.directory) ?? []), ...endedStops, ...replaced, ...kept]
  const isResumable = result.exitCode === exitCode.done && !options.volumes && resources.length > 0
  const { windlass } = commandWords(options, undefined, context)
  const next = isResumable ? [startLine(windlass, target.place !== undefined)] : []
  return { ...result, lines: [...result.lines, ...notes.map((note) => `note: ${note}`), ...next] }
}

/** Deletes all records except the addresses of contracts that a job's journal may outlive. Returns a note if any stay. */
async function forgetHistory(target: OpenedTarget, signal: AbortSignal): Promise<readonly string[]> {
  const stored = { records: target.records, signal }
  const contracts = (await readKnownContracts(stored)).filter(({ mayHaveJournal }) => mayHaveJournal)
  await target.forget({ signal })
  if (contracts.length === 0) return []
  await writeKnownContracts(stored, contracts)
  const jobs = [...new Set(contracts.map(({ job }) => job))].join(', ')
  return [`The addresses that ${jobs} wrote stay on record, so that the next start notices if one has no code.`]
}

/** Says what becomes of the replicas that a user has stopped. */
async function stopNotes(
  resources: readonly ObservedResource[],
  target: OpenedTarget,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const names = resources.flatMap(({ stopped = [] }) => stopped.map(({ name }) => name))
  if (names.length === 0) return []
  const recorded = (await readStopRecord({ target, signal })) ?? []
  const { kept, ended } = Object.groupBy(names, (name) =>
    recorded.some((stop) => stop.name === name && stop.survivesDown) ? 'kept' : 'ended',
  )
  return [
    ...(ended ? [`\`down\` clears earlier stops, so the next start includes ${ended.join(', ')} again.`] : []),
    ...(kept
      ? [
          `The stop of ${kept.join(', ')} outlasts \`down\`. After the next start of the stack, \`windlass start\` ends it.`,
        ]
      : []),
  ]
}

/** Names the backups that a user may count on, but that do not survive the deletion of the data. */
async function warnOfLostBackups({ records }: OpenedTarget, context: CommandContext): Promise<void> {
  const { releases } = await readHistory({ records, signal: context.interruption.drain })
  const stack = latestRelease(releases)?.description
  if (stack) sayWarningLines(endangeredBackups(stack), context)
}

const rolledBackCompose =
  '`docker compose up` would run the version that was rolled back, and its migrations. Change your files back first, and pass --build.'

/** Warns that the compose files may still describe a version that was rolled back. */
async function warnOfRolledBackFiles({ records }: OpenedTarget, context: CommandContext): Promise<void> {
  const { releases } = await readHistory({ records, signal: context.interruption.drain })
  const release = expectedRelease(releases)
  const stack = release?.description
  const isRolledBack = release?.intent.kind === 'rollback' || releases.at(-1)?.status === 'rolled-back'
  const hasCompose = Object.values(stack?.components ?? {}).some(({ kind }) => kind === 'compose')
  if (isRolledBack && hasCompose) sayWarningLines([rolledBackCompose], context)
}

/** Throws `WINDLASS_VOLUME_EXTERNAL` if the compose files now call a volume external that the release would delete as its own. */
async function refuseDeletingExternals(records: RecordStore, context: CommandContext): Promise<void> {
  // A release whose files or history are lost can still be removed.
  const names = await newExternals(records, context).catch(mayFail({ signal: context.interruption.drain }))
  if (!names?.length) return
  const message = `The compose files call ${names.join(', ')} external, but the release does not know that yet.`
  throw new CodedError('WINDLASS_VOLUME_EXTERNAL', message, {
    hint: 'Nothing was changed. Deploy the files first; `down --volumes` then keeps external volumes.',
  })
}

async function newExternals(records: RecordStore, context: CommandContext): Promise<readonly string[]> {
  const released = await releasedStack(records, context.interruption.drain)
  const { stack } = await readComposeProjects(withUnreadProjects(released, undefined), context)
  const own = volumesOf(released, 'own')
  return [...volumesOf(stack, 'external')].filter((name) => own.has(name))
}

function volumesOf({ components }: Stack, whose: 'own' | 'external'): Set<string> {
  const volumes = Object.values(components)
    .flatMap((component) => (component.kind === 'compose' ? (component.containers ?? []) : []))
    .flatMap(({ mounts }) => mounts.filter((mount) => mount.kind === 'volume'))
  return new Set(
    volumes.flatMap(({ name, creation }) => (name && (creation ? 'own' : 'external') === whose ? name : [])),
  )
}

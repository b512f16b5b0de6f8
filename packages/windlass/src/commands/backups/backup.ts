import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { isCodedError } from '@windlass/errors/coded-error'
import type { Unverified } from '@windlass/facts/gate-state'
import { durationText } from '@windlass/interfaces/duration-text'
import { backUp, prepareBackups } from '@windlass/rollout/back-up'
import { chooseBackedUp } from '@windlass/rollout/choose-backups'
import { type ConsentFlags, consentsOf } from '@windlass/rollout/consent'
import { breakBefore, describeBreak, readBreaks } from '@windlass/rollout/data-breaks'
import { readHistory, releaseAt } from '@windlass/rollout/history'
import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { backupsOf, copiesIn } from '@windlass/stack/backups'
import { backupWarnings } from '@windlass/stack/loss-warnings'
import { isKind } from '@windlass/target/resource-id'
import { type DataBreak, type FoundBackup, otherMachine } from '@windlass/target/volumes'
import { type BackupFlags, openBackups } from '../../backups/open-backups.ts'
import { type CommandContext, type CommandResult, done, FailedAction } from '../../command.ts'
import { errorLines } from '../../error-report.ts'
import { delayReporter, procedureOf } from '../../operate/procedure.ts'
import { stepReporter } from '../../reporters/rollout/step-reporter.ts'
import { tableLines } from '../../reporters/text-layout.ts'
import { sayWarningLines } from '../../reporters/warning-lines.ts'

/** Backs up components now, one after the other. It takes no lock, unless it stops replicas or applies resources. */
export async function backup(options: ConsentFlags & BackupFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup')
  const { target, volumes, elsewhere } = opened
  const { rendered } = opened.release
  if (elsewhere) return elsewhere
  sayWarningLines(backupWarnings(opened.stack), context)
  using reporter = stepReporter(context)
  const signal = context.interruption.drain
  const chosen = chooseBackedUp(volumes.backedUp(rendered), options.component)
  await prepareBackups(procedureOf('backup', target, context, reporter), opened.release)
  const taken: { readonly component: string; readonly tookMs: number }[] = []
  const unverified: Unverified[] = []
  const failures: unknown[] = []
  for (const backedUp of chosen) {
    const { component } = backedUp
    const startedMs = Date.now()
    const report = (wait: string) => reporter.step(`${component}: ${wait}`)
    report('taking a backup')
    await backUp(procedureOf('backup', target, context, reporter), {
      release: opened.release,
      backedUp,
      report,
      consents: consentsOf(options),
    }).then(
      (ofAction) => {
        taken.push({ component, tookMs: Date.now() - startedMs })
        const what = `the new backup of ${component} has not been restored yet`
        unverified.push(...ofAction, {
          what,
          command: `windlass drill ${component}`,
          kind: 'backup',
          subject: component,
        })
      },
      (error: unknown) => failures.push(error),
    )
    signal.throwIfAborted()
  }
  const machine = opened.stack.target === 'local' ? hostname() : undefined
  const where = machine ? ` on ${machine}` : ''
  const lines = taken.map(({ component, tookMs }) => `${component} was backed up in ${durationText(tookMs)}${where}`)
  if (failures.length === 0)
    return {
      ...done({ target: target.description, machine, taken }, lines),
      verdict: withUnverifiedChecks(verified, unverified),
    }
  // The first failure is thrown only now, so that it does not prevent the backups of the other components.
  for (const line of [...lines, ...failures.slice(1).flatMap(errorLines)]) reporter.step(line)
  const [first] = failures
  throw isCodedError(first) ? new FailedAction(first.code, first.message, first) : first
}

const consistencyNotes = {
  changed: 'warning: changed files were written while they were copied, so they may be corrupt',
  unchecked:
    'note: unchecked files were copied by an earlier version, and are consistent only if nothing wrote to them meanwhile',
}

/** Lists the backups of components, the newest of each place first. */
export async function backupList(
  options: BackupFlags & { readonly formerName?: string | undefined },
  context: CommandContext,
): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup list')
  const { target, volumes, release } = opened
  using reporter = stepReporter(context)
  const request = {
    ...release,
    formerName: options.formerName,
    report: reporter.step,
    signal: context.interruption.drain,
  }
  const found: FoundBackup[] = []
  const breaks: DataBreak[] = []
  for (const { component, places } of chooseBackedUp(volumes.backedUp(release.rendered), options.component)) {
    const own: FoundBackup[] = []
    for (const from of places) own.push(...(await volumes.listBackups({ ...request, component, from })))
    // The first start of a replica breaks nothing.
    const followsBackup = ({ claim, atMs }: DataBreak) => own.some((one) => one.claim === claim && one.atMs < atMs)
    breaks.push(...(await readBreaks({ ...request, target, component }, own)).filter(followsBackup))
    found.push(...own.map((one) => (one.problem ? one : { ...one, follows: breakBefore(one, breaks) })))
  }
  const { releases } = await readHistory({ records: target.records, signal: request.signal })
  const hasMachines = found.some(({ machine }) => machine !== undefined)
  const heading = ['REPLICA', 'TIME', 'AGE', 'FROM', 'ID', 'RELEASE', ...(hasMachines ? ['MACHINE', 'CONTENT'] : [])]
  const rows = found.map(({ claim, atMs, from, id, problem, machine = '-', isForeign, isDump, consistency }) => [
    claim.replace(target.place ? 'data-' : '', ''),
    new Date(atMs).toISOString(),
    durationText(Math.max(0, volumes.nowMs() - atMs)),
    from,
    problem === undefined || problem === otherMachine ? id.slice(0, hasMachines ? 8 : 60) : `unusable: ${problem}`,
    isForeign ? '-' : String(releaseAt(releases, atMs)?.number ?? '-'),
    ...(hasMachines ? [machine, isDump ? 'dump' : `${consistency ?? ''} files`.trim()] : []),
  ])
  const notes = new Set(found.flatMap(({ consistency }) => (consistency ? consistencyNotes[consistency] : [])))
  const [headingLine = '', ...rowLines] = tableLines([heading, ...rows])
  const lines = found.flatMap((backup, index) => [
    ...breaksAfter(backup, found, breaks).map(
      (one) => `-- ${rows[index]?.[0]}, ${new Date(one.atMs).toISOString()}: ${describeBreak(one, breaks)}`,
    ),
    rowLines[index] ?? '',
  ])
  return done(
    { target: target.description, backups: found, breaks },
    rows.length === 0 ? ['there are no backups'] : [headingLine, ...lines, ...notes],
  )
}

/** Returns the breaks between a backup and the next one in its place, the newest first. */
function breaksAfter(
  backup: FoundBackup,
  all: readonly FoundBackup[],
  breaks: readonly DataBreak[],
): readonly DataBreak[] {
  const lastBefore = ({ claim, atMs }: DataBreak) =>
    all.find((one) => one.claim === claim && one.from === backup.from && one.atMs < atMs)
  return breaks.filter((one) => lastBefore(one) === backup).toReversed()
}

/** Creates the passwords of copies that the description expects in Secrets, and shows each of them this once. */
export async function backupPassword(options: BackupFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup password')
  const { target, volumes, stack } = opened
  const signal = context.interruption.drain
  const changeContext = procedureOf('backup', target, context, delayReporter(context))
  const lines: string[] = []
  for (const [name, described] of backupsOf(stack)) {
    const source = copiesIn(described)?.password
    if (source?.from !== 'existing' || (options.component ?? name) !== name) continue
    await prepareBackups(changeContext, opened.release, (id) => isKind(id, 'Namespace'))
    const password = randomBytes(24).toString('base64url')
    const isNew = await volumes.createPassword({ name: source.name, key: source.key, password, signal })
    lines.push(isNew ? `${name}: ${password}` : `${name}: ${source.name} exists already`)
  }
  const advice =
    'Keep new passwords outside the cluster, too: they are not shown again, and nothing can be restored without them.'
  const none = 'no copies have a password `from: existing`'
  return done({ target: target.description, lines }, lines.length > 0 ? [...lines, advice] : [none])
}

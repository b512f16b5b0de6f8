import { change } from '@windlass/rollout/change'
import { chooseBackedUp } from '@windlass/rollout/choose-backups'
import { type ConsentFlags, consentsOf } from '@windlass/rollout/consent'
import { drillIntent, type WantedDrill } from '@windlass/rollout/drill-intent'
import { backupsOf } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import { type Drill, meetsObjectives } from '@windlass/target/drill'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { drillText, readDrills } from '../../backups/drills.ts'
import { type BackupFlags, openBackups } from '../../backups/open-backups.ts'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../../command.ts'
import { actionResult, throwFailure, undoneResult } from '../../operate/action-result.ts'
import { procedureOf } from '../../operate/procedure.ts'
import { stepReporter } from '../../reporters/rollout/step-reporter.ts'

interface DrillFlags extends BackupFlags, ConsentFlags {
  readonly from?: 'snapshot' | 'copy' | undefined
  readonly dryRun?: boolean
}

/** Restores the first replica of each component into a closed namespace, and records what that proves. */
export async function drill(options: DrillFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'drill')
  const { target, volumes, stack, elsewhere } = opened
  const { rendered, isApplied } = opened.release
  if (elsewhere) return elsewhere
  if (!isApplied)
    throw usageError('A drill needs a running release, with which it compares the restored data.', 'Deploy it first.')
  using reporter = stepReporter(context)
  const wanted = chooseBackedUp(volumes.backedUp(rendered), options.component).flatMap((one) => wantedDrill(stack, one))
  const readResults = async () => {
    const recorded = await readDrills(target.records, context.interruption.drain)
    return wanted.flatMap(({ backedUp }) => recorded.filter(({ component }) => component === backedUp.component))
  }
  const intent = drillIntent(volumes, {
    release: opened.release,
    name: options.component,
    drills: wanted,
    from: options.from,
    finding: async () =>
      (await readResults())
        .filter((done) => !meetsObjectives(done))
        .map(resultLine)
        .join('\n') || undefined,
    unverifiedChecks: async () =>
      (await readResults()).flatMap(({ unverified: what }) =>
        what ? { what, command: 'windlass check', kind: 'backup' } : [],
      ),
  })
  const result = await change(procedureOf('drill', target, context, reporter), intent, {
    consents: consentsOf(options),
    isDryRun: options.dryRun,
  })
  throwFailure(result)
  const undone = undoneResult(result, target)
  if (undone !== undefined) return undone
  const drills = await readResults()
  return actionResult(result, target, {
    exitCode: drills.every(meetsObjectives) ? exitCode.done : exitCode.failed,
    data: { target: target.description, drills },
    lines: drills.map(resultLine),
  })
}

function resultLine(done: Drill): string {
  return `${done.component}: ${drillText(done)}${done.isProven ? `; ${done.detail}` : ''}`
}

function wantedDrill({ components }: Stack, backedUp: BackedUpComponent): readonly WantedDrill[] {
  const component = components[backedUp.component]
  const backup = backupsOf({ components }).get(backedUp.component)
  if (backup === undefined) return []
  const isIdle = component?.kind === 'broker'
  const check =
    ('check' in backup && backup.check) || (isIdle ? ['test', '-s', '/data/kafka/meta.properties'] : undefined)
  const allowedTookMs = backup.recoveryTimeMinutes * 60_000
  const allowedLostMs = backup.recoveryPointHours * 3_600_000
  return [{ backedUp, allowedTookMs, allowedLostMs, check, isIdle }]
}

import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import type { Path } from '../path.ts'
import { parseSchedule } from '../schedule.ts'
import { eachComponent } from './system.ts'

/** Reports backups of nothing, and schedules with longer gaps than the recovery point objective allows. */
export const checkBackups = eachComponent(({ draft }) => {
  const backup = 'backup' in draft ? draft.backup : undefined
  if (backup === undefined) return []
  return [...checkVolume(draft), ...checkCopies(backup), ...checkPause(backup)]
})

type DraftBackup = NonNullable<Extract<Draft, { readonly kind: 'database' }>['backup']>

function checkVolume(draft: Draft): readonly StackFinding[] {
  const isForeign = draft.kind === 'broker' && draft.form !== 'brokers'
  if (!isForeign && 'storage' in draft && draft.storage !== undefined) return []
  const message = `has nothing to back up, because the ${draft.kind} has no volume${isForeign ? ' of the stack' : ''}`
  const hint = `${isForeign ? 'Set `form: brokers`' : 'Add `storage`'}, or remove \`backup\`.`
  return [{ path: ['backup'], at: 'key', message, hint }]
}

/** Paths of secrets are only made absolute where a component has its own. */
function checkCopies(backup: DraftBackup): readonly StackFinding[] {
  const copies = 'copies' in backup ? backup.copies : undefined
  if (copies === undefined) return []
  const secrets = [
    { path: ['password'], source: copies.password },
    ...Object.entries(copies.secrets ?? {}).map(([name, source]) => ({ path: ['secrets', name], source })),
  ]
  return secrets.flatMap(({ path, source }): readonly StackFinding[] => {
    if (source?.from !== 'file') return []
    const at = { path: ['backup', 'copies', ...path, 'from'], at: 'value' as const }
    const allowed = ['env', 'existing', 'external']
    return [{ ...at, message: 'is not supported for copies', hint: 'Read the value from a variable.', allowed }]
  })
}

function checkPause({ schedule: text, recoveryPointHours }: DraftBackup): readonly StackFinding[] {
  const schedule = parseSchedule(text)
  if (schedule === undefined || schedule.longestPauseHours <= recoveryPointHours) return []
  const pause = Number(schedule.longestPauseHours.toFixed(1))
  return [
    {
      path: ['backup', 'schedule'],
      at: 'value',
      message: `leaves up to ${pause} hours between two backups, but recoveryPointHours allows a loss of only ${recoveryPointHours}`,
      hint: 'Back up more often, or raise recoveryPointHours.',
    },
  ]
}

/** Reports invalid cron expressions, and scheduled jobs that are also to run before or after other components. */
export const checkSchedules = eachComponent(({ draft }) => {
  if (
    draft.kind === 'job' &&
    draft.schedule !== undefined &&
    [draft.before, draft.after].some((names) => names?.length)
  )
    return [
      {
        path: ['schedule'],
        message: 'a job that runs before or after other components cannot have a schedule',
        hint: 'Split it into two jobs.',
      },
    ]
  const scheduled = scheduleOf(draft)
  if (scheduled?.schedule === undefined || parseSchedule(scheduled.schedule) !== undefined) return []
  return {
    path: scheduled.path,
    message: 'never occurs',
    hint: 'Write minute, hour, day, month and day of the week: 0 */6 * * *.',
  }
})

function scheduleOf(draft: Draft): { readonly path: Path; readonly schedule: string | undefined } | undefined {
  if (draft.kind === 'job') return { path: ['schedule'], schedule: draft.schedule }
  if ('backup' in draft) return { path: ['backup', 'schedule'], schedule: draft.backup?.schedule }
  return undefined
}

import { CodedError } from '@windlass/errors/coded-error'
import { breakingMigrationOf, breakingMigrationText } from '../../records/breaking-migration.ts'
import { readHistory } from '../../records/history.ts'
import { backupsFor } from '../../records/release-backups.ts'
import { flagOf } from '../../store/consent.ts'
import type { ReleaseRule } from './release-facts.ts'

/** Refuses a rollback to a version that is known to fail on today's data, unless the rollback restores the data too. */
export const oldVersionFitsData: ReleaseRule = {
  consent: 'migrated-data',
  async riskOf({ plan: { intent, only }, rendered, releases: known, followsRestore, changeContext }) {
    if (intent.kind !== 'rollback' || followsRestore) return undefined
    const { target, signal } = changeContext
    const { releases } = await readHistory({ records: target.records, signal, known })
    const destination = releases.find(({ number }) => number === intent.to) ?? { number: intent.to, rendered }
    const breaking = await breakingMigrationOf(changeContext, { ...destination, only }, releases)
    if (breaking === undefined) return undefined
    const hasBackup = !only && (await backupsFor(intent.to, target.records, signal)).length > 0
    const withData = hasBackup ? ', or add --restore, which also reverts all writes since the migration' : ''
    return new CodedError('ROLLOUT_MIGRATED_DATA', breakingMigrationText(intent.to, breaking), {
      hint: `Deploy a correction${withData}. If you have reverted the migration yourself, or accept the errors, add ${flagOf('migrated-data')}.`,
      details: { release: intent.to, migratedBy: breaking.release },
    })
  },
}

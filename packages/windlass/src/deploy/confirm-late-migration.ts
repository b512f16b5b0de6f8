import { lateMigrationAfter, readMigrations } from '@windlass/rollout/breaking-migration'
import type { Release } from '@windlass/rollout/release'
import type { Precaution } from '@windlass/rollout/release-context'
import type { CommandContext } from '../command.ts'
import { confirmRisk } from './confirm-risk.ts'

/** Warns before a rollback across a migration in a post-upgrade hook, and asks in a terminal. Throws `WINDLASS_DECLINED`. */
export function confirmLateMigration(
  { number, releases }: { readonly number: number; readonly releases: readonly Release[] },
  yes: boolean,
  context: CommandContext,
): Precaution {
  return async ({ changeContext, isDryRun, say }) => {
    const destination = releases.find((release) => release.number === number)
    const migrating =
      destination && lateMigrationAfter(destination, releases, await readMigrations(changeContext, releases))
    if (migrating === undefined) return
    const remedy = 'If the migration has removed or renamed anything, deploy a correction instead.'
    const warning = `Release ${migrating.number} migrates in a post-upgrade hook, so release ${number} was never tested on that data. ${remedy}`
    if (isDryRun) return say(warning)
    await confirmRisk({ warning, question: 'Roll back anyway?', remedy }, yes, context)
  }
}

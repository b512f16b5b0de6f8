import { lateMigrationsOf } from '@windlass/rollout/may-migrate'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { givenNameOf } from '@windlass/target/object-traits'

/** Warns of each migration in a post-upgrade hook that follows restarted pods, because it switches off two safeguards. */
export function lateMigrationWarnings(release: DescribedRelease, restartedIds: readonly string[]): readonly string[] {
  return lateMigrationsOf(release)
    .filter(({ needs }) => needs.some((id) => restartedIds.includes(id)))
    .map(givenNameOf)
    .map(
      (name) =>
        `The hook ${name} migrates after the update. All pods are therefore replaced before they are tested, and a rollback is not known to work. Make it a pre-upgrade hook, or set \`migrates: {${name}: false}\` if both versions work before and after it.`,
    )
}

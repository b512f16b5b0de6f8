import { isCodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import { deniesMigration } from '../../plan/data/may-migrate.ts'
import { lastDeployed, unfinishedReleases } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { lastLineOf, type Migration, Migrations } from '../../run/migrations.ts'
import type { Emit } from '../../run/rollout-event.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { restoredMigrations } from './restored-migrations.ts'

/** A migration that an earlier command has left running. */
export interface LeftMigration extends Migration {
  readonly lastLine: string
  /** Whether the wanted release has `migrates: false` for it. */
  readonly isDenied: boolean
}

/** Finds the migrations of restores, and of releases that have not passed their gates, however their commands have ended. */
export async function findLeftMigrations(
  context: TargetContext,
  {
    wanted,
    releases,
    observation,
  }: { readonly wanted: DescribedRelease; readonly releases: readonly Release[]; readonly observation: Observation },
): Promise<readonly LeftMigration[]> {
  const good = lastDeployed(releases)
  const ofReleases = unfinishedReleases(releases).map((release) => new Migrations(release, good, observation))
  const ofRestores = await restoredMigrations(context, good, observation)
  const left: LeftMigration[] = []
  for (const migrations of [...ofReleases, ofRestores]) {
    for (const found of (await migrations?.find(context)) ?? [])
      if (!left.some(({ replica }) => replica === found.replica))
        left.push({
          ...found,
          isDenied: deniesMigration(wanted, found.resource),
          lastLine: await lastLineOf(context, found),
        })
  }
  return left
}

const ordinaryStartMs = 20_000
const planAgainMs = 2_000

/** An ordinary start looks like a migration, so a plan that is refused for one is made again for a while. */
export async function afterOrdinaryStarts<Planned>(
  { clock, signal, emit }: TargetContext & { readonly emit: Emit },
  plan: () => Promise<Planned>,
): Promise<Planned> {
  const untilMs = clock.nowMs() + ordinaryStartMs
  for (let attempt = 1; ; attempt++) {
    try {
      return await plan()
    } catch (error) {
      if (!isCodedError(error, 'ROLLOUT_MIGRATING') || clock.nowMs() >= untilMs) throw error
    }
    const reason = `waiting up to ${ordinaryStartMs / 1_000} s for a replica that starts, because it may be migrating its data`
    if (attempt === 1) emit({ type: 'plan-delayed', reason, atMs: clock.nowMs() })
    await clock.sleep({ ms: planAgainMs, signal })
  }
}

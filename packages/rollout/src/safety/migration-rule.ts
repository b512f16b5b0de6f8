import { isCodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import type { TargetContext } from '../plan/clock.ts'
import type { Obstacle } from '../plan/plan.ts'
import { replicaCount } from '../plan/replica-state.ts'
import { lastDeployed, unfinishedReleases } from '../releases/history.ts'
import type { Release } from '../releases/release.ts'
import { lastLineOf, type Migration, Migrations } from '../run/migrations.ts'
import { restoredMigrations } from './restored-migrations.ts'

/** A migration that an earlier command has left running. */
export interface LeftMigration extends Migration {
  readonly lastLine: string
  /** Whether the release that began the migration has failed, so that the migration's time is up. */
  readonly isOverdue: boolean
}

/** Finds the migrations of restores, and of releases that have not passed their gates, however their commands have ended. */
export async function findLeftMigrations(
  context: TargetContext,
  releases: readonly Release[],
  observation: Observation,
): Promise<readonly LeftMigration[]> {
  const good = lastDeployed(releases)
  const ofReleases = unfinishedReleases(releases).map((release) => ({
    migrations: new Migrations(release, good, observation),
    isOverdue: release.failure !== undefined,
  }))
  const ofRestores = { migrations: await restoredMigrations(context, good, observation), isOverdue: false }
  const left: LeftMigration[] = []
  for (const { migrations, isOverdue } of [...ofReleases, ofRestores]) {
    for (const found of (await migrations?.find(context)) ?? [])
      if (!left.some(({ replica }) => replica === found.replica))
        left.push({ ...found, isOverdue, lastLine: await lastLineOf(context, found) })
  }
  return left
}

interface Known {
  readonly migrations?: readonly LeftMigration[] | undefined
  readonly observation: Observation
}

/** No plan stops a replica that may be migrating, unless giving it up is what the user has asked for. Pure. */
export function judgeMigrations(plan: RunnablePlan, { migrations = [], observation }: Known) {
  const refusals: Obstacle[] = []
  const warnings: string[] = []
  for (const migration of migrations) {
    const { resource, replica, lastLine } = migration
    const stopping = plan.operations.filter((operation) => stops(operation, { migration, plan, observation }))
    if (stopping.length === 0) continue
    const subject = `${replica} has not answered yet, and may be migrating its data`
    if (stopping.every((operation) => givesUp(operation, plan, migration)))
      warnings.push(`${subject}. This stops it, which can ruin data that is half migrated.`)
    else
      refusals.push({
        resource,
        code: 'ROLLOUT_MIGRATING',
        why: `${subject}, and this would stop it. Its last line is: ${lastLine}`,
        hint: `Wait until it answers. If it hangs, run \`windlass stop ${replica}\` first, which can ruin data that is half migrated.`,
      })
  }
  return { refusals, warnings }
}

/** `stop` and `down` have no other purpose, and a restore or a resync replaces the data. */
function givesUp({ kind }: AnyOperation, { intent }: RunnablePlan, { isOverdue }: LeftMigration): boolean {
  if (intent?.kind === 'rollback') return isOverdue
  return kind === 'stop-replicas' || kind === 'exchange-volumes' || intent?.kind === 'remove'
}

interface Review {
  readonly migration: Migration
  readonly plan: RunnablePlan
  readonly observation: Observation
}

/** Every new kind of operation must say here whether it stops a replica. */
function stops(operation: AnyOperation, review: Review): boolean {
  const { resource, replica, ordinal } = review.migration
  if (operation.kind === 'fill-volumes') {
    const { source } = operation.restore
    return source?.kind === 'sibling' && source.name === replica && !source.isSnapshot
  }
  if (operation.resource !== resource) return false
  switch (operation.kind) {
    case 'apply':
      return isScaledAway(review) || (operation.replicas === 'all' && getsOtherRevision(review))
    case 'replace-replica':
      return operation.ordinal === ordinal && getsOtherRevision(review)
    case 'restart-replica':
      return operation.ordinal === ordinal
    case 'stop-replicas':
    case 'exchange-volumes':
      return operation.replicas.some((one) => one.ordinal === ordinal)
    case 'remove':
      return operation.replicas !== 'keep'
    case 'back-up':
      return true
    case 'start-replicas':
    case 'gate':
    case 'grow-volumes':
    case 'discard-volumes':
    case 'mark-copies':
    case 'drill':
      return false
  }
}

function getsOtherRevision({ migration, plan }: Review): boolean {
  return plan.rendered.resources.find(({ id }) => id === migration.resource)?.digest !== migration.digest
}

function isScaledAway({ migration: { resource, ordinal }, plan, observation }: Review): boolean {
  const workload = plan.rendered.workloads.find((one) => one.resource === resource)
  const observed = observation.resources.find(({ id }) => id === resource)
  return workload !== undefined && ordinal >= replicaCount(workload, observed)
}

const ordinaryStartMs = 20_000
const planAgainMs = 2_000

/** An ordinary start looks like a migration, so a plan that is refused for one is made again for a while. */
export async function afterOrdinaryStarts<Planned>(
  { clock, signal }: TargetContext,
  plan: () => Promise<Planned>,
): Promise<Planned> {
  const untilMs = clock.nowMs() + ordinaryStartMs
  for (; ; await clock.sleep({ ms: planAgainMs, signal })) {
    try {
      return await plan()
    } catch (error) {
      if (!isCodedError(error, 'ROLLOUT_MIGRATING') || clock.nowMs() >= untilMs) throw error
    }
  }
}

import { CodedError } from '@windlass/errors/coded-error'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { mayUpgrade } from '@windlass/stack/upgrades'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { readsNewReleases } from '../../findings/subjects/watcher-findings.ts'
import type { Plan } from '../../plan/plan.ts'
import { watcherIn } from '../../records/release.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** The setting `upgrade` by component. */
export type Upgrades = Readonly<Record<string, NonNullable<ComponentOf<'chain'>['upgrade']>>>

export function cannotPrepare(why: string, hint: string): CodedError {
  return new CodedError('WINDLASS_UPGRADE_UNPREPARED', `The upgrade cannot be prepared: ${why}.`, { hint })
}

const attend = 'deploy without --at-halt, and leave the command running'

/** Returns the height of the upgrades. Throws `WINDLASS_UPGRADE_UNPREPARED` unless the watcher of the stack may perform them. */
export function preparableHeight(stack: Stack, upgrades: Upgrades): number {
  const [height, other] = new Set(Object.values(upgrades).map((upgrade) => upgrade.height))
  if (height === undefined)
    throw cannotPrepare('no chain has an `upgrade` that lies ahead', 'Add `upgrade` with its height and its program.')
  if (other !== undefined)
    throw cannotPrepare(`it has the heights ${height} and ${other}`, 'Prepare one height at a time.')
  if (watcherIn(stack) === undefined)
    throw cannotPrepare(
      'the stack has no watcher to perform it',
      `Add a component with \`kind: watcher\`, or ${attend}.`,
    )
  const names = Object.keys(upgrades)
  if (!mayUpgrade(stack, names))
    throw cannotPrepare(
      'the watcher lacks the rights to perform it',
      `Give the watcher \`upgrades: [${names.join(', ')}]\`, or ${attend}.`,
    )
  return height
}

/** Refuses a watcher that does not answer. */
export async function requireAnsweringWatcher(context: TargetContext, component: string): Promise<void> {
  if (!(await readsNewReleases({ ...context, callMs: 15_000 }, component)))
    throw cannotPrepare(`${component} does not answer`, `See \`windlass logs ${component}\`.`)
}

/** Refuses a plan that changes anything but the named chains. */
export function refuseOtherChanges(plan: Plan, names: readonly string[]): void {
  const other = plan.operations.find(({ kind, component }) => kind === 'apply' && !names.includes(component))
  if (other !== undefined)
    throw cannotPrepare(
      `it would also change ${other.component}, and the watcher changes only chains`,
      `Remove the cause, or ${attend}.`,
    )
}

/** Refuses an upgrade whose backup at the halt would fail. `remedy` says how to enable backups on this target. */
export function requireWorkingBackups(target: Target, rendered: Rendered, remedy: string): void {
  const fault = target.volumes?.backedUp(rendered).length ? target.machine?.whyNoBackups() : undefined
  if (fault) throw cannotPrepare(`the backup at the halt would fail: ${fault}`, `${remedy} Or pass --no-backup.`)
}

/** Refuses a height other than the one for which the chain itself plans an upgrade, if it plans any. */
export function requirePlannedHeight(height: number, plannedHeight: number | undefined): void {
  if (plannedHeight !== undefined && plannedHeight !== height)
    throw cannotPrepare(
      `the chain plans its upgrade for height ${plannedHeight}, and not for ${height}`,
      'Correct `upgrade.height`. If the nodes stop there for another reason, pass --accept-consensus-risk.',
    )
}

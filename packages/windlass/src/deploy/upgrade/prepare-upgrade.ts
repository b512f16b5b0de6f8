import { systemClock as clock } from '@windlass/facts/clock'
import { resticRemedy } from '@windlass/local/server-facts'
import { HaltWatch } from '@windlass/rollout/halt-watch'
import { refuseObstacles } from '@windlass/rollout/plan'
import {
  preparableHeight,
  refuseOtherChanges,
  requireCapableWatcher,
  requirePlannedHeight,
  requireWorkingBackups,
  type Upgrades,
} from '@windlass/rollout/preparable-upgrade'
import { partOf, withUpgrades, writePreparedUpgrade } from '@windlass/rollout/prepared-upgrade'
import type { Release } from '@windlass/rollout/release'
import { watcherIn } from '@windlass/rollout/release'
import { withLock } from '@windlass/rollout/with-lock'
import { parseStack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { delayReporter, procedureOf } from '../../operate/procedure.ts'
import type { DeployOptions } from '../deploy-options.ts'
import { deployStack } from '../deploy-stack.ts'

/** Checks the new programs, and stores the upgrades of the release `base` for the watcher. Returns what its plan warns of. */
export async function prepareUpgrade(
  options: DeployOptions,
  base: Release,
  upgrades: Upgrades,
): Promise<readonly string[]> {
  const { target, context, command, flags } = options
  const signal = context.interruption.drain
  const names = Object.keys(upgrades)
  const stack = withUpgrades(parseStack(base.description), upgrades)
  const height = preparableHeight(stack, upgrades)
  await requireCapableWatcher({ target, clock, signal }, watcherIn(stack) ?? '', target.place !== undefined)
  // The watcher accepts no risk, so the plan must pass without any.
  const planning = { file: flags.file, env: flags.env, backup: flags.backup ?? true, component: names, dryRun: true }
  const { plan } = await deployStack({ ...options, stack, intent: { kind: 'deploy' }, flags: planning })
  refuseObstacles(plan)
  refuseOtherChanges(plan, names)
  const rendered = partOf(plan.rendered, names)
  if (planning.backup) requireWorkingBackups(target, rendered, resticRemedy)
  const unfetched = (await target.place?.fetchImages(rendered, signal)) ?? []
  const procedure = procedureOf(command, target, context, delayReporter(context))
  const watch = new HaltWatch({ height, workloads: rendered.workloads })
  await watch.look(procedure, await target.observe({ isQuick: true, signal }))
  if (!flags.acceptConsensusRisk) requirePlannedHeight(height, watch.plannedHeight)
  const task = async (lost: AbortSignal) => {
    // On the local target, `supervise` also stores the programs and secrets of the plan.
    await target.supervise({ signal })
    await writePreparedUpgrade(
      { records: target.records, signal: lost },
      {
        version: 1,
        height,
        wasPlanned: watch.isPlanned,
        backsUp: planning.backup,
        by: procedure.holder,
        settings: upgrades,
        rendered,
        replaces: digestOf(partOf(base.rendered, names)),
      },
    )
  }
  await withLock({ ...procedure, task })
  return [...plan.warnings, ...unfetched]
}

import { CodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import { callReplica } from '@windlass/facts/replica-call'
import { watcherPaths } from '@windlass/interfaces/watcher-report'
import { resticRemedy } from '@windlass/local/server-facts'
import { HaltWatch } from '@windlass/rollout/halt-watch'
import { refuseObstacles } from '@windlass/rollout/plan'
import { partOf, withUpgrades, writePreparedUpgrade } from '@windlass/rollout/prepared-upgrade'
import type { Release } from '@windlass/rollout/release'
import { watcherIn } from '@windlass/rollout/release'
import { withLock } from '@windlass/rollout/with-lock'
import type { ComponentOf } from '@windlass/stack/component'
import { parseStack, type Stack } from '@windlass/stack/stack'
import { mayUpgrade } from '@windlass/stack/upgrades'
import { digestOf } from '@windlass/target/canonical-json'
import { delayReporter, procedureOf } from '../../operate/procedure.ts'
import { type DeployOptions, deployStack } from '../deploy-stack.ts'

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
  await requireCapableWatcher(options, watcherIn(stack) ?? '')
  // The watcher accepts no risk, so the plan must pass without any.
  const planning = { file: flags.file, env: flags.env, backup: flags.backup ?? true, component: names, dryRun: true }
  const { plan } = await deployStack({ ...options, stack, intent: { kind: 'deploy' }, flags: planning })
  refuseObstacles(plan)
  const other = plan.operations.find(({ kind, component }) => kind === 'apply' && !names.includes(component))
  if (other !== undefined)
    throw cannotPrepare(
      `it would also change ${other.component}, and the watcher changes only chains`,
      `Remove the cause, or ${attend}.`,
    )
  const rendered = partOf(plan.rendered, names)
  const fault = planning.backup && target.volumes?.backedUp(rendered).length ? target.whyNoBackups?.() : undefined
  if (fault) throw cannotPrepare(`the backup at the halt would fail: ${fault}`, `${resticRemedy} Or pass --no-backup.`)
  const unfetched = (await target.place?.fetchImages(rendered, signal)) ?? []
  const procedure = procedureOf(command, target, context, delayReporter(context))
  const watch = new HaltWatch({ height, workloads: rendered.workloads })
  await watch.look(procedure, await target.observe({ isQuick: true, signal }))
  if (watch.plannedHeight !== undefined && !watch.isPlanned && !flags.acceptConsensusRisk)
    throw cannotPrepare(
      `the chain plans its upgrade for height ${watch.plannedHeight}, and not for ${height}`,
      'Correct `upgrade.height`. If the nodes stop there for another reason, pass --accept-consensus-risk.',
    )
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

/** A watcher of an earlier version would ignore the upgrade. */
async function requireCapableWatcher({ target, context }: DeployOptions, component: string): Promise<void> {
  const request = { method: 'GET', path: watcherPaths.upgrades } as const
  const signal = context.interruption.drain
  const answer = await callReplica({
    target,
    clock,
    signal,
    component,
    ordinal: 0,
    port: 'api',
    request,
    callMs: 15_000,
  })
  if (answer.state === 'silent')
    throw cannotPrepare(`${component} does not answer: ${answer.reason}`, `See \`windlass logs ${component}\`.`)
  if (answer.reply.status !== 200)
    throw cannotPrepare(
      `${component} runs an earlier version of Windlass`,
      target.place ? 'Deploy with --update-images.' : `Run \`windlass restart ${component}\` first.`,
    )
}

import { type CheckResult, fails } from '@windlass/cluster/check-result'
import { type CommandContext, type CommandResult, exitCode } from '../../command.ts'
import { openStandbys } from '../../failover/clusters.ts'
import { compareChains } from '../../failover/compare-clusters.ts'
import { checkReplication } from '../../failover/replication.ts'
import { activeForm, checkCopies, checkPlace, checkVersions } from '../../failover/standby.ts'
import type { RunningFlags } from '../../load/running-release.ts'
import { runningStack } from '../../load/wanted-stack.ts'
import { resultLines } from '../../reporters/check-lines.ts'
import { stepReporter } from '../../reporters/rollout/step-reporter.ts'
import { mirrorOf } from '../preflight.ts'

/** Checks whose warnings mean that a standby is behind. Those of the others do not keep it from taking over. */
const behindIds = ['copies', 'replication', 'chain', 'versions']

/** Checks whether each standby could take over now. Changes nothing. */
export async function standby(
  options: RunningFlags & { readonly mirror?: readonly string[] },
  context: CommandContext,
): Promise<CommandResult> {
  await using clusters = await openStandbys(options, context)
  const { answering, silent, roles } = clusters
  const signal = context.interruption.drain
  using reporter = stepReporter(context)
  const active = answering.find(({ name }) => name === roles.active)
  const running = active && (await runningStack(active.target.records, signal))
  const found = new Map<string, readonly CheckResult[]>()
  for (const [name, reason] of silent) found.set(name, [{ id: 'api', title: 'API server', ...fails(reason) }])
  for (const cluster of answering.filter((other) => other !== active)) {
    const form = await activeForm(cluster, signal)
    found.set(cluster.name, [
      ...(await checkCopies(form, { say: reporter.step, signal })),
      ...(await checkReplication(form, signal)),
      ...(await compareChains([cluster, ...(active ? [active] : [])], signal)),
      ...(running ? [checkVersions(form, running)] : []),
      ...(await checkPlace(form, (options.mirror ?? []).map(mirrorOf), context)),
    ])
  }
  const isReady = ({ id, state }: CheckResult) => state === 'pass' || (state === 'warn' && !behindIds.includes(id))
  const unready = [...found].flatMap(([name, checks]) => (checks.every(isReady) ? [] : [name]))
  return {
    exitCode: unready.length === 0 ? exitCode.done : exitCode.failed,
    data: { active: roles.active, unready, clusters: Object.fromEntries(found) },
    lines: [
      ...[...found].flatMap(([name, checks]) => [name, ...resultLines(checks), '']),
      `${roles.active} is active; ${unready.length === 0 ? 'every standby is ready' : `not ready: ${unready.join(', ')}`}`,
    ],
  }
}

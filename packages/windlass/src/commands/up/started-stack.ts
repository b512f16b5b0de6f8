import type { Omissions } from '@windlass/stack/load-stack'
import { openPorts } from '@windlass/stack/open-ports'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext, CommandResult } from '../../command.ts'
import type { UpgradingResult } from '../../deploy/upgrade/deploy-upgrade.ts'
import { readRunning } from '../../load/running-release.ts'
import { runningStack } from '../../load/wanted-stack.ts'
import { nextStepLines, nextSteps, peerPortLines } from '../../operate/next-steps.ts'
import { serviceAddresses, serviceAddressLines } from '../../operate/service-addresses.ts'
import { outputLines, runningOutputs } from '../../operate/shown-outputs.ts'
import { startedMonitors } from '../../operate/started-monitors.ts'
import { monitorLines } from '../../reporters/monitor-lines.ts'
import { servingLine } from '../../reporters/outcome-lines.ts'
import type { OpenedTarget } from '../../target/opened-target.ts'

interface Start {
  readonly stack: Stack
  readonly omissions: Omissions | undefined
  /** The systemd unit that starts the stack at a boot. */
  readonly unit: string | undefined
  readonly result: UpgradingResult
}

/** Adds to the result of `up` what a user needs to work with the stack: its addresses, outputs, monitors and open ports. */
export async function withStartedStack(
  outcome: CommandResult,
  { stack, omissions, unit, result }: Start,
  target: OpenedTarget,
  { interruption }: CommandContext,
): Promise<CommandResult> {
  const signal = interruption.drain
  const { resources } = await target.observe({ signal })
  const next = await nextSteps(stack, resources, signal)
  const monitors = await startedMonitors(stack, target, signal)
  const services = serviceAddresses(stack, resources)
  const { outputs } = await runningOutputs(await readRunning(target, signal), signal)
  const open = openPorts((await runningStack(target.records, signal)) ?? stack)
  const lines = [
    ...outcome.lines,
    ...(result.state === 'deployed' && services.length === 0 ? [servingLine(result.verdict)] : []),
    ...serviceAddressLines(services),
    ...outputLines(outputs),
    ...nextStepLines(next),
    ...peerPortLines(stack),
    ...monitorLines(monitors ?? []),
    ...(open.length === 0 ? [] : ['open to the network:', ...open.map((line) => `  ${line}`)]),
    ...omissionLines(stack, omissions),
    ...(unit ? [`${unit} continues it after a reboot`] : []),
  ]
  const data = { next, monitors, services, outputs, openPorts: open, unit, omitted: omissions?.components }
  return { ...outcome, data: { ...outcome.data, ...data }, lines }
}

/** Describes what an environment lacks if it runs only a part of the system. */
function omissionLines({ environment }: Stack, omissions: Omissions | undefined): readonly string[] {
  if (omissions === undefined || omissions.components.length === 0) return []
  return [`The environment ${environment} leaves out ${omissions.components.join(', ')}.`, ...omissions.notes]
}

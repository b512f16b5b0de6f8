import { type StackChange, unscheduledRule, upgradeKeyFor } from '@windlass/stack/change'
import type { Stack } from '@windlass/stack/stack'
import { statusOf } from '../../findings/status.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** Every node must have the new rule before the chain reaches its height. */
const leadMinutes = 30

interface RunningChain extends TargetContext {
  readonly stack: Stack
  /** Returns the command line that applies a `key=value` setting to a component. */
  readonly setCommand: (component: string, setting: string) => string
}

/** Refuses to set a consensus rule at once, and advises the command that schedules it. Throws `STACK_CONSENSUS_UNSCHEDULED`. */
export async function refuseUnscheduledRule(
  change: StackChange,
  { stack, target, clock, signal, setCommand }: RunningChain,
): Promise<void> {
  const chain = stack.components[change.component]
  if (change.kind !== 'config' || chain?.kind !== 'chain' || chain.client !== 'windlass') return
  const { component, key, value } = change
  const rule = upgradeKeyFor(key)
  if (rule === undefined) return

  const { replicas } = await statusOf({ target, clock, signal })
  const heads = replicas.filter((row) => row.component === component).flatMap(({ height }) => height ?? [])
  const { blockTimeSeconds, upgrades } = chain.consensus
  const fastestSeconds = Math.min(blockTimeSeconds, ...upgrades.flatMap((one) => one.blockTimeSeconds ?? []))
  const height =
    Math.max(...heads, ...upgrades.map((one) => one.height)) + Math.ceil((leadMinutes * 60) / fastestSeconds)
  const upgrade = `{height: ${heads.length > 0 ? height : 'FUTURE_HEIGHT'}, ${rule}: ${JSON.stringify(value)}}`
  const command = setCommand(component, `consensus.upgrades=${upgrade}`)
  throw unscheduledRule(change, `Schedule it at least ${leadMinutes} minutes ahead: ${command}`)
}

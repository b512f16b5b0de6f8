import { heightAfter, secondsUntil } from '@windlass/facts/block-pace'
import { newestDetails, newestStatus } from '@windlass/facts/chain-facts'
import { spanText } from '@windlass/interfaces/duration-text'
import { type StackChange, unscheduledRule, upgradeKeyFor } from '@windlass/stack/change'
import type { Stack } from '@windlass/stack/stack'
import { statusOf } from '../../findings/status.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { rolloutBlocks, slowChainHint } from './upgrade-guard.ts'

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

  const { health } = await statusOf({ target, clock, signal })
  const { facts, spec } = health.chains.find((one) => one.component === component) ?? {}
  const head = facts && newestStatus(facts)?.height
  const schedule = { head: head ?? 0, rules: chain.consensus, pace: facts && newestDetails(facts)?.pace }
  const height = Math.max(
    heightAfter(schedule, leadMinutes * 60),
    // The rollout must fit even if the command is run some blocks later.
    schedule.head + (spec ? 2 * rolloutBlocks(chain, spec) : 0),
    ...chain.consensus.upgrades.map((one) => one.height + 1),
  )
  const upgrade = `{height: ${head === undefined ? 'FUTURE_HEIGHT' : height}, ${rule}: ${JSON.stringify(value)}}`
  const command = setCommand(component, `consensus.upgrades=${upgrade}`)
  const lead =
    head === undefined ? `at least ${leadMinutes} minutes` : `about ${spanText(1_000 * secondsUntil(schedule, height))}`
  throw unscheduledRule(change, `${slowChainHint(facts)}Schedule it ${lead} ahead: ${command}`)
}

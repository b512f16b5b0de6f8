import { CodedError } from '@windlass/errors/coded-error'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { ownForkChanges } from '@windlass/stack/fork-changes'
import {
  describedGenesis,
  fixedChange,
  type GenesisDocuments,
  genesisFiles,
  isGenesisFile,
  type RolloutEnd,
  unscheduledChanges,
} from '@windlass/stack/genesis-difference'
import { valueAt } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { configMapEntriesOf } from '@windlass/target/pod-traits'
import type { Rendered, Workload } from '@windlass/target/resource'
import { chainGateOf, haltUpgradeOf } from '../../plan/chain-gate.ts'
import { lastDeployed, unfinishedReleases } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { newChainHint } from './consensus-rule.ts'
import {
  contradictionInWords,
  describeReturn,
  firstContradicted,
  heightAfterHalt,
  stoppedNodeWarnings,
} from './passed-forks.ts'
import type { ReleaseFacts, StackRule } from './release-facts.ts'
import { rolloutEndOf } from './rule-changes.ts'

const never: RolloutEnd = { height: Number.POSITIVE_INFINITY, timeSeconds: Number.POSITIVE_INFINITY }

type Facts = Parameters<StackRule['riskOf']>[0]

/**
 * Refuses to change the genesis or the network of a running chain node by node, whatever its client. Forks that lie far enough
 * ahead pass, and so does an upgrade at a halt height, which replaces all nodes together.
 */
export const genesisRule: StackRule = {
  consent: 'consensus-risk',
  warnsIfAccepted: true,
  async riskOf(facts) {
    const warnings: string[] = []
    for (const workload of facts.rendered.workloads.filter((one) => chainGateOf(one))) {
      const risk = await riskOfRunningChain(workload, facts)
      if (risk !== undefined) return risk
      warnings.push(...(await warningsOfStoppedChain(workload, facts)))
    }
    return { unverified: [], warnings }
  },
}

async function riskOfRunningChain(workload: Workload, facts: Facts): Promise<CodedError | undefined> {
  const { stack, changeContext, rendered, chains } = facts
  const { component, resource } = workload
  const current = keptRelease(workload, facts) ?? facts.current
  if (current === undefined || haltUpgradeOf(workload, current.rendered) !== undefined) return undefined
  const previous = current.description
  const [before, after] = [genesisOf(workload, previous, current.rendered), genesisOf(workload, stack, rendered)]
  const changesBefore = (end: RolloutEnd) => unscheduledChanges(before, after, end)
  if (changesBefore(never).length === 0) return undefined
  const end = await rolloutEndOf(workload, chains, changeContext.clock.nowMs())
  const chain = (await chains()).find((one) => one.resource === resource)
  if (end === undefined || chain === undefined) return undefined
  // Only Windlass's own node has the setting `genesis`, and it does not start on stored blocks that contradict it.
  const ownChanges = ownForkChanges(component, previous, stack)
  // With a period of 0, a chain also rests while it has no transactions.
  const isPeriodic = valueAt(after['genesis'], ['config', 'clique', 'period']) !== 0
  const freeHeight = ownChanges && isPeriodic ? heightAfterHalt(chain) : undefined
  const [key] = changesBefore({ ...end, height: freeHeight ?? end.height })
  if (key === undefined) return undefined
  const fixed = fixedChange(before['genesis'], after['genesis'])
  if (fixed !== undefined) return fixedSettingError(stack, component, fixed, end.head)

  const later = `Schedule a fork well after height ${end.height} or Unix time ${end.timeSeconds}`
  const from = ownChanges && (await firstContradicted(changeContext, chain, ownChanges))
  const returning = from === undefined ? undefined : await describeReturn(facts, chain, from)
  const schedule = scheduleHint(facts, { later, freeHeight })
  const { effect, hint } = ownChanges
    ? contradictionInWords(chain, { from, head: end.head, schedule, returning })
    : {
        effect: undefined,
        hint: `${later}, or pass --accept-consensus-risk. To change all nodes together, run \`windlass down\` first.`,
      }
  const change = `The ${key} of ${component} would change, but the chain is already at ${end.head}`
  const message = effect ? `${change}. ${effect}` : `${change}: nodes with the old and the new rules would fork.`
  return new CodedError('WINDLASS_CONSENSUS_CHANGE', message, {
    hint: `Nothing was changed. ${hint}`,
    details: { component, key, head: end.head, blocks: from === undefined ? undefined : end.head - from + 1 },
  })
}

/** Finds a failed release that all of Windlass's own nodes still run. Their blocks follow its genesis. */
function keptRelease({ component, resource }: Workload, { releases, observation, stack }: Facts): Release | undefined {
  return unfinishedReleases(releases).find(({ description, rendered }) => {
    if (ownForkChanges(component, description, stack) === undefined) return false
    const { replicas = [] } = observation.resources.find(({ id }) => id === resource) ?? {}
    const kept = rendered.resources.find(({ id }) => id === resource)?.digest
    return replicas.length > 0 && replicas.every(({ digest }) => digest === kept)
  })
}

function scheduleHint(
  { plan }: Facts,
  { later, freeHeight }: { readonly later: string; readonly freeHeight: number | undefined },
): string {
  const back =
    plan.intent.kind === 'rollback'
      ? 'To return only to the other settings of that release, deploy them with the present genesis. '
      : ''
  if (freeHeight === undefined) return `${back}${later}.`
  return `${back}The chain has halted, so schedule the change at height ${freeHeight}, the highest member's head plus one, and deploy with --accept-stalled-network. A member that is away may have a higher head.`
}

async function warningsOfStoppedChain({ component, resource }: Workload, facts: Facts): Promise<readonly string[]> {
  const changes = ownForkChanges(
    component,
    lastDeployed(facts.releases.filter(({ intent }) => intent.kind !== 'remove'))?.description,
    facts.stack,
  )
  if (!changes?.length) return []
  const chain = (await facts.chains()).find((one) => one.resource === resource)
  return chain && answeringNodes(chain.facts).length > 0 ? [] : stoppedNodeWarnings(facts, component, changes)
}

function fixedSettingError(stack: Stack, component: string, setting: string, head: number): CodedError {
  const key = `genesis (${setting})`
  const gasHint = setting === 'gasLimit' ? ' On a Clique chain, set `config.targetGasLimit` instead.' : ''
  const message = `The ${key} of ${component} cannot change on an existing chain, and this one is already at ${head}.`
  return new CodedError('WINDLASS_CONSENSUS_CHANGE', message, {
    hint: `Nothing was changed.${gasHint} ${newChainHint(setting, stack)}`,
    details: { component, key, head },
  })
}

/** The files of this machine are known only by their hashes. A scheduled fork looks like any other change, so none is refused. */
export function changedGenesisFiles({
  rendered,
  observation,
}: Pick<ReleaseFacts, 'rendered' | 'observation'>): readonly string[] {
  const chains = rendered.workloads.filter((workload) => chainGateOf(workload))
  return chains.flatMap(({ component, resource }) =>
    (observation.fileChanges?.[resource] ?? [])
      .filter(({ path, from, to }) => isGenesisFile(path) && from !== undefined && to !== undefined)
      .map(
        ({ path }) =>
          `${component} gets a changed ${path}. Its nodes fork unless the change applies only to later blocks.`,
      ),
  )
}

/** Collects the genesis from the settings of a chain, and from the ConfigMaps that its workload names. */
function genesisOf(
  { component, resource }: Workload,
  stack: Stack | undefined,
  { resources }: Rendered,
): GenesisDocuments {
  const chain = stack?.components[component]
  const described = chain?.kind === 'chain' ? describedGenesis(chain) : {}
  return { ...genesisFiles(configMapEntriesOf(resource, resources)), ...described }
}

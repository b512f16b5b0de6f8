import { CodedError } from '@windlass/errors/coded-error'
import { isOutvoted } from '@windlass/facts/chain-facts'
import {
  describedGenesis,
  fixedChange,
  type GenesisDocuments,
  genesisFiles,
  isGenesisFile,
  type RolloutEnd,
  unscheduledChanges,
} from '@windlass/stack/genesis-difference'
import { parseStack, type Stack } from '@windlass/stack/stack'
import { configMapEntriesOf } from '@windlass/target/pod-traits'
import type { Rendered, Workload } from '@windlass/target/resource'
import { chainGateOf, haltUpgradeOf } from '../../plan/chain-gate.ts'
import { newChainHint } from './consensus-rule.ts'
import type { ReleaseFacts, StackRule } from './release-facts.ts'
import { rolloutEndOf } from './rule-changes.ts'

const never: RolloutEnd = { height: Number.POSITIVE_INFINITY, timeSeconds: Number.POSITIVE_INFINITY }

const returnHint =
  'Its peers follow other rules. If this is their genesis, pass --accept-consensus-risk: the nodes then set their blocks since the fork aside, and sync again.'

/**
 * Refuses to change the genesis or the network of a running chain node by node, whatever its client. Forks that lie far enough
 * ahead pass, and so does an upgrade at a halt height, which replaces all nodes together.
 */
export const genesisRule: StackRule = {
  consent: 'consensus-risk',
  async riskOf({ stack, changeContext, current, rendered, chains }) {
    if (current === undefined) return undefined
    for (const workload of rendered.workloads) {
      if (chainGateOf(workload) === undefined || haltUpgradeOf(workload, current.rendered) !== undefined) continue
      const previous = current.description === null ? undefined : parseStack(current.description)
      const [before, after] = [genesisOf(workload, previous, current.rendered), genesisOf(workload, stack, rendered)]
      const changesBefore = (end: RolloutEnd) => unscheduledChanges(before, after, end)
      if (changesBefore(never).length === 0) continue
      const end = await rolloutEndOf(workload, chains, changeContext.clock.nowMs())
      if (end === undefined) continue
      const [key] = changesBefore(end)
      if (key === undefined) continue
      const { component } = workload
      // Only Windlass's own node has the setting `genesis`, and it does not start on stored blocks that contradict it.
      const fixed = fixedChange(before['genesis'], after['genesis'])
      if (fixed !== undefined) return fixedSettingError(stack, component, fixed, end.head)
      const mayStopFirst = !key.startsWith('genesis (') || key === 'genesis (config.transitions)'
      const together = mayStopFirst ? ' To change all nodes together, run `windlass down` first.' : ''
      const remedy = `Schedule a fork well after height ${end.height} or Unix time ${end.timeSeconds}, or pass --accept-consensus-risk.${together}`
      const hasLeftNetwork = (await chains()).some((chain) => chain.component === component && isOutvoted(chain.facts))
      const message = `The ${key} of ${component} would change, but the chain is already at ${end.head}: nodes with the old and the new rules would fork.`
      return new CodedError('WINDLASS_CONSENSUS_CHANGE', message, {
        hint: `Nothing was changed. ${hasLeftNetwork ? returnHint : remedy}`,
        details: { component, key, head: end.head },
      })
    }
    return undefined
  },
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

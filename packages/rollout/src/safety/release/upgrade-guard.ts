import { CodedError } from '@windlass/errors/coded-error'
import { whyTooDifficult } from '@windlass/facts/block-pace'
import { answeringNodes, type ChainFacts } from '@windlass/facts/chain-facts'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Rendered, Workload } from '@windlass/target/resource'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ReleaseRule } from './release-facts.ts'

/**
 * Refuses a release that adds or removes a change of rules so close to the head that the chain may reach it before the
 * rollout has reached every node: the remaining nodes would fork.
 */
export const upgradeGuard: ReleaseRule = {
  consent: 'consensus-risk',
  async riskOf(facts) {
    const changed = facts.rendered.workloads.flatMap((workload) => {
      const heights = changedHeights(workload, facts.current?.rendered)
      return heights.length > 0 ? [{ workload, heights }] : []
    })
    if (changed.length === 0) return undefined
    const chains = await facts.chains()
    for (const { workload, heights } of changed) {
      const spec = chainGateOf(workload)
      const chain = chains.find((candidate) => candidate.resource === workload.resource)
      const heads = chain ? answeringNodes(chain.facts).map((node) => node.status.height) : []
      if (!spec || heads.length === 0) continue
      const height = Math.max(...heads)
      const earliest = height + rolloutBlocks(workload, spec)
      const tooSoon = heights.filter((candidate) => candidate < earliest)
      if (tooSoon.length === 0) continue
      const { component } = workload
      const message = `The rules of ${component} would change at height ${tooSoon.join(', ')}, but the chain is already at ${height}: a node that gets the change too late forks.`
      return new CodedError('ROLLOUT_UPGRADE_TOO_SOON', message, {
        hint: `${slowChainHint(chain?.facts)}Schedule the change at height ${earliest} or later, so that the rollout reaches every node in time.`,
        details: { component, height, earliest, heights: tooSoon },
      })
    }
    return undefined
  },
}

/** Returns the start of a hint for a chain that is too slow to reach a later height in useful time; otherwise an empty text. */
export function slowChainHint(facts: ChainFacts | undefined): string {
  const why = facts && whyTooDifficult(facts)
  if (why === undefined) return ''
  return `At present, ${why}. To withdraw that rule now and discard the blocks mined under it, deploy without it, with --accept-stalled-network --accept-consensus-risk. Otherwise: `
}

/** Upgrade heights that only one of the two releases has. */
function changedHeights(workload: Workload, current: Rendered | undefined): readonly number[] {
  const before = current?.workloads.find((candidate) => candidate.resource === workload.resource)
  if (!before) return []
  const old = chainGateOf(before)?.upgradeHeights ?? []
  const next = chainGateOf(workload)?.upgradeHeights ?? []
  return [...next.filter((height) => !old.includes(height)), ...old.filter((height) => !next.includes(height))]
}

const marginBlocks = 5
/** Seconds to stop, start and sync one node, in addition to the blocks that its gate watches. */
const replaceSeconds = 15

/** Number of blocks that the chain produces while a rollout reaches all nodes. */
export function rolloutBlocks(workload: Pick<Workload, 'replicas'>, spec: ChainGateSpec): number {
  const secondsPerReplica = replaceSeconds + 2 * spec.observeBlocks * spec.blockTimeSeconds
  return Math.ceil((workload.replicas * secondsPerReplica) / spec.blockTimeSeconds) + marginBlocks
}

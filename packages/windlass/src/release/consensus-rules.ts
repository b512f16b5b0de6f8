import { CodedError } from '@windlass/errors/coded-error'
import { latestRelease, unfinishedReleases } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import type { KeepRules, Precondition } from '@windlass/rollout/release-context'
import { type ConsensusDifference, consensusDifference, withReachedRules } from '@windlass/stack/consensus-difference'
import { parseStack, type Stack } from '@windlass/stack/stack'

/**
 * Refuses a release that would judge existing blocks of a chain by other rules: rolled out node by node, it would split
 * the chain. Rules change through `consensus.upgrades`, at a height that no node has reached.
 *
 * The last release counts even if it is stopped, because its blocks still exist. While a chain does not answer, it is
 * unknown which rules its blocks followed, so releases that were started and interrupted count too.
 */
export function consensusPrecondition(next: Stack): Precondition {
  return async ({ releases, chains, current }) => {
    const previous = current ?? latestRelease(releases)
    // The rules of a release that was recovered after the loss of the history are unknown.
    if (previous === undefined || previous.description === null) return
    const differencesFrom = ({ description }: Release) => consensusDifference(parseStack(description), next)
    const differences = differencesFrom(previous)
    const begun = unfinishedReleases(releases).filter(
      ({ intent, description }) => intent.kind !== 'remove' && description !== null,
    )
    const sinceBegun = begun.flatMap(differencesFrom)
    if (differences.length + sinceBegun.length === 0) return
    const findings = await chains()
    const heightsOf = (component: string) =>
      (findings.find((finding) => finding.component === component)?.facts.nodes ?? []).flatMap((node) =>
        node.state === 'answers' ? [node.status.height] : [],
      )
    // The blocks outlast a removal. If no release has ever completed, there may be no chain yet.
    const hasRun = releases.some(({ status }) => status === 'deployed' || status === 'applied')
    const unknown = [...differences, ...sinceBegun].find(({ component }) => heightsOf(component).length === 0)
    if (hasRun && unknown) throw headUnknown(unknown)
    for (const difference of differences) {
      const head = Math.max(...heightsOf(difference.component))
      if (difference.fromHeight <= head) throw consensusChange(difference, head)
    }
  }
}

function consensusChange({ component, key, fromHeight }: ConsensusDifference, head: number): CodedError {
  return new CodedError(
    'WINDLASS_CONSENSUS_CHANGE',
    `${component}.consensus.${key} would change at height ${fromHeight}, but the chain is already at ${head}: nodes with the old and the new rule would fork.`,
    {
      hint: `Schedule it: add {height: …, ${key}: …} with a height above ${head} to ${component}.consensus.upgrades.`,
      details: { component, key, fromHeight, head },
    },
  )
}

function headUnknown({ component, key, fromHeight }: ConsensusDifference): CodedError {
  return new CodedError(
    'WINDLASS_HEAD_UNKNOWN',
    `${component}.consensus.${key} would change at height ${fromHeight}, but no node answers, so it is unknown whether the chain has passed it.`,
    {
      hint: 'Start the chain with its previous rules, then deploy the change; or accept the risk with --accept-consensus-risk.',
      details: { component, key, fromHeight },
    },
  )
}

/** Excludes a chain from a rollback if the earlier rules would judge its existing blocks differently. */
export const keepRules: KeepRules = ({ earlier, later, reach }) =>
  withReachedRules(parseStack(earlier), parseStack(later), reach)

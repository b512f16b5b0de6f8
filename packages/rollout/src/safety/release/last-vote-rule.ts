import { CodedError } from '@windlass/errors/coded-error'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { lastVoteHint, unguardedSigners, type VotingNodes, votingNodes } from '@windlass/stack/unguarded-signers'
import { latestRelease } from '../../records/history.ts'
import type { StackRule } from './release-facts.ts'

/** A new signer of CometBFT states its `lastVote`, or `false`. One that was deployed before may stay as it is. */
export const lastVoteRule: StackRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ stack, releases }) {
    const latest = latestRelease(releases)
    // A release that was recovered from the running state does not say which signers it has.
    if (latest && latest.description === undefined) return undefined
    const deployed = latest?.description ?? { components: {} }
    const known = votingNodes(deployed).map((nodes) => idOf(deployed, nodes))
    const signer = unguardedSigners(stack).find((nodes) => !known.includes(idOf(stack, nodes)))
    if (signer === undefined) return undefined
    return new CodedError(
      'ROLLOUT_LAST_VOTE_UNSTATED',
      `Nothing was changed: ${signer.entry ?? signer.component} may sign, and without \`lastVote\` it could start with an older vote and sign twice.`,
      { hint: lastVoteHint(signer) },
    )
  },
}

function idOf(stack: Pick<Stack, 'components'>, { component, entry = '' }: VotingNodes): string {
  return `${originalNameOf(stack, component)}/${entry}`
}

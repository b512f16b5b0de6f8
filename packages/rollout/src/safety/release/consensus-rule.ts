import { CodedError } from '@windlass/errors/coded-error'
import { blocksInWords, copyNames } from '@windlass/interfaces/block-removal'
import { upgradeKeyFor } from '@windlass/stack/change'
import { type ConsensusDifference, consensusDifference } from '@windlass/stack/consensus-difference'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import type { StackRule } from './release-facts.ts'
import { retroactiveChange } from './rule-changes.ts'
import { slowChainHint } from './upgrade-guard.ts'

/**
 * Refuses a release that would judge existing blocks of a chain by other rules: rolled out node by node, it would split
 * the chain. Rules change through `consensus.upgrades`, at a height that no node has reached.
 */
export const consensusRule: StackRule = {
  consent: 'consensus-risk',
  warnsIfAccepted: true,
  async riskOf(facts) {
    const found = await retroactiveChange(facts, ({ description }) =>
      consensusDifference(knownStack(description), facts.stack),
    )
    if (found === undefined) return undefined
    const { change, head } = found
    if (head === undefined) return headUnknown(change, facts.stack)
    const chain = (await facts.chains()).find(({ component }) => component === change.component)
    return consensusChange(change, { head, wayOut: slowChainHint(chain?.facts) }, facts.stack)
  },
}

function consensusChange(
  { component, key, fromHeight }: ConsensusDifference,
  { head, wayOut }: { readonly head: number; readonly wayOut: string },
  stack: Stack,
): CodedError {
  const upgradeKey = upgradeKeyFor(key)
  const loss =
    upgradeKey &&
    ` It would remove ${blocksInWords(Math.max(1, fromHeight), head)}, of which each node keeps a copy as ${copyNames.rewind}.`
  return new CodedError(
    'WINDLASS_CONSENSUS_CHANGE',
    `${component}.consensus.${key} would change at height ${fromHeight}, but the chain is already at ${head}: nodes with the old and the new rule would fork.${loss ?? ''}`,
    {
      hint:
        upgradeKey === undefined
          ? newChainHint(key, stack)
          : `${wayOut}Schedule it: add {height: …, ${upgradeKey}: …} with a height above ${head} to ${component}.consensus.upgrades.`,
      details: { component, key, fromHeight, head },
    },
  )
}

/** Says how to go on after an edit of a setting that no existing chain can change. */
export function newChainHint(key: string, { target, environment }: Stack): string {
  const [start, place] = target === 'local' ? ['up', ''] : ['deploy', ` --env ${environment}`]
  return `${key} is fixed at genesis, so it needs a new chain. Undo the edit, or start over: \`windlass down --volumes${place}\` deletes ALL DATA of the stack, and \`windlass ${start}${place}\` creates the new chain.`
}

function headUnknown({ component, key, fromHeight }: ConsensusDifference, stack: Stack): CodedError {
  return new CodedError(
    'WINDLASS_HEAD_UNKNOWN',
    `${component}.consensus.${key} would change at height ${fromHeight}, but no node answers, so it is unknown whether the chain has passed it.`,
    {
      hint:
        upgradeKeyFor(key) === undefined
          ? newChainHint(key, stack)
          : 'Start the chain with its previous rules, then deploy the change; or accept the risk with --accept-consensus-risk.',
      details: { component, key, fromHeight },
    },
  )
}

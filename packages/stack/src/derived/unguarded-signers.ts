import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { Component } from '../component.ts'
import { chainPresets } from '../components/chain-presets.ts'
import { presetOf } from '../components/custom-chain.ts'
import type { StackFinding } from '../finding.ts'
import type { Stack } from '../stack.ts'

/** Nodes of CometBFT that may vote with a key of their own. */
export interface VotingNodes {
  readonly component: string
  /** Their key under `chains`, if they are part of a compose project, of manifests or of a chart. */
  readonly entry?: string
}

interface NodeSettings {
  readonly facts?: unknown
  readonly remoteSigner?: boolean | undefined
  readonly lastVote?: string | false | undefined
}

/** Lists the nodes of CometBFT that may vote, each with its `lastVote`. A remote signer keeps the last vote itself. */
export function votingNodes({
  components,
}: Pick<Stack, 'components'>): readonly (VotingNodes & Pick<NodeSettings, 'lastVote'>)[] {
  const keepsVotes = ({ facts, remoteSigner }: NodeSettings) =>
    presetOf(facts) === chainPresets.cometbft && !remoteSigner
  return Object.entries(components).flatMap(([name, component]) => {
    if (component.kind === 'chain')
      return keepsVotes(component) && maySign(signingOf(component))
        ? [{ component: name, lastVote: component.lastVote }]
        : []
    return entriesOf(component)
      .filter(([, nodes]) => keepsVotes(nodes))
      .filter(([entry, { services = [entry] }]) => services.some((part) => maySign(signingOf(component, part))))
      .map(([entry, { lastVote }]) => ({ component: name, entry, lastVote }))
  })
}

function entriesOf(component: Component): [string, NodeSettings & { readonly services?: string[] | undefined }][] {
  return Object.entries(('chains' in component && component.chains) || {})
}

/** Lists the signers for which the stack says neither where the last vote is, nor that it needs no guard. */
export function unguardedSigners(stack: Stack): readonly VotingNodes[] {
  return votingNodes(stack).filter(({ lastVote }) => lastVote === undefined)
}

export function lastVoteHint({ entry }: VotingNodes): string {
  const file =
    entry === undefined
      ? '`lastVote: data/priv_validator_state.json`, or wherever that file is in its data'
      : '`lastVote` to the path of priv_validator_state.json in its container'
  return `Set ${file}. \`lastVote: false\` goes without that guard, and nodes without a key take \`signs: false\`.`
}

/** This is no error, because a signer that already runs may stay as it is: adding the guard restarts it in a cluster. */
export function unguardedSignerWarning(signer: VotingNodes): StackFinding {
  const { component, entry } = signer
  return {
    path: ['components', component, ...(entry === undefined ? [] : ['chains', entry])],
    at: 'key',
    severity: 'warning',
    message: 'has no `lastVote`, so a node can start with an older vote and sign twice; a first deploy refuses it',
    hint: lastVoteHint(signer),
  }
}

import type { NodeFiles } from '@windlass/data/data-task'
import type { AdoptedChain, StatefulSetChain } from '../components/adopted-chain.ts'
import { nameFrom } from '../components/name.ts'
import { beaconOwnFiles, cometbftOptionalDirectories, presetOwnFiles } from '../components/settings/own-files.ts'
import type { Stack } from '../stack.ts'

/** The files of the nodes of a chain. `isListed` is false if nothing says where their keys are. */
export type DescribedFiles = NodeFiles & {
  readonly isListed: boolean
  /** The names of directories that a snapshot may lack. */
  readonly optionalDirectories?: readonly string[] | undefined
}

/** The files that belong to each node of a chain, or of an entry under `chains`; `undefined` for any other name. */
export function nodeFilesOf({ components }: Stack, name: string): DescribedFiles | undefined {
  const chain = components[name]
  if (chain?.kind === 'chain') {
    const { facts, ownFiles, lastVote, client } = chain
    if (facts !== undefined) return filesOf({ facts, ownFiles }, lastVote ? `/${lastVote}` : undefined)
    return client === 'windlass' ? { own: ['*.key'], votes: [], isListed: true } : ethereumFiles()
  }
  for (const component of Object.values(components)) {
    if (component.kind === 'compose') {
      const [, nodes] = Object.entries(component.chains).find(([key]) => nameFrom(key) === name) ?? []
      if (nodes) return filesOf(nodes, voteFileOf(nodes))
    }
    if (component.kind !== 'manifests' && component.kind !== 'chart') continue
    for (const [key, nodes] of Object.entries(component.chains ?? {})) {
      if (key === name) return filesOf(nodes, voteFileOf(nodes))
      if (nodes.beacon?.statefulSet === name) return ethereumFiles(nodes.ownFiles)
    }
  }
  return undefined
}

function voteFileOf({ lastVote }: Pick<StatefulSetChain, 'lastVote'>): string | undefined {
  return lastVote ? lastVote.split('/').at(-1) : undefined
}

function ethereumFiles(listed: readonly string[] = []): DescribedFiles {
  return filesOf({ facts: 'evm', ownFiles: [...beaconOwnFiles, ...listed] }, undefined)
}

function filesOf({ facts, ownFiles }: Pick<AdoptedChain, 'facts' | 'ownFiles'>, lastVote: string | undefined) {
  const preset = typeof facts === 'string' ? facts : facts.preset
  const vote = lastVote ?? (preset === 'cometbft' ? 'priv_validator_state.json' : undefined)
  return {
    own: [...(preset ? presetOwnFiles[preset] : []), ...(ownFiles ?? [])],
    votes: vote === undefined ? [] : [vote],
    isListed: preset !== undefined || ownFiles !== undefined,
    optionalDirectories: preset === 'cometbft' ? cometbftOptionalDirectories : undefined,
  }
}

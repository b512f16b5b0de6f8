import { cliqueSettingsOf, type GenesisConfig, genesisConfigOf } from '@windlass/chain/schemas/genesis'
import { describeGap, missingForkLines, unusedKeys } from '@windlass/chain/schemas/genesis-notes'
import { isRecord } from '@windlass/interfaces/json-text'
import type { StackFinding } from '../finding.ts'
import { type Path, valueAt } from '../path.ts'
import { eachComponent, type Findings } from './system.ts'

const cliqueSettings = [['targetGasLimit'], ['signerVotes'], ['allowSignerVotes']]
const proofOfWorkSettings = [
  ['mining', 'coinbase'],
  ['mining', 'maxHashesPerSecond'],
]

/** What to write instead of the keys of Besu that have a counterpart. */
const counterparts: Readonly<Record<string, string>> = { blockperiodseconds: 'period', epochlength: 'epoch' }

/** Notes the forks that the genesis of Windlass's own node skips, and each setting that has no effect on its kind of chain. */
export const checkGenesis = eachComponent(({ draft, system, name }): Findings => {
  if (draft.kind !== 'chain' || draft.client !== 'windlass') return []
  const isWritten = (path: Path) => valueAt(system.components[name], path) !== undefined
  const unusedSettings = (paths: readonly Path[], message: string) =>
    paths
      .map((path) => ['config', ...path])
      .filter(isWritten)
      .map((path) => note(path, message, 'Remove it.'))
  const withoutClique = unusedSettings(cliqueSettings, 'has no effect, because `genesis` has no `clique` section')
  if (!isWritten(['genesis'])) return withoutClique
  // The draft lacks the invalid parts of a genesis, which may be its whole `clique` section.
  const genesis = valueAt(system.components[name], ['genesis'])
  if (!isRecord(genesis)) return []
  const config = genesisConfigOf(genesis)
  if (config === undefined) return []
  const lines = missingForkLines(config)
  const gapHint = `For a new chain, add ${lines.join(', ')}. An existing chain must keep its forks as they are.`
  const consensusHint = 'Remove it. On a Clique chain, `config.targetGasLimit` changes the gas limit.'
  return [
    lines.length > 0 ? note(['genesis', 'config'], describeGap(lines), gapHint) : [],
    unusedKeys(genesis).map((path) => {
      const counterpart = counterparts[path.at(-1)?.toLowerCase() ?? '']
      const hint = counterpart ? `A new chain takes \`${counterpart}\` instead.` : 'Remove it.'
      return note(['genesis', ...path], 'has no effect, because the node does not read it', hint)
    }),
    isWritten(['consensus']) ? note(['consensus'], 'has no effect on a chain with `genesis`', consensusHint) : [],
    cliqueSettingsOf(config) ? unusedSettings(proofOfWorkSettings, 'has no effect on a Clique chain') : withoutClique,
    votesForReplacedSigners(config, draft.config?.signerVotes),
  ]
})

/** Notes each vote to add an address that the last transition leaves out, because its key may be lost. */
function votesForReplacedSigners(config: GenesisConfig, votes: Readonly<Record<string, boolean>> = {}): Findings {
  const last = config.transitions?.clique?.toSorted((a, b) => a.block - b.block).at(-1)
  if (last === undefined) return []
  const message = `votes to add a signer that the transition at block ${last.block} leaves out`
  const hint = 'If its key is lost, delete the vote, or it becomes a signer again. Keep it only to admit this signer.'
  return Object.entries(votes)
    .filter(([address, isFor]) => isFor && !last.validators.some((signer) => signer === address.toLowerCase()))
    .map(([address]) => note(['config', 'signerVotes', address], message, hint))
}

function note(path: Path, message: string, hint: string): StackFinding {
  return { path, at: 'key', severity: 'warning', isNote: true, message, hint }
}

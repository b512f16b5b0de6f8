import { cliqueSettingsOf, genesisConfigOf } from '@windlass/chain/schemas/genesis'
import { describeGap, missingForkLines } from '@windlass/chain/schemas/genesis-notes'
import type { ComponentOf } from '../component.ts'

/** Describes the forks that the genesis of a Clique chain skips, with the lines to add; `undefined` if it skips none. */
export function cliqueForkGapOf({ genesis }: ComponentOf<'chain'>) {
  const config = genesis && genesisConfigOf(genesis)
  const lines = config && cliqueSettingsOf(config) ? missingForkLines(config) : []
  return lines.length === 0 ? undefined : { what: describeGap(lines), lines }
}

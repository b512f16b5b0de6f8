import { bigIntMin } from '@ethereumjs/util'
import { isCodedError } from '@windlass/errors/coded-error'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import { type ChainWeight, weightOf } from '../consensus/engine.ts'
import { firstUpgradeDifference, genesisDifferences } from '../consensus/rules-difference.ts'
import { compareGenesis } from './genesis-change.ts'
import { openStoredChain } from './open-ledger.ts'
import { damaged, storedHead } from './rewind.ts'

/** The rules with which a node runs now. */
interface PresentRules {
  readonly genesisText: string | undefined
  readonly rules: ConsensusRules
}

/**
 * Reads the highest block up to `maxHeight` that the present rules allow, from a ledger that a resync has set aside. Returns
 * `undefined` for a ledger of another chain, and throws if it cannot be read.
 */
export async function formerHeadIn(
  dataDir: string,
  { genesisText, rules }: PresentRules,
  maxHeight: bigint,
): Promise<ChainWeight | undefined> {
  await using stored = await openStoredChain({ dataDir })
  const { store } = stored
  const limits = [maxHeight, (await storedHead(store, dataDir)).header.number]
  try {
    const [fork] = (await compareGenesis({ dataDir, genesisText, store }))?.passed ?? []
    if (fork) limits.push(fork.height - 1n)
  } catch (error) {
    if (isCodedError(error, 'CHAIN_GENESIS_DIFFERS')) return undefined
    throw error
  }
  if (genesisDifferences(stored.rules, rules).length > 0) return undefined
  const upgrade = firstUpgradeDifference(stored.rules, rules)
  if (upgrade) limits.push(BigInt(upgrade.height) - 1n)
  const block = await store.canonicalBlock(bigIntMin(...limits))
  const totalDifficulty = block && (await store.totalDifficulty(block.hash()))
  if (block === undefined || totalDifficulty === undefined) throw damaged(dataDir)
  return weightOf(block, totalDifficulty)
}

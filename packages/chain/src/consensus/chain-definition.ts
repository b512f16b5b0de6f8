import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import { cliqueSettingsOf, type GenesisConfig, type GenesisFile } from '../schemas/genesis.ts'
import { createChainCommon } from './chain-common.ts'
import { createCliqueEngine } from './clique/engine.ts'
import type { ConsensusEngine, EngineNotes } from './engine.ts'
import { type ForkSchedule, forkScheduleOf, singleFork } from './fork-schedule.ts'
import { type Genesis, genesisOfFile } from './genesis.ts'
import { createImportOnlyEngine } from './import-only/engine.ts'
import { createProofOfWorkEngine, genesisOfRules } from './proof-of-work/engine.ts'

/** The definition that all nodes of a chain share. */
export interface ChainDefinition {
  readonly chainId: number
  readonly forks: ForkSchedule
  readonly genesis: Genesis
  readonly engine: ConsensusEngine
}

/** Returns the chain of a genesis file or, without one, the proof-of-work chain of the rules. */
export async function defineChain(options: {
  readonly rules: ConsensusRules
  readonly file: GenesisFile | undefined
  /** Votes of this node on the signers of a Clique chain: true adds an account, false removes it. */
  readonly votes?: Readonly<Record<string, boolean>> | undefined
  readonly targetGasLimit?: number | undefined
  readonly notes?: EngineNotes | undefined
}): Promise<ChainDefinition> {
  const { rules, file, votes = {}, targetGasLimit, notes } = options
  if (file === undefined) {
    const { chainId } = rules
    const forks = singleFork(createChainCommon({ chainId }))
    return { chainId, forks, genesis: genesisOfRules(rules), engine: createProofOfWorkEngine(rules) }
  }
  const forks = await forkScheduleOf(file.config)
  const clique = cliqueSettingsOf(file.config)
  const signers = clique && {
    periodSeconds: clique.period,
    epochBlocks: clique.epoch,
    agreedSigners: agreedSignersOf(file.config),
    votes,
    targetGasLimit,
  }
  const engine = signers ? createCliqueEngine(signers, forks, notes) : createImportOnlyEngine()
  return { chainId: file.config.chainId, forks, genesis: genesisOfFile(file, forks), engine }
}

function agreedSignersOf({ transitions }: GenesisConfig): ReadonlyMap<number, readonly string[]> {
  return new Map(transitions?.clique?.map(({ block, validators }) => [block, validators.toSorted()]))
}

import type { Block } from '@ethereumjs/block'
import { type ChainDefinition, defineChain } from '../src/consensus/chain-definition.ts'
import { isInTurn, signingProblem } from '../src/consensus/clique/snapshot.ts'
import { isClique } from '../src/consensus/clique-engine.ts'
import { parseGenesisFile } from '../src/consensus/genesis-file.ts'
import { withHeaderFields } from '../src/consensus/header-fields.ts'
import { sealHash, searchNonce } from '../src/consensus/proof-of-work/seal.ts'
import { emptyBlock } from '../src/ledger/stored-ledger.ts'
import { cliqueGenesis, cliqueSigners, signedBy } from './clique-chain.ts'
import type { SimulatedLedger } from './memory-ledger.ts'
import { genesisSeconds, testRules } from './test-ledger.ts'

/** A chain with valid seals that cost almost no computation. */
export interface SimulatedChain {
  readonly definition: ChainDefinition
  /** Depth that no reorganisation of the simulation reaches. */
  readonly finalizedDepthBlocks: number
  /** Called twice a second for node `index`; may return a new block on its head. */
  produce(index: number, ledger: SimulatedLedger, random: () => number): Promise<Block | undefined>
}

export const simulatedRules = testRules({ blockTimeSeconds: 2, initialDifficultyHexDigits: 1.5 })
const hashesPerAttempt = 4

export async function proofOfWorkChain(): Promise<SimulatedChain> {
  const definition = await defineChain({ rules: simulatedRules, file: undefined })
  return {
    definition,
    finalizedDepthBlocks: 24,
    async produce(index, ledger, random) {
      const header = await ledger.prepare(new Uint8Array(20).fill(index + 1))
      if (random() > hashesPerAttempt / Number(header.difficulty)) return undefined
      const block = emptyBlock(header, definition.forks.at(header))
      const { difficulty } = block.header
      const { nonce } = searchNonce({ sealHash: sealHash(block.header), difficulty, from: 0n, count: 100_000 })
      return nonce && withHeaderFields(block, { nonce })
    },
  }
}

/** Creates a chain on which every node signs; with `agreed`, only the first ones do from `agreed.block` on. */
export async function cliqueChain(
  signerCount: number,
  agreed?: { readonly block: number; readonly signers: number },
): Promise<SimulatedChain> {
  const accounts = cliqueSigners(signerCount)
  const genesis = cliqueGenesis({
    ...{ signers: accounts, timestampSeconds: Number(genesisSeconds) },
    config: {
      clique: { period: 1, epoch: 30_000 },
      transitions: agreed && {
        clique: [{ block: agreed.block, validators: accounts.slice(0, agreed.signers).map(({ address }) => address) }],
      },
    },
  })
  const file = parseGenesisFile(JSON.stringify(genesis), 'genesis.json')
  const definition = await defineChain({ rules: simulatedRules, file })
  const { engine } = definition
  if (!isClique(engine)) throw new Error('the genesis file names another engine')
  return {
    definition,
    finalizedDepthBlocks: 6,
    async produce(index, ledger, random) {
      const account = accounts[index]
      if (account === undefined) return undefined
      const { address } = account
      const { header } = ledger.head
      const number = Number(header.number) + 1
      const snapshot = await engine.snapshotAfter(header, ledger.blockByHash)
      const outOfTurn = !isInTurn(snapshot, address, number)
      if (signingProblem(snapshot, address, number) || (outOfTurn && random() < 0.7)) return undefined
      const next = await ledger.prepare(Buffer.from(address.slice(2), 'hex'))
      if (next.timestamp > ledger.nowSeconds()) return undefined
      return signedBy(account, emptyBlock(next, definition.forks.at(next)))
    },
  }
}

import type { PresetName } from '../components/chain-presets.ts'
import { imageRepository } from '../references.ts'

/** What an image says about the node in it. */
export type KnownNode =
  | {
      readonly role: 'node'
      readonly facts: PresetName
      /** The ports on which it usually answers `facts`, the most usual first. */
      readonly ports: readonly number[]
      /** Whether others make the blocks, so that the chain needs no quorum of these nodes. */
      readonly follows: boolean
    }
  /** A consensus client of Ethereum. */
  | { readonly role: 'beacon'; readonly ports: readonly number[] }

const evm = { role: 'node', facts: 'evm', ports: [8545, 8547], follows: true } as const
const bitcoin = { role: 'node', facts: 'bitcoin', follows: true } as const

/** By the end of the repository, so that copies in other registries are known too. */
const knownNodes: readonly (readonly [RegExp, KnownNode])[] = [
  [/(^|\/)(client-go|(op-|core-)?geth|go-ethereum|(op-)?reth|nethermind|(op-)?erigon|bor|bsc|nitro-node)$/, evm],
  [/(^|\/)(besu|quorum)$/, { ...evm, follows: false }],
  [/(^|\/)(bitcoind?|bitcoin-core|bitcoinknots)$/, { ...bitcoin, ports: [8332, 18332, 38332, 18443] }],
  [/(^|\/)(litecoind?|litecoin-core)$/, { ...bitcoin, ports: [9332, 19332, 19443] }],
  [
    /(^|\/)(cometbft|tendermint|localnode|gaiad?|simapp|simd|osmosisd?|celestia-app|junod?|wasmd|evmosd?)$|\/heighliner\//,
    { role: 'node', facts: 'cometbft', ports: [26657], follows: false },
  ],
  [
    /(^|\/)(lighthouse|lodestar|teku|nimbus-eth2|grandine|beacon-chain)$/,
    { role: 'beacon', ports: [5052, 5051, 3500, 9596] },
  ],
]

/** The node that an image is known to contain. The same image may also run a tool, or a validator client. */
export function recogniseNode(image: string): KnownNode | undefined {
  const repository = imageRepository(image)
  return knownNodes.find(([pattern]) => pattern.test(repository))?.[1]
}

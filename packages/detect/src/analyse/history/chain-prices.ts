import type { State } from '../../store/state.ts'
import { type AssetsOfChain, assetsByChain, type IsStackChain, type Token } from './assets.ts'

/** Stands for the ID of the stack's chain while that is unknown. */
export const noChain = -1

/**
 * Chooses the prices of a history. Only a node can tell whether an unknown chain is the stack's own, so the history remembers
 * its answer: for the time until it answers again, and for the replicas that read no node.
 */
export class ChainPrices {
  readonly assetsOf: AssetsOfChain

  constructor(state: State, tokens: readonly Token[] | undefined, isStackChain?: IsStackChain) {
    const { numbers } = state.region('stack-chain', 1)
    numbers[0] = noChain
    this.assetsOf = assetsByChain(tokens, (chainId = noChain) => {
      const answer = isStackChain?.(chainId)
      // No reorganisation changes this, so it is not in the undo log.
      if (answer !== undefined && (answer || numbers[0] === chainId)) numbers[0] = answer ? chainId : noChain
      return numbers[0] === chainId
    })
  }
}

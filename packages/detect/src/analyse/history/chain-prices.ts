import type { Region, State } from '../../store/state.ts'
import { type AssetsOfChain, assetsByChain, type IsStackChain, type Token } from './assets.ts'

const none = -1

/**
 * Chooses the prices of a history. Only a node can tell whether an unknown chain is the stack's own, so the history remembers
 * its answer: for the time until it answers again, and for the replicas that read no node.
 */
export class ChainPrices {
  readonly assetsOf: AssetsOfChain
  /** The ID of the stack's chain. It is 0 in a snapshot of 0.5.0 or earlier. */
  readonly #stackChain: Region

  constructor(state: State, tokens: readonly Token[] | undefined, isStackChain?: IsStackChain) {
    this.#stackChain = state.region('stack-chain', 1)
    const { numbers } = this.#stackChain
    numbers[0] = none
    this.assetsOf = assetsByChain(tokens, (chainId = none) => {
      const answer = isStackChain?.(chainId)
      // No reorganisation changes this, so it is not in the undo log.
      if (answer !== undefined && (answer || numbers[0] === chainId)) numbers[0] = answer ? chainId : none
      return numbers[0] === chainId
    })
  }

  /** Must follow a restore. Earlier versions priced every unknown chain as Ethereum, which holds until a node says otherwise. */
  afterRestore(chainId: number | undefined): void {
    this.#stackChain.numbers[0] ||= chainId ?? none
  }
}

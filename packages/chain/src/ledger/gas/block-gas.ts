import type { BlockHeader } from '@ethereumjs/block'
import { bigIntMax, bigIntMin } from '@ethereumjs/util'

/** Gas of an executed transaction. Amsterdam measures execution and new state separately, both without refunds. */
export interface TransactionGas {
  /** Gas that the sender pays. */
  readonly gasUsed: bigint
  readonly executionGas?: bigint | undefined
  readonly stateGas?: bigint | undefined
}

/** Adds up the gas of the transactions of a block. */
export class BlockGas {
  #paid = 0n
  #execution = 0n
  #state = 0n

  /** Gas that the senders paid, which receipts contain. */
  get paid(): bigint {
    return this.#paid
  }

  /** Gas used as in the header: from Amsterdam on (EIP-8037), the higher of the gas for execution and for new state. */
  get used(): bigint {
    return bigIntMax(this.#execution, this.#state)
  }

  add({ gasUsed, executionGas = gasUsed, stateGas = 0n }: TransactionGas): void {
    this.#paid += gasUsed
    this.#execution += executionGas
    this.#state += stateGas
  }

  /** Returns the gas left if another transaction with this gas limit does not fit into the block, else `undefined`. */
  shortage(gasLimit: bigint, { common, gasLimit: blockLimit }: Pick<BlockHeader, 'common' | 'gasLimit'>) {
    const [execution, state] = [blockLimit - this.#execution, blockLimit - this.#state]
    if (!common.isActivatedEIP(8037)) return gasLimit > execution ? execution : undefined
    if (bigIntMin(gasLimit, common.param('maxTransactionGasLimit')) > execution) return execution
    return gasLimit > state ? state : undefined
  }
}

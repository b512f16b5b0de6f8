import { paramsBlock } from '@ethereumjs/block'
import { type ChainConfig, Common, type CustomCrypto, Hardfork, type ParamsDict } from '@ethereumjs/common'
import { paramsEVM } from '@ethereumjs/evm'
import { paramsTx } from '@ethereumjs/tx'
import type { KZG } from '@ethereumjs/util'
import { paramsVM } from '@ethereumjs/vm'
import { keccak256 } from '../crypto/keccak256.ts'
import { recoverPublicKey } from '../crypto/signature-recovery.ts'

/**
 * The EVM rules of one fork. They never change, so one instance serves all blocks and transactions of the fork.
 *
 * The libraries copy a normal Common and merge its parameters for each object, which takes longer than the rest of
 * decoding a transaction.
 */
export class FixedCommon extends Common {
  #fixed = false
  /** Cached answers for the EVM, which asks for every instruction and would compute them each time. */
  readonly #activeEips = new Map<number, boolean>()
  readonly #reachedForks = new Map<string, boolean>()

  /**
   * `params` override those of the libraries, by the name of a fork or the number of an EIP. `earlyEips` change the
   * format of headers before their fork.
   */
  constructor(chain: ChainConfig, params: ParamsDict = {}, kzg?: KZG, earlyEips: readonly number[] = []) {
    super({ chain, customCrypto: { keccak256, ecrecover: recoverPublicKey, kzg } as CustomCrypto })
    for (const source of [paramsBlock, paramsTx, paramsEVM, paramsVM, params]) this.updateParams(source)
    this.#fixed = true
    for (const eip of earlyEips) this.#activeEips.set(eip, true)
    // Each EVM subscribes to fork changes and never unsubscribes, which would prevent its garbage collection.
    this.events.on = () => this.events
  }

  override copy(): Common {
    return this
  }

  override updateParams(params: ParamsDict): void {
    if (!this.#fixed) super.updateParams(params)
  }

  /**
   * Ignored: the libraries set the fork of a transaction to that of its block, which {@link ForkSchedule} already did.
   */
  override setHardfork(hardfork: string): void {
    if (!this.#fixed) super.setHardfork(hardfork)
  }

  override isActivatedEIP(eip: number): boolean {
    // The library's constructor calls this before the fields exist.
    if (!(#fixed in this && this.#fixed)) return super.isActivatedEIP(eip)
    return cached(this.#activeEips, eip, () => super.isActivatedEIP(eip))
  }

  /**
   * The library demands the initial base fee of the first block of London. So does our check of headers; a simulated
   * block may have another.
   */
  override hardforkBlock(hardfork?: string | Hardfork): bigint | null {
    const block = super.hardforkBlock(hardfork)
    return hardfork === Hardfork.London && block !== 0n ? null : block
  }

  override gteHardfork(hardfork: string): boolean {
    if (!(#fixed in this && this.#fixed)) return super.gteHardfork(hardfork)
    return cached(this.#reachedForks, hardfork, () => super.gteHardfork(hardfork))
  }
}

function cached<Key>(answers: Map<Key, boolean>, key: Key, compute: () => boolean): boolean {
  const known = answers.get(key)
  if (known !== undefined) return known
  const answer = compute()
  answers.set(key, answer)
  return answer
}

/** Random contracts that call each other, and transactions for them. Unlike `randomCode`, they log what they compute. */
import type { Common } from '@ethereumjs/common'
import { createTx, type TypedTransaction } from '@ethereumjs/tx'
import {
  bigIntToUnpaddedBytes,
  createAddressFromString,
  createContractAddress,
  eoaCode7702SignAuthorization,
  hexToBytes,
} from '@ethereumjs/util'
import { developmentAccount } from '../src/development-account.ts'
import { stackInputs } from '../src/evm/instruction-table.ts'
import type { Ledger } from '../src/ledger/ledger.ts'
import type { Random } from '../src/traffic/seeded-random.ts'
import { deploying } from './random-contract.ts'

export const senders = [0, 1, 2, 3].map(developmentAccount)
/** Accounts that only delegate, so that the nonces of the senders are known in advance. */
const authorities = [4, 5].map(developmentAccount)

/** Values around the limits of bytes, small words, limbs, addresses and signs. */
const edges = [0, 1, 5, 8, 16, 30, 31, 32, 53, 63, 64, 128, 160, 192, 255, 256]
  .flatMap((bits) => [-1n, 0n, 1n].map((offset) => 2n ** BigInt(bits) + offset))
  .flatMap((value) => [value, -value].map((signed) => BigInt.asUintN(256, signed)))

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => first + index)
const computing = [...range(0x01, 0x0b), ...range(0x10, 0x1d), 0x35, 0x40]
const properties = [0x30, 0x32, 0x33, 0x34, 0x36, 0x38, 0x3a, 0x3d, ...range(0x41, 0x48), 0x58, 0x59, 0x5a, 0x5f]
const hexOf = (opcode: number) => opcode.toString(16).padStart(2, '0')
/** PUSH0 MSTORE, then LOG0 of that word. */
const logged = '5f5260205fa0'

function push(value: bigint | number | string): string {
  const digits = BigInt(value).toString(16)
  const length = Math.ceil(digits.length / 2)
  return hexOf(0x5f + length) + digits.padStart(2 * length, '0')
}

/** Returns an instruction with its inputs, the top of the stack first. */
const instruction = (opcode: number, ...inputs: string[]) => inputs.toReversed().join('') + hexOf(opcode)

export class RandomTransactions {
  readonly #random: Random
  readonly #contracts: string[] = []

  constructor(random: Random) {
    this.#random = random
  }

  /** Returns a transaction of each sender for the block after the head: new contracts, calls, blobs and delegations. */
  next(ledger: Ledger, common: Common, options: { readonly hasBlobs: boolean }): TypedTransaction[] {
    const state = ledger.stateAt(ledger.head)
    const nonceOf = (address: `0x${string}`) => state.account(hexToBytes(address)).nonce
    return senders.map(({ address, privateKey }, index) => {
      const nonce = nonceOf(address)
      const gasLimit = this.#pick([150_000, 400_000, 1_500_000])
      const base = { nonce, gasLimit, value: this.#pick([0, 0, 1_000]), chainId: common.chainId() }
      const fees = { type: 2, maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: this.#pick([0, 7]) }
      const sign = (fields: object) => createTx({ ...base, ...fees, ...fields }, { common }).sign(privateKey)
      if (index === 0) {
        const data = deploying(this.#code(2))
        this.#contracts.push(createContractAddress(createAddressFromString(address), nonce).toString())
        return sign({ data, gasLimit: 2_000_000 })
      }
      const to = this.#pick([...this.#contracts.slice(-6), this.#pick(authorities).address])
      const call = { to, data: `0x${this.#expression(2)}` }
      const kind = this.#pick(['call', 'call', 'list', 'creation', 'blob', 'delegation'])
      if (kind === 'creation') return sign({ data: `0x${this.#code(1)}`, gasLimit: 1_000_000 })
      if (kind === 'list')
        return sign({ ...call, accessList: [{ address: to, storageKeys: [`0x${'00'.repeat(32)}`] }] })
      if (kind === 'blob' && options.hasBlobs)
        return sign({ ...call, type: 3, maxFeePerBlobGas: 1_000, blobVersionedHashes: [`0x01${'ab'.repeat(31)}`] })
      if (kind !== 'delegation' || !common.isActivatedEIP(7702)) return sign(call)
      const authorizationList = [0n, this.#pick([0n, 1n])].map((ahead) => {
        const authority = this.#pick(authorities)
        const chainId = bigIntToUnpaddedBytes(this.#pick([0n, common.chainId(), 5n]))
        const nonce = bigIntToUnpaddedBytes(nonceOf(authority.address) + ahead)
        return eoaCode7702SignAuthorization(
          [chainId, hexToBytes(this.#address() as `0x${string}`), nonce],
          authority.privateKey,
        )
      })
      return sign({ ...call, type: 4, authorizationList })
    })
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)] as Item
  }

  #address(): string {
    const low = `0x${this.#pick([...range(0, 18), 256])
      .toString(16)
      .padStart(40, '0')}`
    const contract = this.#pick(this.#contracts.slice(-6)) ?? low
    return this.#pick([contract, contract, contract, low, this.#pick(authorities).address])
  }

  /** An offset or a length; rarely one that no gas pays for. */
  #size(): string {
    return push(this.#random() < 0.005 ? this.#pick(edges) : this.#pick([0, 0, 1, 31, 32, 33, 64, 128, 192, 5_000]))
  }

  #slot(): string {
    return push(this.#pick([0n, 1n, 2n ** 200n]))
  }

  /** Returns code that leaves one word. */
  #expression(depth: number): string {
    if (depth === 0) return push(this.#pick(edges))
    const compute = (opcode: number) =>
      instruction(opcode, ...Array.from({ length: stackInputs(opcode) }, () => this.#expression(depth - 1)))
    // CLZ, BLOBHASH and BLOBBASEFEE are invalid under some rules.
    if (this.#random() < 0.01) return compute(this.#pick([0x1e, 0x49, 0x4a]))
    if (this.#random() < 0.6) return compute(this.#pick(computing))
    return this.#pick([
      () => this.#expression(0),
      () => hexOf(this.#pick(properties)),
      () => instruction(this.#pick([0x31, 0x3b, 0x3f]), push(this.#address())),
      () => instruction(this.#pick([0x54, 0x5c]), this.#slot()),
      () => instruction(0x51, this.#size()),
      () => instruction(0x20, this.#size(), this.#size()),
    ])()
  }

  #call(): string {
    const opcode = this.#pick([0xf1, 0xf1, 0xf2, 0xf4, 0xfa])
    const value = stackInputs(opcode) === 7 ? [push(this.#pick([0n, 0n, 1n, 2n ** 100n]))] : []
    const target = this.#random() < 0.1 ? '30' : push(this.#address())
    const ranges = range(1, 4).map(() => this.#size())
    return instruction(opcode, push(this.#pick([0, 2_300, 30_000, 100_000, 100_000])), target, ...value, ...ranges)
  }

  /** Returns code that creates a contract and calls it. */
  #creation(depth: number): string {
    const code = this.#random() < 0.5 ? this.#code(depth) : deploying(this.#code(depth)).slice(2)
    const words = code.match(/.{1,64}/g) ?? []
    const stored = words.map((word, index) => instruction(0x52, push(32 * index), push(`0x${word.padEnd(64, '0')}`)))
    const inputs = [push(this.#pick([0, 1])), push(0), push(code.length / 2)]
    const created = this.#random() < 0.5 ? instruction(0xf0, ...inputs) : instruction(0xf5, ...inputs, this.#slot())
    return `${stored.join('')}5f5f5f5f5f${created}80${logged}${push(100_000)}f1`
  }

  #code(depth: number): string {
    const statements = [
      () => this.#expression(2) + logged,
      () => this.#expression(1) + logged,
      () => this.#call() + logged,
      () => `${this.#call()}503d5f5f3e3d5fa0`,
      () => instruction(this.#pick([0x55, 0x55, 0x5d]), this.#slot(), push(this.#pick([0, 0, 1, 2]))),
      () => instruction(this.#pick([0x52, 0x53]), this.#size(), this.#expression(1)),
      () => instruction(this.#pick([0x37, 0x39, 0x5e]), this.#size(), this.#size(), this.#size()),
      () => instruction(0x3c, push(this.#address()), this.#size(), this.#expression(0), this.#size()),
      () => instruction(0xa2, this.#size(), this.#size(), this.#expression(1), this.#expression(0)),
      // Skips a change of the storage if the condition holds.
      () => `${this.#expression(1)}58600a015760076001555b`,
      () => (depth > 0 && this.#random() < 0.5 ? this.#creation(depth - 1) + logged : ''),
    ]
    const body = Array.from({ length: 2 + Math.floor(this.#random() * 4 * (depth + 1)) }, () =>
      this.#pick(statements)(),
    )
    // The data begins with zeros: where that of a failed creation begins with 0xef, go-ethereum differs.
    const ending = (opcode: number) => `5f5f52${instruction(opcode, push(0), this.#size())}`
    const selfDestruct = this.#pick(['30ff', `${push(this.#address())}ff`])
    return (
      body.join('') + this.#pick(['', '00', ending(0xf3), ending(0xf3), ending(0xf3), ending(0xfd), selfDestruct, 'fe'])
    )
  }
}

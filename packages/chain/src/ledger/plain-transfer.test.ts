import { Caches, MerkleStateManager } from '@ethereumjs/statemanager'
import { createTx } from '@ethereumjs/tx'
import { Account, Address, createAddressFromString, hexToBytes, setLengthLeft } from '@ethereumjs/util'
import { createVM, runTx, type TxReceipt } from '@ethereumjs/vm'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { createChainCommon } from '../consensus/chain-common.ts'
import { singleFork } from '../consensus/fork-schedule.ts'
import { developmentAccount } from '../development-account.ts'
import { Ancestors } from './ancestors.ts'
import { Executor } from './executor.ts'
import { writeGenesisState } from './open-ledger.ts'
import { Senders } from './senders.ts'
import { StateDatabase } from './state/state-database.ts'
import { emptyBlock } from './stored-ledger.ts'

const common = createChainCommon({ chainId: 1337 })
const baseFeePerGas = 7n
const addressOf = (last: number) => new Address(setLengthLeft(Uint8Array.of(last), 20))
const senders = [0, 1, 2].map((index) => createAddressFromString(developmentAccount(index).address))
const contract = addressOf(200)
const emptyAccount = addressOf(201)
/** The senders, an unused address, a precompiled contract, a contract and an existing but empty account. */
const addresses = [...senders, addressOf(100), addressOf(2), contract, emptyAccount]

const accounts = [
  ...senders.map((address, index) => ({ address, balance: index === 2 ? 900_000n : 10n ** 18n })),
  // Logs its call value: callvalue, 0, 0, log1(0, 0, value), stop.
  { address: contract, balance: 0n, code: hexToBytes('0x3460006000a100') },
  { address: emptyAccount, balance: 0n },
].map((account) => ({ nonce: 0n, code: undefined, storage: [], ...account }))

const transfers = fc.array(
  fc.record({
    type: fc.constantFrom(0, 1, 2),
    from: fc.constantFrom(0, 1, 2),
    to: fc.constantFrom(...addresses),
    value: fc.constantFrom(0n, 1n, 400_000n, 2n * 10n ** 18n),
    gasLimit: fc.constantFrom(20_999n, 21_000n, 60_000n),
    tip: fc.constantFrom(0n, 3n),
    feeCap: fc.constantFrom(6n, 7n, 20n),
    data: fc.constantFrom(new Uint8Array(), new Uint8Array(), Uint8Array.of(1)),
    /** A nonce that is too high or too low makes the transaction invalid. */
    nonceError: fc.constantFrom(0n, 0n, 0n, 0n, 1n, -1n),
  }),
  { minLength: 1, maxLength: 12 },
)

test('executes transfers with the same receipts, gas and state root as the EVM library', async () => {
  await fc.assert(
    fc.asyncProperty(transfers, fc.constantFrom(...addresses), async (chosen, coinbase) => {
      const state = new MerkleStateManager({ common, caches: new Caches() })
      for (const { address, balance, code } of accounts) {
        await state.putAccount(address, new Account(0n, balance))
        if (code) await state.putCode(address, code)
      }
      const vm = await createVM({ common, stateManager: state })
      const parent = emptyBlock({ stateRoot: await state.getStateRoot(), gasLimit: 30_000_000n, baseFeePerGas }, common)
      const block = emptyBlock({ number: 1n, coinbase, gasLimit: 30_000_000n, baseFeePerGas }, common)

      const nonces = [0n, 0n, 0n]
      const transactions = []
      const receipts: TxReceipt[] = []
      let gasUsed = 0n
      for (const { type, from, feeCap, tip, nonceError, ...fields } of chosen) {
        const nonce = (nonces[from] ?? 0n) + nonceError
        if (nonce < 0n) continue
        const fees = type === 2 ? { maxFeePerGas: feeCap, maxPriorityFeePerGas: tip } : { gasPrice: feeCap }
        const unsigned = createTx({ ...fields, ...fees, type, nonce }, { common })
        const transaction = unsigned.sign(developmentAccount(from).privateKey)
        transactions.push(transaction)
        try {
          const result = await runTx(vm, { tx: transaction, block, blockGasUsed: gasUsed })
          gasUsed += result.totalGasSpent
          receipts.push(result.receipt)
          nonces[from] = nonce + 1n
        } catch {
          // The transaction is invalid.
        }
      }

      const database = new StateDatabase(() => undefined)
      const senderCache = new Senders()
      const executor = new Executor({
        ...{ forks: singleFork(common), database, senderOf: (transaction) => senderCache.senderOf(transaction) },
        ancestors: new Ancestors(async () => undefined),
      })
      await writeGenesisState(accounts, database, async (records) => database.stored(records))
      const outcome = await executor.execute({
        ...{ parent, block, transactions, author: coinbase, rewards: [], onInvalid: 'skip' },
      })
      if (outcome.state === 'invalid') throw new Error(outcome.reason)
      expect(outcome.execution.receipts).toEqual(receipts)
      expect(outcome.execution.stateRoot).toEqual(await state.getStateRoot())
      expect(outcome.execution.gasUsed).toBe(gasUsed)
    }),
    { numRuns: generatedInputs(25) },
  )
})

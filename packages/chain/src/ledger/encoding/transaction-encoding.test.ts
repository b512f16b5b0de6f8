import { RLP } from '@ethereumjs/rlp'
import { createTx } from '@ethereumjs/tx'
import { concatBytes } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { createChainCommon } from '../../consensus/chain-common.ts'
import { developmentAccount } from '../../development-account.ts'
import { decodeBlockTransaction, decodeTransaction } from './transaction-encoding.ts'

const common = createChainCommon({ chainId: 1337 })
const signed = [0, 1, 2].map((type) =>
  createTx({ type, gasLimit: 21_000n, to: `0x${'11'.repeat(20)}`, value: 5n }, { common }).sign(
    developmentAccount(0).privateKey,
  ),
)

test.each(signed)('decoding a transaction of type $type preserves its hash, encoding and sender', (transaction) => {
  const decoded = decodeTransaction(transaction.serialize(), common)
  expect(decoded.hash()).toEqual(transaction.hash())
  expect(decoded.serialize()).toEqual(transaction.serialize())
  expect(decoded.getSenderAddress()).toEqual(transaction.getSenderAddress())
  const inBlock = transaction.type === 0 ? (transaction.raw() as Uint8Array[]) : transaction.serialize()
  expect(decodeBlockTransaction(inBlock, common)).toBe(decoded)
})

test('a chain ID with a leading zero does not change the transaction hash', () => {
  const transaction = signed[2]
  const fields = RLP.decode(transaction?.serialize().subarray(1)) as Uint8Array[]
  const padded = fields.with(0, concatBytes(Uint8Array.of(0), fields[0] ?? new Uint8Array()))
  const decoded = decodeTransaction(concatBytes(Uint8Array.of(2), RLP.encode(padded)), common)
  expect(decoded.hash()).toEqual(transaction?.hash())
})

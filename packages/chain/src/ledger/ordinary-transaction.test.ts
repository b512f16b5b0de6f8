import { RLP } from '@ethereumjs/rlp'
import { createFeeMarket1559Tx, createTxFromRLP, type FeeMarket1559Tx } from '@ethereumjs/tx'
import { concatBytes, createAddressFromString, SECP256K1_ORDER_DIV_2 } from '@ethereumjs/util'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { createChainCommon } from '../consensus/chain-common.ts'
import { developmentAccount } from '../development-account.ts'
import { readOrdinaryTransaction } from './encoding/transaction-encoding.ts'

const common = createChainCommon({ chainId: 1337 })
const { privateKey } = developmentAccount(0)
const fields = ['chainId', 'nonce', 'maxPriorityFeePerGas', 'maxFeePerGas', 'gasLimit', 'value', 'v', 'r', 's'] as const

function expectSame(read: FeeMarket1559Tx, expected: FeeMarket1559Tx) {
  for (const field of fields) expect(read[field]).toBe(expected[field])
  expect(read.to?.toString()).toBe(expected.to?.toString())
  expect(read.data).toEqual(expected.data)
  expect(read.serialize()).toEqual(expected.serialize())
  expect(read.toJSON()).toEqual(expected.toJSON())
  expect(read.getIntrinsicGas()).toBe(expected.getIntrinsicGas())
}

test('reads the same fields, encoding and sender as the library', () => {
  const content = fc.record({
    nonce: fc.bigInt(0n, 2n ** 56n - 1n),
    maxPriorityFeePerGas: fc.bigInt(0n, 2n ** 40n),
    maxFeePerGas: fc.bigInt(2n ** 40n, 2n ** 128n - 1n),
    gasLimit: fc.bigInt(21_000n, 2n ** 24n - 1n),
    value: fc.bigInt(0n, 2n ** 256n - 1n),
    to: fc.uint8Array({ minLength: 20, maxLength: 20 }),
    data: fc.uint8Array({ maxLength: 32 }),
  })
  fc.assert(
    fc.property(content, (random) => {
      const signed = createFeeMarket1559Tx(random, { common }).sign(privateKey)
      const read = readOrdinaryTransaction(signed.serialize(), common)
      if (read === undefined) throw new Error('the transaction was not read')
      expectSame(read, signed)
      expect(read.getSenderAddress()).toEqual(signed.getSenderAddress())
    }),
    { numRuns: generatedInputs(50) },
  )
})

const ordinary = createFeeMarket1559Tx(
  { gasLimit: 21_000n, to: createAddressFromString(developmentAccount(1).address), value: 5n, maxFeePerGas: 9n },
  { common },
).sign(privateKey)

test('reads a corrupted transaction only if the library accepts it, with the same fields', () => {
  const encoding = ordinary.serialize()
  const changes = fc.array(fc.tuple(fc.nat(encoding.length - 1), fc.nat(255)), { minLength: 1, maxLength: 3 })
  fc.assert(
    fc.property(changes, (changed) => {
      const bytes = Uint8Array.from(encoding)
      for (const [position, value] of changed) bytes[position] = value
      const read = readOrdinaryTransaction(bytes, common)
      if (read !== undefined) expectSame(read, createTxFromRLP(bytes, { common }) as FeeMarket1559Tx)
    }),
    { numRuns: generatedInputs(300) },
  )
})

test.each([
  ['for another chain', 0, Uint8Array.of(1)],
  ['whose nonce has a leading zero', 1, Uint8Array.of(0, 1)],
  ['with a tip above its maximum fee', 2, Uint8Array.of(10)],
  ['that creates a contract', 5, new Uint8Array()],
  ['with more than 32 bytes of data', 7, new Uint8Array(33)],
  ['with a high s', 11, Buffer.from((SECP256K1_ORDER_DIV_2 + 1n).toString(16), 'hex')],
  ['without s', 11, new Uint8Array()],
])('leaves a transaction %s to the library', (_case, field, value) => {
  const items = RLP.decode(ordinary.serialize().subarray(1)) as Uint8Array[]
  const encoding = concatBytes(Uint8Array.of(2), RLP.encode(items.with(field, value)))
  expect(readOrdinaryTransaction(encoding, common)).toBeUndefined()
})

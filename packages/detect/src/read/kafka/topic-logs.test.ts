import type { Message } from '@platformatic/kafka'
import { expect, test } from 'vitest'
import { hashOf } from '../../../testing/rpc-blocks.ts'
import { shop, token, transferLog, wallet } from '../../../testing/small-chain.ts'
import { MessageOrder } from './message-order.ts'
import { readMessage } from './read-message.ts'

test('logs in messages of their own join their transaction once and in order, and late ones are counted', () => {
  const order = new MessageOrder()
  let offset = 0n
  const add = (partition: number, json: object) => {
    const message = { partition, offset: offset++, timestamp: 0n, value: Buffer.from(JSON.stringify(json)) } as Message
    order.add({ message, content: readMessage(message) })
  }
  const take = (isQuiet: boolean) => order.take({ partitions: [0, 1], caughtUp: new Set([0, 1]), isQuiet })
  const hash = hashOf('exported')
  const logs = [1, 2, 3].map((amount) => transferLog(token, shop, wallet, amount))
  const addLog = (index: number) =>
    add(1, { type: 'log', ...logs[index], log_index: index, transaction_hash: hash, block_number: 7 })
  addLog(1)
  add(0, { hash, from: wallet, to: shop, value: 0, gas: 1, gasPrice: 1, blockNumber: 7, timestamp: 1_700_000_000 })
  expect(take(false)).toEqual([])
  addLog(0)
  addLog(0)
  expect(take(true)[0]?.content).toMatchObject({ subjects: [{ transaction: { logs: logs.slice(0, 2) } }] })
  addLog(2)
  expect(order.takeLateLogs()).toBe(1)
})

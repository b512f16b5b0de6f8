import fc from 'fast-check'
import { expect, test } from 'vitest'
import { MessageOrder, type ReadMessage } from './message-order.ts'

const partitions = [0, 1, 2]

/** Returns a message of a block; -1 stands for an invalid message. */
function messageOf(partition: number, offset: number, block: number): ReadMessage {
  const content =
    block < 0
      ? { kind: 'invalid', problem: 'not valid JSON' }
      : { kind: 'transaction', subjects: [{ transaction: { blockNumber: BigInt(block) } }], corrections: [] }
  return { message: { partition, offset: BigInt(offset) }, content } as unknown as ReadMessage
}

test('returns messages in the same order, whichever partition is read faster', () => {
  const blocks = fc.array(fc.integer({ min: -1, max: 6 }), { maxLength: 12 })
  const topic = fc.tuple(blocks, blocks, blocks)
  fc.assert(
    fc.property(topic, fc.infiniteStream(fc.nat({ max: 2 })), (topic, choices) => {
      const queues = topic.map((blocks, partition) =>
        blocks.toSorted((left, right) => left - right).map((block, offset) => messageOf(partition, offset, block)),
      )
      const all = queues.flat().length
      const readIn = (choose: () => number, isSlow = false) => {
        const order = new MessageOrder()
        const rest = queues.map((queue) => [...queue])
        const taken: ReadMessage[] = []
        const caughtUp = () => new Set(partitions.filter((partition) => rest[partition]?.length === 0))
        for (let read = 0; read < all; ) {
          const next = rest[choose()]?.shift()
          if (next === undefined) continue
          read++
          order.add(next)
          // Delivered again after a rebalance.
          order.add(next)
          taken.push(...order.take({ partitions, caughtUp: caughtUp(), isQuiet: isSlow }))
        }
        return [...taken, ...order.take({ partitions, caughtUp: caughtUp(), isQuiet: true })]
      }
      let turn = 0
      const inTurns = readIn(() => turn++ % partitions.length)
      expect(inTurns).toHaveLength(all)
      expect(readIn(() => choices.next().value as number)).toEqual(inTurns)
      // A broker that pauses after each message.
      expect(readIn(() => choices.next().value as number, true)).toEqual(inTurns)
    }),
  )
})

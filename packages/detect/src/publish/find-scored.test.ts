import { expect, test } from 'vitest'
import { anomaly } from '../../testing/anomaly.ts'
import { AnomalyBuffer } from '../store/anomaly-buffer.ts'
import { DroppedBlocks } from '../store/dropped-blocks.ts'
import { jsonOf } from '../store/scored-transaction.ts'
import { findScoredIn } from './find-scored.ts'

test('look-ups that wait for the log share one pass, and a listed alert waits for none', async () => {
  const logged = [1, 2, 3, 4].map((id) => jsonOf(anomaly(id, 0)))
  const [first = '', second = '', third = '', fourth = ''] = logged.map(({ hash }) => hash)
  const passes: string[][] = []
  const slowPass = Promise.withResolvers<void>()
  const log = {
    flush: async () => {},
    async find(hashes: ReadonlySet<string>) {
      passes.push([...hashes])
      await slowPass.promise
      return new Map(logged.filter(({ hash }) => hashes.has(hash)).map((one) => [one.hash, one]))
    },
  }
  const anomalies = new AnomalyBuffer({ maxSize: 10, ttlMs: 100, now: () => 0, onEvicted: () => {} })
  const listed = anomaly(5, 0)
  await anomalies.add([listed])
  const find = findScoredIn({ anomalies, droppedBlocks: new DroppedBlocks(undefined) }, log, undefined)
  const lookUps = [find([first])]
  await expect.poll(() => passes).toHaveLength(1)
  lookUps.push(find([second, third]), find([fourth]))
  expect([...(await find([listed.transaction.hash])).values()]).toEqual([jsonOf(listed)])
  slowPass.resolve()
  const found = await Promise.all(lookUps)
  expect(found.map((scores) => [...scores.keys()])).toEqual([[first], [second, third], [fourth]])
  expect(passes.map((hashes) => hashes.toSorted())).toEqual([[first], [second, third, fourth].toSorted()])
})

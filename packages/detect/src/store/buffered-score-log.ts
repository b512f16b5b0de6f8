import { oneByOne } from '../read/waiting/wait.ts'
import type { ScoreLog } from './score-log.ts'
import { jsonOf, type ScoredTransaction } from './scored-transaction.ts'

const maxWaiting = 100

/** Joins small writes until the next commit. A ledger has a block for each row, which would each wait for the disk. */
export function buffered(log: ScoreLog & AsyncDisposable): ScoreLog & AsyncDisposable {
  const inOrder = oneByOne()
  let waiting: readonly ScoredTransaction[] = []
  const add = (scored: readonly ScoredTransaction[], leastWritten: number) =>
    inOrder(async () => {
      const all = waiting.concat(scored)
      const isDue = all.length >= leastWritten
      if (isDue) await log.add(all)
      waiting = isDue ? [] : all
    })
  return {
    add: (scored) => add(scored, maxWaiting),
    flush: () => add([], 1).then(() => log.flush()),
    find: async (hash) => {
      const scored = waiting.findLast(({ transaction }) => transaction.hash === hash)
      return scored === undefined ? log.find(hash) : jsonOf(scored)
    },
    // What still waits was not committed, so its source delivers it again.
    [Symbol.asyncDispose]: () => log[Symbol.asyncDispose](),
  }
}

import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { expect, test } from 'vitest'
import { deployContract } from '../../testing/check-scenarios.ts'
import { CheckedStack } from '../../testing/checked-stack.ts'
import { takeSnapshot } from '../findings/snapshot.ts'
import { Watch } from '../watch/watch.ts'
import { watchStateSchema } from '../watch/watch-state.ts'
import { watchOpenChecks } from './open-checks-task.ts'

test('the watcher reports a contract that is lost between commands, until it has code again', async () => {
  const stack = new CheckedStack().edit('sim/app')
  const chain = await deployContract(stack)
  await stack.simulation.pause()
  const { target, clock, signal } = stack.context
  const messages: WatchEvent[] = []
  const words = { windlass: (command: string) => `windlass ${command}` }
  const watch = new Watch({
    state: watchStateSchema.parse({ sinceMs: clock.nowMs() }),
    figures: [],
    words,
    uses: {},
    afterMs: 30_000,
    nowMs: () => clock.nowMs(),
    send: (message) => messages.push(message),
  })
  const task = watchOpenChecks({ target, clock, watch, words })
  const messagesWith = async (code: string | undefined) => {
    chain.code = code
    for (let look = 0; look < 20; look++) {
      watch.look(await takeSnapshot({ target, clock, signal, depth: 'replicas' }))
      await task.run(signal)
      await clock.sleep({ ms: watch.everyMs, signal })
    }
    return messages.splice(0)
  }
  expect(await messagesWith('0x60')).toEqual([])
  expect(await messagesWith('0x')).toMatchObject([
    { type: 'problem', text: expect.stringContaining('windlass restart contracts') },
  ])
  expect(await messagesWith(undefined)).toEqual([])
  expect(await messagesWith('0x60')).toMatchObject([{ type: 'over' }])
})

import { isCodedError } from '@windlass/errors/coded-error'
import { expect, test } from 'vitest'
import { SimulatedShop } from '../../testing/simulated-shop.ts'
import { commandOf } from '../store/command.ts'

const restore = commandOf('restore')
const undo = commandOf('restore', '--undo')

async function backedUpShop(): Promise<SimulatedShop> {
  const shop = new SimulatedShop()
  await shop.type(commandOf('deploy'))
  await shop.type(commandOf('backup'))
  return shop
}

test.each([
  ['completes', restore],
  ['undoes', undo],
])('the command that %s a killed restore brings its clients back', async (_, next) => {
  let leftStopped = 0
  for (let killAt = 0; ; killAt += 3) {
    const shop = await backedUpShop()
    if ((await shop.type(restore, killAt)) !== 'killed') break
    if (shop.apiVersion === undefined) leftStopped++
    await shop.type(next).catch((error: unknown) => {
      if (!isCodedError(error, 'CLUSTER_NO_RESTORE')) throw error
    })
    await shop.simulation.pause()
    expect([shop.apiVersion, ...shop.harms], `killed at call ${killAt}`).toEqual([1])
  }
  expect(leftStopped).toBeGreaterThan(0)
})

test('a client that the user has stopped stays stopped', async () => {
  const shop = await backedUpShop()
  for (const command of [restore, commandOf('stop', 'api'), restore, undo]) await shop.type(command)
  await shop.simulation.pause()
  expect(shop.apiVersion).toBeUndefined()
})

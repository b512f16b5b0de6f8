import { askValidatorKeys } from '@windlass/facts/ask-keys'
import { expect, test } from 'vitest'
import { requestsWithValidators, SimulatedCosmos } from '../../testing/simulated-cosmos.ts'
import { currentRelease, readHistory } from '../records/history.ts'
import { observeChains } from './observe-chains.ts'

/** Starts a validator and a sentry on the network `main`, and then lets the validator crash. */
async function besideSentry() {
  const cosmos = new SimulatedCosmos()
  cosmos.sentrySyncMs = 1
  cosmos.references = undefined
  const context = cosmos.changeContext
  await context.clock.sleep({ ms: 600_000, signal: context.signal })
  await cosmos.up({ requests: requestsWithValidators })
  cosmos.crash()
  const release = currentRelease((await readHistory({ ...context, records: context.target.records })).releases)
  if (release === undefined) throw new Error('nothing was deployed')
  const observation = await context.target.observe(context)
  return { ...context, chains: await observeChains({ ...context, rendered: release.rendered, observation }) }
}

test.for([
  { network: 'main', witnessed: ['a', 'sentry'] },
  { network: 'other', witnessed: ['sentry'] },
])('a node of main answers only for silent validators of main: $network', async ({ network, witnessed }) => {
  const context = await besideSentry()
  const before = { 'a-0': { id: 'KEY', power: 10, network }, 'sentry-0': { id: 'SENTRY', network: 'main' } }
  const chains = context.chains.map((chain) => ({ ...chain, before }))
  const { networkHeights = {} } = await askValidatorKeys({ ...context, chains })
  expect(Object.keys(networkHeights).toSorted()).toEqual(witnessed)
})

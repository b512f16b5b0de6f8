import { expect, test } from 'vitest'
import { blockAt, headOf, settledBlock } from '../../support/chains/chain.ts'
import { type Overrides, Place } from '../../support/harness/place.ts'

/** Blocks slow enough that the deploy begins before the chain has reached the change. */
const slowChain = { detector: { enabled: false }, node: { consensus: { blockTimeSeconds: 2 } } }

test('a rollback keeps the rules of a chain that has passed their change', async () => {
  await using place = await Place.make()
  const changed = (components: Overrides): string =>
    place.writeStack({ file: 'changed.yaml', components: [slowChain, components] })
  await place.done(['up', place.writeStack({ components: [slowChain] }), '--detach'])
  const withReward = (height: number) => ({ node: { consensus: { upgrades: [{ height, blockRewardWei: '1' }] } } })
  const head = Number((await headOf(place.node(1))).number)
  const refused = await place.run(['deploy', changed(withReward(head + 5))])
  // The earliest allowed height, plus the blocks mined until the next command checks it.
  const height = Number(/at height (\d+) or later/.exec(refused.stderr)?.[1]) + 25
  place.write('crash.js', crashAtHeight(height, `http://127.0.0.1:${place.ports.rpc}`))
  const job = { kind: 'job', image: './crash.js', after: ['node'], retries: 0 }
  const stack = place.read(changed(withReward(height))).replace('\ncomponents:', `$&\n  job: ${JSON.stringify(job)}`)
  place.write('job.yaml', stack)
  const end = await place.run(['deploy', 'job.yaml'])
  expect(end.exitCode, end.stderr).toBe(3)
  expect(end.stdout).toMatch(
    /Everything but node was rolled back to release 1 and verified\. node keeps the rules of release/,
  )
  await place.untilHealthy()
  await place.done(['deploy', changed(withReward(height))])
  const settled = await settledBlock(place.node(0))
  for (const other of [1, 2]) expect(await blockAt(place.node(other), settled.number)).toEqual(settled)
})

/** A program that crashes once the node at `url` has reached `height`. */
function crashAtHeight(height: number, url: string): string {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_blockNumber' })
  const request = JSON.stringify({ method: 'POST', headers: { 'content-type': 'application/json' }, body })
  return `
    import { setTimeout } from 'node:timers/promises'
    const head = async () => Number((await (await fetch('${url}', ${request})).json()).result)
    while ((await head()) < ${height}) await setTimeout(100)
    process.exit(7)
  `
}

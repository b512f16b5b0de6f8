import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { browserPath, openBrowser } from '../../packages/dashboard/testing/open-browser.ts'
import { askHeight } from './harness/clients/ask-height.ts'
import { loadBalancerAddress } from './harness/clients/load-balancer.ts'
import { SteadyClient } from './harness/clients/steady-client.ts'
import { watchReady } from './harness/clients/watch-ready.ts'
import type { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { NodeKeys } from './harness/node-keys.ts'
import { podsOf } from './harness/pods.ts'
import { registryImage } from './harness/registry-image.ts'
import { chainRelease, leastHeight, quorum } from './harness/stacks/chain-release.ts'

/** Few, since nodes also mine blocks and validate those of others. */
const callsPerSecond = 50

/** A script that runs in a pod and prints every file below the directory of secrets, with its content. */
const listSecrets = `
  const { readdirSync, readFileSync } = require('node:fs')
  const entries = readdirSync('/run/secrets', { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map((entry) => entry.parentPath + '/' + entry.name)
  console.log(JSON.stringify(Object.fromEntries(files.map((file) => [file, readFileSync(file, 'utf8')]))))`

describe('a chain on a cluster', () => {
  let keys: NodeKeys
  let place: CommandPlace

  beforeAll(async () => {
    keys = await NodeKeys.make()
    place = await chainRelease({ keys: { from: 'file', path: keys.path }, loadBalancers: { rpc: true } })
    await place.ends(0, 'deploy')
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    keys?.[Symbol.dispose]()
  })

  const uids = async () => new Set((await podsOf(place.namespace)).map(({ uid }) => uid))

  test('has ready nodes on the same chain', async () => {
    expect((await place.ends(0, 'health')).stdout).toContain('healthy: release 1 (test) is deployed')
    const rows = await place.rows()
    expect(rows.map(({ replica, readiness, release }) => [replica, readiness.state, release])).toEqual([
      ['xai-blockchain-node-0', 'ready', 1],
      ['xai-blockchain-node-1', 'ready', 1],
      ['xai-blockchain-node-2', 'ready', 1],
    ])
    expect(await leastHeight(place)).toBeGreaterThan(0)
  })

  test.each([0, 1])('has nodes whose keys are only readable in their own pod: node %i', async (node) => {
    const pod = `xai-blockchain-node-${node}`
    const words = ['exec', pod, '--container', 'node', '--', 'node', '--eval', listSecrets]
    expect(JSON.parse(await kubectl(place.namespace, ...words))).toEqual({
      '/run/secrets/windlass-keys/identity': keys.of(node),
    })
  })

  test('shows no key in a log, the status or the history', async () => {
    const said = await Promise.all(
      [['status'], ['logs', '--tail', '1000'], ['history', '1']].map((words) => place.run(...words, '--json')),
    )
    for (const { stdout } of said) for (const node of [0, 1, 2]) expect(stdout).not.toContain(keys.of(node).trim())
  })

  test('is updated node by node; its quorum serves throughout, and a client outside gets all answers', async () => {
    const before = await uids()
    const url = `http://${await loadBalancerAddress(place.namespace, 'xai-blockchain-node-rpc')}:8546/`
    await using watch = watchReady(place.namespace, { least: quorum })
    await using client = new SteadyClient({ url, perSecond: callsPerSecond, ask: askHeight })
    const { stderr } = await place.ends(0, 'set', 'config', 'node', 'mining.maxHashesPerSecond=1900')
    const replaced = [...stderr.matchAll(/node: (xai-blockchain-node-\d) runs another revision/g)].map(
      ([, name]) => name,
    )
    expect(replaced).toEqual(['xai-blockchain-node-0', 'xai-blockchain-node-1', 'xai-blockchain-node-2'])
    const after = await uids()
    expect([...before].filter((uid) => after.has(uid))).toEqual([])
    expect(watch.lapses).toEqual([])

    const { requests, failures, connections, answers } = await client.stop()
    expect(failures).toEqual([])
    expect(connections.new).toBe(Math.ceil(requests / 2))
    expect(connections.kept).toBeLessThan(requests / 20)
    const heights = [...answers.keys()].map(Number)
    expect(Math.max(...heights)).toBeGreaterThan(Math.min(...heights))
  })

  test('loses one node to a missing image, and recovers it', async () => {
    await using watch = watchReady(place.namespace, { least: quorum })
    const missing = (await registryImage('node')).replace(/@.*/, ':missing')
    const { stdout } = await place.ends(3, 'set', 'image', 'node', missing)
    expect(stdout).toMatch(/^xai-blockchain-node-0 cannot run, since its image is not in the registry: /m)
    expect(stdout).toContain('xai-blockchain-node-1 and xai-blockchain-node-2 keep serving.')
    expect(stdout).toContain('Everything was rolled back to release 2 and verified.')
    expect(watch.lapses).toEqual([])
    await place.ends(0, 'health')
  })

  test.skipIf(!existsSync(browserPath))(
    'shows on the web page what runs, why the last release failed, and what it cannot ask',
    async () => {
      const dashboard = place.start(['dashboard'])
      await using browser = await openBrowser()
      const shows = (text: string | RegExp) => browser.page.getByText(text).first().waitFor()
      await browser.page.goto((await dashboard.line(/^Open http/)).replace('Open ', ''))
      await shows('and was rolled back. Release 2 still serves.')
      await shows(/All 3 nodes agree, at height \d+/)
      await shows(/its image is not in the registry/)
      await browser.page.getByText('The evidence').click()
      await shows('node: pods.yaml')

      const go = (view: string) => browser.page.evaluate(`location.hash = '#/${view}'`)
      await place.ends(0, 'stop', 'xai-blockchain-node-2')
      await go('chain/999999999')
      await shows(/not all could be asked\. \S*node-2 is stopped\./)
      await shows(/node-2 is stopped; 2 of 3 nodes answer\./)
      await browser.page.getByRole('row', { name: /node-2 stopped/ }).waitFor()
      await go('overview')
      await browser.page.locator('.headline.warn h1', { hasText: /^.(Healthy|Degraded)\. / }).waitFor()
      await place.ends(0, 'start', 'node')
      await go('chain/999999998')
      await shows('No node knows 999999998.')
    },
  )

  test('returns with its blocks after it was removed', { tags: 'rare' }, async () => {
    const height = await leastHeight(place)
    await place.ends(0, 'down', '--yes')
    expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual([
      'data-xai-blockchain-node-0',
      'data-xai-blockchain-node-1',
      'data-xai-blockchain-node-2',
    ])
    await place.ends(0, 'deploy')
    expect(await leastHeight(place)).toBeGreaterThanOrEqual(height)
  })
})

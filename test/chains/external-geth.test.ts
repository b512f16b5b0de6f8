import { spawn } from 'node:child_process'
import { expect, test } from 'vitest'
import { callNode, GethNetwork } from '../support/chains/geth-network.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const patiently = { timeout: 90_000, interval: 500 }

test('HAProxy passes over a node that is cut off, and over none for a stall or a judge that is down', async (context) => {
  for (const program of ['geth', 'haproxy']) needsProgram(context, program)
  await using place = await Place.make()
  const { rpc, api, metrics } = place.ports
  await using network = new GethNetwork(place.directory, rpc)
  const verify = (...words: string[]) => outcomeOf(place, ['verify', ...network.flags, ...words])
  expect(await verify('--is-back=c')).toEqual([0, expect.stringContaining('Is c back? Yes.')])
  const startJudge = () => place.start(['verify', ...network.flags, `--serve=${metrics}`])
  const askJudge = (path: string) => fetch(`http://127.0.0.1:${metrics}${path}`).then((reply) => reply.text())
  const judge = startJudge()
  place.write('haproxy.cfg', network.haproxyConfig(api, metrics))
  using _haproxy = spawn('haproxy', ['-f', 'haproxy.cfg'], { cwd: place.directory, stdio: 'ignore' })
  const serving = async () => {
    const versions = await Promise.all(
      [...Array(12)].map(() => callNode<string>(api, { method: 'web3_clientVersion' })),
    )
    return [...new Set(versions.map((version) => version.split('/')[1]))].sort().join('')
  }
  await expect.poll(() => askJudge('/metrics'), patiently).toContain('windlass_node_ready{node="c"} 1')
  await expect.poll(serving, patiently).toBe('abc')

  network.cutOff.add('c')
  await expect.poll(serving, patiently).toBe('ab')
  expect(await verify('--may-stop=b')).toEqual([2, expect.stringMatching(/c is \d+ blocks behind/)])
  expect((await verify('--may-stop=c'))[0]).toBe(0)
  network.cutOff.clear()
  await expect.poll(serving, patiently).toBe('abc')

  network.cutOff.add('a')
  expect(await verify('--is-back=b', '--timeout=5')).toEqual([2, expect.stringContaining('of 3 new blocks')])
  expect(await serving()).toBe('abc')
  judge.signal('SIGKILL')
  await judge.ended
  expect(await serving()).toBe('abc')
  startJudge()
  await expect.poll(() => askJudge('/ready/b'), patiently).toContain('0 of 3 new blocks')
  expect(await serving()).toBe('abc')
  network.processes.get('b')?.kill('SIGSTOP')
  await expect.poll(serving, patiently).toBe('ac')
})

test('the watcher, health and the detector work for external nodes, and no address with a key is shown', async (context) => {
  needsProgram(context, 'geth')
  await using place = await Place.make()
  await using network = new GethNetwork(place.directory, place.ports.rpc)
  using receiver = await messageReceiver()
  place.write('c.url', `${network.urls['c']}/?key=hidden-key\n`)
  const write = (nodes: object) => {
    const sources = [
      { kind: 'blocks', path: 'mainnet-sample' },
      { kind: 'node', component: 'node' },
    ]
    const notify = [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }]
    const components = {
      node: { kind: 'chain', client: 'external', facts: 'evm', blockSeconds: 1, minPeers: 0, nodes },
      detector: { kind: 'detector', sources, ports: { api: place.ports.api } },
      watcher: { kind: 'watcher', notify, afterSeconds: 5, ports: { api: place.ports.metrics } },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'others', components }))
  }
  write({ ...network.urls, c: { from: 'file', path: 'c.url' } })
  await place.done(['up', '--detach'])
  await place.untilHealthy()
  expect((await place.done(['status'])).stdout).toMatch(/\bc +ready/)
  expect(await outcomeOf(place, ['restart', 'node'])).toEqual([64, expect.stringContaining('node')])

  network.cutOff.add('c')
  await expect.poll(() => receiver.incidents()[0]?.title, patiently).toMatch(/c stands still|c does not keep up/)
  const [, diagnosis] = await outcomeOf(place, ['diagnose'])
  expect(diagnosis).toContain('the tool that deploys node')
  expect((await outcomeOf(place, ['verify']))[0]).toBe(1)
  expect(JSON.stringify([diagnosis, receiver.messages, await healthText(place)])).not.toContain('hidden-key')

  await place.done(['down', '--yes'])
  expect([...network.processes.values()].map(({ exitCode }) => exitCode)).toEqual([null, null, null])
})

test('a stack with only external nodes has plans, and ends with down', async (context) => {
  needsProgram(context, 'geth')
  await using place = await Place.make()
  await using network = new GethNetwork(place.directory, place.ports.rpc)
  const write = (nodes: object) => {
    const node = { kind: 'chain', client: 'external', facts: 'evm', blockSeconds: 1, minPeers: 0, nodes }
    place.write('windlass.yaml', JSON.stringify({ name: 'others', components: { node } }))
  }
  write(network.urls)
  await place.done(['up', '--detach'])
  expect((await place.done(['plan'])).stdout).toContain('Nothing to do')
  write({ a: network.urls['a'] })
  expect((await outcomeOf(place, ['plan']))[1]).toContain('The description of external nodes changes: node.')
  await place.done(['down', '--yes'])
  expect((await place.done(['history'])).stdout).toContain('removed')
})

import { expect, test } from 'vitest'
import { needsProgram } from '../../support/harness/needs-program.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** Lets the node sign a transaction, as Hardhat's `localhost` network does. */
const deployScript = `import { writeFileSync } from 'node:fs'
const { NODE_HOST, NODE_PORT, WINDLASS_OUTPUTS_FILE } = process.env
async function call(method, ...params) {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
  const { result, error } = await (await fetch('http://' + NODE_HOST + ':' + NODE_PORT, request)).json()
  if (error) throw new Error(error.message)
  return result
}
const [from] = await call('eth_accounts')
writeFileSync(WINDLASS_OUTPUTS_FILE, 'hash=' + (await call('eth_sendTransaction', { from, to: from })))`

test('a node signs for a job until its ingress starts, and `up` then offers no default sender', async (context) => {
  needsProgram(context, 'caddy')
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const { p2p, rpc, metrics, trafficMetrics } = place.ports
  const difficulty = { initialDifficultyHexDigits: 2, minimumDifficultyHexDigits: 1 }
  const node = {
    kind: 'chain',
    replicas: 1,
    ports: { p2p, rpc, ws: rpc + 1, metrics },
    consensus: { blockTimeSeconds: 0.5, developmentAccounts: 2, ...difficulty },
    config: { mining: { maxHashesPerSecond: 500 } },
  }
  const contracts = { kind: 'job', run: ['node', 'deploy.mjs'], needs: ['node'], outputs: ['hash'] }
  const routes = [
    { path: '/rpc', stripPrefix: true, component: 'node', port: 'rpc' },
    { component: 'api', port: 'http' },
  ]
  const entry = { kind: 'ingress', host: 'localhost', listen: { address: '127.0.0.1', http: trafficMetrics }, routes }
  place.write('deploy.mjs', deployScript)
  place.write('api/main.js', serverAnswering('process.env.HASH'))
  describe({ env: { HASH: '$(contracts.hash)' } }, { node, contracts, entry })

  const output = await windlass('up --detach')
  expect(output).toMatch(/^0 .*mnemonic test test/s)
  expect(output).not.toContain('default sender')
})

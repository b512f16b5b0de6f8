import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePortRange } from '@windlass/interfaces/testing/free-ports'
import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../testing/clique-chain.ts'
import { temporaryDirectory } from '../testing/start-test-node.ts'
import { runNode } from './run-node.ts'

/** Runs a node with these settings for a moment, and returns its status and its log. */
async function runOnce(settings: object, dataDir?: string) {
  await using directory = await temporaryDirectory()
  const file = join(directory.path, 'config.json')
  const p2pPort = await freePortRange(4)
  const ports = { p2pPort, rpcPort: p2pPort + 1, wsPort: p2pPort + 2, metricsPort: p2pPort + 3 }
  await writeFile(file, JSON.stringify({ ...settings, ...ports, dataDir: dataDir ?? directory.path }))
  let log = ''
  await using node = await runNode({
    environment: { WINDLASS_CONFIG_FILE: file },
    onLog(line) {
      log += line
    },
    signal: new AbortController().signal,
  })
  return { ...(await node.status()), log }
}

test.each([
  [{ name: 'validator-3' }, 'validator-3'],
  [{}, 'node'],
])('a node run with the settings %j has the name %s', async (settings, name) => {
  expect((await runOnce(settings)).name).toBe(name)
})

test('a node continues the chain in its data directory without the consensus settings that created it', async () => {
  await using directory = await temporaryDirectory()
  const created = await runOnce({ consensus: { chainId: 4242, blockTimeSeconds: 3 } }, directory.path)
  const { chainId, rules, genesisHash } = await runOnce({}, directory.path)
  expect({ chainId, rules, genesisHash }).toEqual({
    ...{ chainId: 4242, rules: created.rules, genesisHash: created.genesisHash },
  })
  expect(rules.blockTimeSeconds).toBe(3)
})

test('a node warns of a genesis time in milliseconds, which no block can follow', async () => {
  const genesis = cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: Date.now() })
  await using directory = await temporaryDirectory()
  const signerKeyFile = join(directory.path, 'key')
  await writeFile(signerKeyFile, Buffer.from(cliqueSigners(1)[0]?.privateKey ?? []).toString('hex'))
  expect((await runOnce({ genesis, signerKeyFile })).log).toContain('has a time in the future')
})

test.each([
  ['ethash', 'config.clique is missing'],
  ['clique', 'signerKeyFile is not set'],
])('a node on a chain with %s logs why it makes no blocks', async (consensus, reason) => {
  const genesis = cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: 1, config: { clique: null } })
  const { log } = await runOnce({ genesis: { ...genesis, config: { ...genesis.config, [consensus]: {} } } })
  expect(log).toContain(reason)
})

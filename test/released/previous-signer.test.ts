import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePortRange } from '@windlass/interfaces/testing/free-ports'
import { bytesToHex } from 'viem'
import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../packages/chain/testing/clique-chain.ts'
import { startTestNode, type TestNode, temporaryDirectory } from '../../packages/chain/testing/start-test-node.ts'

const root = process.env['PREVIOUS_RELEASE'] ?? ''

test('a released signer shares a chain with unsorted first signers and a rising gas limit', async ({ skip }) => {
  skip(root === '', 'PREVIOUS_RELEASE names no directory of scripts/ci/build-previous.ts')
  await using opened = new AsyncDisposableStack()
  const { path } = opened.use(await temporaryDirectory())
  const signers = cliqueSigners(3).toReversed()
  const genesis = cliqueGenesis({ signers, timestampSeconds: 0, config: { clique: { period: 1, epoch: 8 } } })
  const keyFileOf = (index: number) => join(path, `${index}.key`)
  for (const [index, { privateKey }] of signers.entries()) await writeFile(keyFileOf(index), bytesToHex(privateKey))

  const port = await freePortRange(4)
  const ports = { p2pPort: port, rpcPort: port + 1, wsPort: port + 2, metricsPort: port + 3 }
  const config = { name: 'released', dataDir: join(path, 'released'), genesis, signerKeyFile: keyFileOf(2), ...ports }
  await writeFile(join(path, 'released.json'), JSON.stringify(config))
  const released = spawn(process.execPath, [join(root, 'dist/windlass/app/src/programs/chain.mjs')], {
    env: { WINDLASS_CONFIG_FILE: join(path, 'released.json') },
    stdio: 'ignore',
  })
  const ended = once(released, 'exit')
  opened.defer(async () => {
    released.kill()
    await ended
  })
  const start = async (index: number): Promise<TestNode> => {
    const settings = { genesis, signerKeyFile: keyFileOf(index), targetGasLimit: 60_000_000 }
    const bootstrapPeers = [`/ip4/127.0.0.1/tcp/${port}`]
    const name = `node-${index}`
    return opened.use(await startTestNode({ name, dataDir: join(path, name), bootstrapPeers, settings }))
  }
  const [node] = [await start(0), await start(1)]

  const { details, peers } = await node.until(({ details }) => {
    const { lastHeight = 0 } = details?.signers?.find(({ address }) => address === signers[2]?.address) ?? {}
    return lastHeight > 10
  })
  expect(details?.signers?.map(({ address }) => address)).toEqual(signers.map(({ address }) => address))
  expect(details?.gasLimit).toBeGreaterThan(8_000_000)
  expect(peers.map(({ chain }) => chain)).not.toContain('refused')
}, 180_000)

import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { genesis, networkConfig, printNetwork } from '../cluster/harness/stacks/ethereum-network.ts'
import { bearEmptySlots, env, lodestar, lodestarHome, node, printed } from '../support/chains/lodestar.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

/** Seven epochs of eight slots fit into the default `dutySeconds`. */
const slotSeconds = 5
/** The validator takes more than two epochs to start. */
const slowStart = ['sh', '-c', `sleep ${17 * slotSeconds}; exec "$0" "$@"`]

test.skipIf(lodestarHome === '')(
  'a Lodestar that starts slowly is verified by its attestations (needs LODESTAR_HOME)',
  { timeout: 1_800_000 },
  async () => {
    await using place = await Place.make()
    const port = (offset: number) => place.ports.p2p + offset
    const [api, at] = [`http://127.0.0.1:${port(5)}`, (name: string) => join(place.directory, name)]
    for (const folder of ['network', 'validator_keys']) mkdirSync(at(folder))
    const network = printNetwork(60, networkConfig(slotSeconds), at('network/config.yaml'), 19)
    const { keys, state } = JSON.parse(await printed(network))
    // Windlass refuses a key that another stack on the machine has, and other tests use the first 16.
    for (const index of [16, 17, 18])
      place.write(`validator_keys/keystore-m_12381_3600_${index}_0_0-1700000000.json`, JSON.stringify(keys[index]))
    place.write('password', 'password')
    place.write('preload.cjs', bearEmptySlots)
    place.write('network/genesis.json', JSON.stringify(genesis))
    writeFileSync(at('network/genesis.ssz'), state, 'base64')
    const chain = {
      kind: 'chain',
      client: 'geth',
      replicas: 1,
      observeBlocks: 2,
      config: { readiness: { minPeers: 0, maxLagBlocks: 8 } },
      network: { chainId: 1337, slotSeconds, files: at('network') },
      args: ['--cache=80', '--syncmode=full', '--nodiscover'],
      ports: { p2p: port(0), rpc: port(1), ws: port(2), metrics: port(3) },
      beacon: {
        client: 'lodestar',
        run: [node, lodestar],
        env: { ...env, NODE_OPTIONS: `--require=${at('preload.cjs')}` },
        args: [
          '--sync.isSingleNode',
          '--network.allowPublishToZeroPeers',
          '--discv5=false',
          '--chain.blsVerifyAllMainThread',
        ],
        ports: { engine: port(4), api: port(5), p2p: port(6), metrics: port(9) },
      },
    }
    const validators = {
      kind: 'validator',
      client: 'lodestar',
      run: [...slowStart, node, lodestar],
      env,
      node: 'node',
      keys: { from: 'file', path: 'validator_keys' },
      password: { from: 'file', path: 'password' },
      feeRecipient: `0x${'11'.repeat(20)}`,
      ports: { metrics: port(8) },
    }
    const environments = { local: { target: 'local', timeouts: { readySeconds: 400 } } }
    const describe = (components: object) =>
      place.write('windlass.yaml', JSON.stringify({ name: 'staker', components, environments }))
    const ofNetwork = ['--network=dev', `--paramsFile=${at('network/config.yaml')}`, `--beaconNodes=${api}`]
    const ofOthers = [...ofNetwork, `--dataDir=${at('others')}`, '--interopIndexes=0..15']
    using _others = spawn(node, [lodestar, 'validator', ...ofOthers], { env, stdio: 'ignore' })

    describe({ node: chain })
    await place.done(['up', '--detach', '--accept-stalled-network'])
    const headSlot = async () => Number(Object(await (await fetch(`${api}/eth/v1/node/syncing`)).json()).data.head_slot)
    await expect.poll(headSlot, { timeout: 400_000, interval: 2_000 }).toBeGreaterThan(8)

    describe({ node: chain, validators })
    const { stdout, stderr } = await place.done(['deploy'], { maxRunMs: 900_000 })
    const added = stderr + stdout
    expect.soft(added).toMatch(/[1-3] of 3 attestations of epoch \d+ were included/)
    expect.soft(added).not.toContain('not verified')
    expect.soft((await place.done(['status'])).stdout).not.toContain('windlass stop')

    describe({ node: chain, validators: { ...validators, run: [node, lodestar], signing: false } })
    const [, retired] = await outcomeOf(place, ['deploy', '--accept-missed-proposal'])
    expect(retired).not.toMatch(/not verified|attestation of/)
  },
)

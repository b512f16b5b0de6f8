import { spawn } from 'node:child_process'
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { genesis, imports, networkConfig, printNetwork } from '../cluster/harness/stacks/ethereum-network.ts'
import { bearEmptySlots, env, lodestar, lodestarHome, node, printed, runNode } from '../support/chains/lodestar.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { Place } from '../support/harness/place.ts'

const slotSeconds = 4
const slotsPerEpoch = 8
/** The staker has these validators. A client outside Windlass has the others, which are enough for finality. */
const ownIndexes = [12, 13, 14, 15]
const config = `${networkConfig(slotSeconds)}SHARD_COMMITTEE_PERIOD: 0\n`
const feeRecipient = `0x${'11'.repeat(20)}`
const overEpochs = { timeout: 400_000, interval: 2_000 }
/** A command takes CPU time from the clients, so it is repeated less often. */
const overCommands = { ...overEpochs, interval: 10_000 }

/** Prints two headers of the same slot, both signed by the validator 15. */
const printSlashing = (configFile: string, root: string) => `${imports}
import { createIBeaconConfig } from '@lodestar/config'
import { computeSigningRoot, interopSecretKey } from '@lodestar/state-transition'
import { ssz } from '@lodestar/types'
const { config } = getBeaconConfigFromArgs({ network: 'dev', paramsFile: '${configFile}' })
const domain = createIBeaconConfig(config, Buffer.from('${root.slice(2)}', 'hex')).getDomain(1, new Uint8Array(4))
const { BeaconBlockHeader: Header, ProposerSlashing } = ssz.phase0
const [signedHeader1, signedHeader2] = [1, 2].map((byte) => {
  const message = { ...Header.defaultValue(), slot: 1, proposerIndex: 15, bodyRoot: Buffer.alloc(32, byte) }
  return { message, signature: interopSecretKey(15).sign(computeSigningRoot(Header, message, domain)).toBytes() }
})
console.log(JSON.stringify(ProposerSlashing.toJson({ signedHeader1, signedHeader2 })))`

/** Stands in for MEV-boost without a bid. */
const builder = `http.createServer(({ url }, reply) => { console.log(url); reply.writeHead(url.includes('header') ? 204 : 200).end() })
  .listen(process.env.WINDLASS_API_PORT, '127.0.0.1')`

test.skipIf(lodestarHome === '')(
  'the life of a staker with go-ethereum and Lodestar (needs LODESTAR_HOME)',
  { timeout: 1_800_000 },
  async () => {
    await using place = await Place.make()
    using receiver = await messageReceiver()
    const messages = () => receiver.messages.map(({ severity, title }) => `${severity}: ${title}`).join('\n')
    const port = (offset: number) => place.ports.p2p + offset
    const [api, at] = [`http://127.0.0.1:${port(5)}`, (name: string) => join(place.directory, name)]
    const ask = async (path: string, from = api) => Object(await (await fetch(`${from}/eth/v1/${path}`)).json()).data
    const headSlot = async (from = api) => Number((await ask('node/syncing', from)).head_slot)
    for (const folder of ['network', 'validator_keys']) mkdirSync(at(folder))
    const network = printNetwork(60, config, at('network/config.yaml'))
    const { keys, state } = JSON.parse(await printed(network))
    const keystoreOf = (index: number) => `validator_keys/keystore-m_12381_3600_${index}_0_0-1700000000.json`
    const nameOf = (index: number) => `0x${keys[index].pubkey.slice(0, 8)}…`
    for (const index of ownIndexes) place.write(keystoreOf(index), JSON.stringify(keys[index]))
    place.write('password', 'password')
    place.write('preload.cjs', bearEmptySlots)
    place.write('network/genesis.json', JSON.stringify(genesis))
    writeFileSync(at('network/genesis.ssz'), state, 'base64')
    const client = { client: 'lodestar', run: [node, lodestar], env }
    const alone = ['--sync.isSingleNode', '--network.allowPublishToZeroPeers', '--discv5=false']
    const components = {
      boost: { kind: 'service', run: [process.execPath, '-e', builder], files: [], ports: { api: port(20) } },
      node: {
        kind: 'chain',
        client: 'geth',
        // The second node is there to be synced again from the first.
        replicas: 2,
        observeBlocks: 2,
        config: { readiness: { minPeers: 0, maxLagBlocks: slotsPerEpoch } },
        network: { chainId: 1337, slotSeconds, files: at('network') },
        args: ['--cache=80', '--syncmode=full', '--nodiscover'],
        ports: { p2p: port(0), rpc: port(1), ws: port(2), metrics: port(3) },
        beacon: {
          ...client,
          env: { ...env, NODE_OPTIONS: `--require=${at('preload.cjs')}` },
          args: [
            ...alone,
            '--chain.blsVerifyAllMainThread',
            '--builder',
            `--builder.urls=http://127.0.0.1:${port(20)}`,
          ],
          ports: { engine: port(4), api: port(5), p2p: port(6), metrics: port(9) },
        },
      },
      validators: {
        kind: 'validator',
        ...client,
        node: 'node',
        args: ['--builder'],
        keys: { from: 'file', path: 'validator_keys' },
        password: { from: 'file', path: 'password' },
        feeRecipient,
        dutySeconds: 0,
        ports: { metrics: port(8) },
      },
      watcher: {
        kind: 'watcher',
        notify: [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }],
        ports: { api: port(21) },
      },
    }
    // Four processes of Lodestar load at once.
    const environments = { local: { target: 'local', timeouts: { readySeconds: 300 } } }
    place.write('windlass.yaml', JSON.stringify({ name: 'staker', components, environments }))
    const ofNetwork = ['--network=dev', `--paramsFile=${at('network/config.yaml')}`, `--beaconNodes=${api}`]
    const ofOthers = [...ofNetwork, `--dataDir=${at('others')}`, '--interopIndexes=0..11']
    using _others = spawn(node, [lodestar, 'validator', ...ofOthers], { env, stdio: 'ignore' })

    await place.done(['up', '--detach', '--accept-stalled-network'])
    await expect.poll(headSlot, overEpochs).toBeGreaterThan(2 * slotsPerEpoch)
    const status = async () => (await place.done(['status'])).stdout
    await expect.poll(status, overCommands).toMatch(/(validators +active +\d+ of [1-9]\d* attestations.*){4}/s)
    expect.soft(await status()).toMatch(/node-0, node-1: geth 1\.\d+\.\d+, lodestar 1\.5\.1/)
    expect.soft((await place.done(['logs', 'boost'])).stdout).toContain('/eth/v1/builder/validators')

    // An empty node must notice that it is behind.
    place.write('preload.cjs', '')
    const resynced = 'home/data/node-1'
    for (const name of ['execution', 'consensus']) place.write(`${resynced}/${name}/mark`, '')
    expect
      .soft(await outcomeOf(place, ['resync', 'node-1', '--client', 'consensus', '--yes']))
      .toEqual([0, expect.stringContaining('the consensus client of node-1 begins with an empty database')])
    expect
      .soft(globSync('*/mark', { cwd: at(resynced) }).toSorted())
      .toEqual([expect.stringMatching(/^consensus\.replaced-/), 'execution/mark'])
    place.write('preload.cjs', bearEmptySlots)
    const resyncedAtSlot = await headSlot()
    await expect.poll(() => headSlot(`http://127.0.0.1:${port(15)}`), overEpochs).toBeGreaterThan(resyncedAtSlot)
    await place.done(['stop', 'node-1'])

    // A proposal at least an epoch ahead is still to come when a slow command has made its plan.
    const hasLateProposal = async () => {
      const earliest = (await headSlot()) + slotsPerEpoch
      const duties: Record<string, string>[] = await ask(
        `validator/duties/proposer/${Math.floor(earliest / slotsPerEpoch)}`,
      )
      // This version of Lodestar misnumbers the slots of the next epoch, but lists them in order.
      return duties
        .slice(earliest % slotsPerEpoch)
        .some(({ validator_index: index }) => ownIndexes.includes(Number(index)))
    }
    await expect.poll(hasLateProposal, overEpochs).toBe(true)
    const [, restarted] = await outcomeOf(place, ['restart', 'validators'])
    expect
      .soft(restarted)
      .toMatch(/Its next proposal is in slot \d+, (in \d+ s|which has begun).*This waits for it.*sync committee/)
    const slot = /Its next proposal is in slot (\d+)/.exec(restarted)?.[1]
    // On a busy machine even a running validator can miss its block, so the test asks when it was stopped.
    const slotEndMs = (Number((await ask('beacon/genesis')).genesis_time) + (Number(slot) + 1) * slotSeconds) * 1_000
    const ended = /"replica":"validators-0".*"endedAtMs":(\d+)/.exec(place.read('home/logs/supervisor.log'))
    expect.soft(Number(ended?.[1]), restarted).toBeGreaterThanOrEqual(slotEndMs)

    place.write('password', 'mistyped')
    expect.soft(await outcomeOf(place, ['plan'])).toEqual([1, expect.stringContaining('does not open the keystore')])
    place.write('password', 'password')

    // On a busy machine, any one of these keys may miss an epoch.
    const doubled = [0, 1, 2]
    const names = doubled.map(nameOf).toSorted()
    for (const index of doubled) place.write(keystoreOf(index), JSON.stringify(keys[index]))
    const deploy = ['deploy', '--accept-missed-proposal']
    expect
      .soft(await outcomeOf(place, deploy))
      .toEqual([1, expect.stringMatching(`has just signed with (${names.join('|')})`)])
    expect
      .soft((await outcomeOf(place, [...deploy, '--accept-double-signing']))[1])
      .toContain(`begins to sign with ${names.join(', ')}`)
    // The client looks for a doppelganger for two epochs, which is time enough to sign an exit and a slashing.
    const exiting = [`--importKeystores=${at(keystoreOf(14))}`, `--importKeystoresPassword=${at('password')}`]
    await runNode(lodestar, 'validator', 'voluntary-exit', ...ofNetwork, `--dataDir=${at('exit')}`, ...exiting, '--yes')
    const slashing = await printed(
      printSlashing(at('network/config.yaml'), (await ask('beacon/genesis')).genesis_validators_root),
    )
    await expect.poll(messages, overEpochs).toMatch(/critical: .*validators-0 has found a doppelganger/)
    for (const index of doubled) rmSync(at(keystoreOf(index)))
    expect
      .soft(await outcomeOf(place, deploy))
      .toEqual([0, expect.stringContaining(`no longer signs with ${names.join(', ')}`)])
    expect.soft(await healthText(place)).toMatch(/\bunhealthy:.*has found a doppelganger/)
    await place.done(['start', 'validators'])

    const headers = { 'content-type': 'application/json' }
    const reply = await fetch(`${api}/eth/v1/beacon/pool/proposer_slashings`, {
      method: 'POST',
      headers,
      body: slashing,
    })
    expect(reply.status, await reply.text()).toBe(200)
    await expect.poll(messages, overEpochs).toContain(`critical: The key ${nameOf(15)} of validators is slashed.`)
    await expect.poll(messages, overEpochs).toContain(`warning: The key ${nameOf(14)} of validators is exiting.`)
    const nodes = ['--node', `a=http://127.0.0.1:${port(1)}`, '--beacon', `a=${api}`, '--min-peers', '0']
    expect(await outcomeOf(place, ['verify', ...nodes, '--public-keys', `0x${keys[15].pubkey}`])).toEqual([
      2,
      expect.stringContaining('is slashed'),
    ])
  },
)

import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { outcomeOf } from '../../support/chains/other-chains.ts'
import { Place } from '../../support/harness/place.ts'

const pubkey = `0x${randomBytes(48).toString('hex')}`

/** Stands in for a beacon node that knows the key, if it is active, but reports neither liveness nor rewards. */
function beaconNode(port: number, chain: { readonly slotsPerEpoch: number; readonly isActive: boolean }) {
  const validator = { pubkey, activation_epoch: '0', exit_epoch: '18446744073709551615' }
  return createServer(({ url = '' }, reply) => {
    const responses: Record<string, object> = {
      '/eth/v1/config/spec': { SLOTS_PER_EPOCH: chain.slotsPerEpoch, SECONDS_PER_SLOT: 1 },
      '/eth/v1/beacon/genesis': { genesis_time: 0 },
      '/eth/v1/node/syncing': { head_slot: Math.floor(Date.now() / 1_000), sync_distance: 0 },
      '/eth/v1/beacon/states/head/validators': chain.isActive ? [{ index: '1', validator }] : [],
    }
    reply.setHeader('connection', 'close').end(JSON.stringify({ data: responses[url] }))
  }).listen(port, '127.0.0.1')
}

async function deploy(place: Place, settings: object = {}): Promise<string> {
  place.write(`keys/${pubkey}.json`, JSON.stringify({ crypto: {}, pubkey: pubkey.slice(2) }))
  place.write('password', 'one')
  const staker = {
    kind: 'validator',
    client: 'lodestar',
    run: [process.execPath, join(import.meta.dirname, '../../support/fixtures/ethereum-client.ts')],
    network: 'hoodi',
    beaconNodes: [`http://127.0.0.1:${place.ports.rpc}`],
    keys: { from: 'file', path: 'keys' },
    password: { from: 'file', path: 'password' },
    feeRecipient: `0x${'11'.repeat(20)}`,
    ports: { metrics: place.ports.metrics },
    ...settings,
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'staking', components: { staker } }))
  const { stdout, stderr } = await place.done(['deploy'])
  return stderr + stdout
}

test('with the epochs of mainnet, a change is verified, and notes that no attestation was awaited', async () => {
  await using place = await Place.make()
  await using _ = beaconNode(place.ports.rpc, { slotsPerEpoch: 384, isActive: false })
  await deploy(place)
  expect(await deploy(place, { env: { OTHER: '1' } })).toMatch(
    /is verified.*note: no attestation of staker was awaited/s,
  )
})

test('a key that no witness could check is left to its client, and `signing: false` awaits no attestation', async () => {
  await using place = await Place.make()
  await using _ = beaconNode(place.ports.rpc, { slotsPerEpoch: 4, isActive: true })
  const first = await deploy(place, { dutySeconds: 0 })
  expect(first).toContain('could not check whether a key')
  expect(first).not.toContain('stop staker')
  const status = async () => (await outcomeOf(place, ['status']))[1]
  await expect.poll(status, { timeout: 120_000, interval: 2_000 }).not.toContain('could not check whether a key')
  expect(await status()).toContain('no attestation of staker was awaited')
  expect(await deploy(place, { signing: false })).not.toContain('attestation')
})

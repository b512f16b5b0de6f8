import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const epochSeconds = 2

/** Stands in for both clients. As Prysm, it looks for an attestation in this epoch or the last. */
const client = `const fs = require('fs')
const epoch = () => Math.floor(Date.now() / ${epochSeconds * 1_000})
const attested = (number) => process.env.WINDLASS_DATA_DIR + '/attested-' + number
const isLive = process.env.SECOND_SIGNER || [0, 1].some((age) => fs.existsSync(attested(epoch() - age)))
if (process.argv.includes('--enable-doppelganger') && isLive) throw Error(process.env.WINDLASS_DOPPELGANGER_WORDS)
setInterval(() => fs.writeFileSync(attested(epoch()), ''), 100)
require('http').createServer((_, reply) => reply.end()).listen(process.env.WINDLASS_METRICS_PORT, '127.0.0.1')`

function beaconNode(port: number) {
  return createServer(({ url = '' }, reply) => {
    const responses: Record<string, object> = {
      '/eth/v1/config/spec': { SLOTS_PER_EPOCH: epochSeconds, SECONDS_PER_SLOT: 1 },
      '/eth/v1/beacon/genesis': { genesis_time: 0 },
      '/eth/v1/node/syncing': { head_slot: Math.floor(Date.now() / 1_000), sync_distance: 0 },
    }
    reply.setHeader('connection', 'close').end(JSON.stringify({ data: responses[url] ?? [] }))
  }).listen(port, '127.0.0.1')
}

function staker(place: Place) {
  place.write('client.cjs', client)
  const validator = {
    kind: 'validator',
    run: [process.execPath, 'client.cjs'],
    network: 'hoodi',
    beaconNodes: [`http://127.0.0.1:${place.ports.rpc}`],
    remoteSigner: `http://127.0.0.1:${place.ports.api}`,
    publicKeys: [`0x${randomBytes(48).toString('hex')}`],
    feeRecipient: `0x${'11'.repeat(20)}`,
    ports: { metrics: place.ports.metrics },
  }
  return async (settings: object, ...words: string[]) => {
    place.write(
      'windlass.yaml',
      JSON.stringify({ name: 'staking', components: { staker: { ...validator, ...settings } } }),
    )
    const { exitCode, stdout, stderr } = await place.run(words)
    return `${exitCode} ${stderr}${stdout}`
  }
}

test('a switch to Prysm waits until its predecessor has been silent for two epochs, also in a rollback', async () => {
  await using place = await Place.make()
  await using _ = beaconNode(place.ports.rpc)
  const windlass = staker(place)
  expect(await windlass({ client: 'lodestar' }, 'deploy')).toMatch(/^0 /)
  expect.soft(await windlass({ client: 'prysm' }, 'plan')).toMatch(/staker waits 4 s.*miss all duties/)
  expect.soft(await windlass({ client: 'prysm' }, 'deploy', '--timeout', '3')).toContain('ROLLOUT_TIMEOUT_TOO_SHORT')
  expect(await windlass({ client: 'prysm' }, 'deploy')).toMatch(/^0 /)

  expect(await windlass({ client: 'prysm', env: { OTHER: '1' } }, 'plan')).not.toContain('staker waits')
  expect(await windlass({ client: 'lodestar' }, 'deploy')).toMatch(/^0 (?!.*staker waits)/s)
  expect(await windlass({ client: 'lodestar' }, 'rollback')).toMatch(/^0 .*staker waits/s)
})

test('a real doppelganger keeps the validator stopped, and its rollback is not verified', async () => {
  await using place = await Place.make()
  await using _ = beaconNode(place.ports.rpc)
  const windlass = staker(place)
  await windlass({ client: 'lodestar' }, 'deploy')
  const unverifiedCheck = 'not verified: staker-0 has found a doppelganger, and signs nothing'
  const output = await windlass({ client: 'prysm', env: { SECOND_SIGNER: '1' } }, 'deploy')
  expect(output).toMatch(/^3 .*Release 1 runs again, but is not verified/s)
  expect(output).toContain(unverifiedCheck)
  expect(await windlass({ client: 'lodestar' }, 'rollback', '1')).toContain(unverifiedCheck)
  expect(existsSync(join(place.home, 'data/staker-0/doppelganger'))).toBe(true)
})

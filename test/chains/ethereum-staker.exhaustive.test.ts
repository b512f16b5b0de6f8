import { randomBytes } from 'node:crypto'
import { chmodSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { Place } from '../support/harness/place.ts'

const standIn = join(import.meta.dirname, '../support/fixtures/ethereum-client.ts')

test('a staker gets from the template through an upgrade of a package and a doppelganger', {
  timeout: 900_000,
}, async () => {
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const at = (name: string) => join(place.directory, name)
  const environment = { PATH: `${at('bin')}:${process.env['PATH']}`, KEYSTORE_PASSWORD: 'one', HOOK_URL: receiver.url }
  const windlass = async (...words: string[]) => {
    const { exitCode, stdout, stderr } = await place.run(words, { environment })
    return `${exitCode} ${stderr}${stdout}`.replaceAll(/\s+/g, ' ')
  }
  const install = (client: string, version: string) => {
    place.write(
      `bin/${client}`,
      `#!/bin/sh\nCHAIN_ID=0x88bb0 VERSION=${version} exec ${process.execPath} ${standIn} "$@"\n`,
    )
    chmodSync(at(`bin/${client}`), 0o755)
  }
  const addKeystore = (index: number) =>
    place.write(
      `validator_keys/keystore-${index}.json`,
      JSON.stringify({ crypto: {}, pubkey: randomBytes(48).toString('hex') }),
    )
  const edit = (from: string | RegExp, to: string) =>
    place.write('windlass.yaml', place.read('windlass.yaml').replace(from, to))
  const starts = () => place.read('home/data/validators-0/signed').trim().split('\n')
  for (const folder of ['bin', 'validator_keys']) mkdirSync(at(folder))
  install('geth', '1.13.15')
  install('lodestar', '1.50.1')

  await windlass('init', '--from', 'staker')
  expect(await windlass('check')).toContain('has no keystore to sign with')
  addKeystore(0)
  const up = ['up', '--detach', '--free-ports']
  expect(await windlass(...up)).toMatch(/^1 .*validators.feeRecipient is the zero address/)
  edit(/0x0{40}/, `0x${'11'.repeat(20)}`)
  const copies = `{ to: ${at('copies')}, password: { from: env, variable: KEYSTORE_PASSWORD } }`
  edit(
    'client: geth',
    `client: geth\n    observeBlocks: 1\n    backup: { method: copy, stop: true, copies: ${copies} }`,
  )
  expect(await windlass(...up)).toMatch(/^0 .*validators begins to sign with 0x/)
  expect.soft(await windlass('health')).toContain('geth 1.13.15 may not know the last fork of hoodi')

  install('geth', '1.17.10')
  expect.soft(await windlass('deploy')).toMatch(/^0 .*node gets the geth that was installed.*node is backed up first/)
  expect.soft(await windlass('history')).toMatch(/geth 1.13.15, lodestar 1.50.1.*another geth.*geth 1.17.10/)
  expect.soft(await windlass('deploy')).toContain('nothing to do')
  install('geth', '1.13.15')
  expect.soft(await windlass('plan')).toContain('node gets the geth that was installed')
  install('geth', '1.17.10')
  place.write('home/data/node-0/consensus/last-words', '')
  await expect.poll(() => windlass('logs', 'node', '--previous')).toContain('the consensus client ended first')

  addKeystore(1)
  place.write('home/data/validators-0/last-words', 'error: a crash')
  await expect.poll(starts).toEqual(['1 with one', '1 with one'])
  rmSync(at('validator_keys/keystore-1.json'))
  place.write('home/data/validators-0/last-words', 'error: Doppelganger(s) detected')
  await expect
    .poll(() => receiver.messages.find(({ title }) => title.includes('doppelganger'))?.severity)
    .toBe('critical')
  await windlass('restart', 'validators')
  await windlass('down', '--yes')
  edit('network: hoodi', 'network: mainnet')
  expect.soft(await windlass(...up)).toMatch(/^1 .*has the data of hoodi, and mainnet needs empty data/)
  edit('network: mainnet', 'network: hoodi')
  expect.soft(await windlass(...up)).toMatch(/^[1-9] .*has found a doppelganger/)
  expect(starts()).toHaveLength(2)
  expect(await windlass('start', 'validators')).toMatch(/^0 /)
  expect(starts()).toHaveLength(3)
})

import { expect, test } from 'vitest'
import { loadStack } from './load-stack.ts'

const [first = '', second = ''] = ['aa', 'bb'].map((byte) => `0x${byte.repeat(48)}`)
const keystore = (key: string) => JSON.stringify({ crypto: {}, pubkey: key.slice(2) })
const folder = { 'keystore-0.json': keystore(second), [`${first}.json`]: keystore(first), 'deposit_data-1.json': '[]' }

async function load(settings: object, files: Record<string, string> = folder) {
  const validators = {
    kind: 'validator',
    client: 'lodestar',
    network: 'hoodi',
    beaconNodes: ['https://beacon.example.org'],
    keys: { from: 'file', path: 'keys' },
    password: { from: 'env', variable: 'PASSWORD' },
    feeRecipient: '0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266',
    ...settings,
  }
  const text = JSON.stringify({ name: 'staker', components: { validators } })
  const loaded = await loadStack({ path: '/stack.yaml', readFile: async () => text, readJsonFiles: () => files })
  const problems = (loaded.ok ? loaded.warnings : loaded.problems).map(
    ({ severity, message }) => `${severity}: ${message}`,
  )
  return { problems, validators: loaded.ok && loaded.stack.components['validators'] }
}

test('a folder gives a validator its keys, and a list keeps its meaning', async () => {
  expect(await load({})).toMatchObject({
    problems: [],
    validators: { publicKeys: [first, second], keystoreFiles: { [second]: 'keystore-0.json' } },
  })
  expect(await load({ publicKeys: [first] })).toMatchObject({
    problems: [expect.stringMatching(/^warning: .* will not sign.*keystore-0.json/)],
    validators: { publicKeys: [first], keystoreFiles: undefined },
  })
})

test('a stray copy of a keystore changes nothing', async () => {
  expect(await load({}, { ...folder, 'keystore-0 copy.json': keystore(second) })).toEqual(await load({}))
})

test('a keystore in a subfolder does not sign, and is named unless it is a copy', async () => {
  const files = {
    'keystore.json': keystore(first),
    'copy/keystore.json': keystore(first),
    'new/keystore.json': keystore(second),
  }
  expect(await load({}, files)).toMatchObject({
    problems: [expect.stringMatching(/^warning: .* in a subfolder: new$/)],
    validators: { publicKeys: [first] },
  })
})

test.each([
  [/^error: has no keystore/, {}, {}],
  [/^error: .*cannot sign: keystore-1.json/, {}, { ...folder, 'keystore-1.json': '{"crypto":' }],
  [/^error: is missing: a validator without `node`/, { network: undefined }, folder],
  [/^warning: is the address of a precompiled/, { feeRecipient: `0x${'1'.padStart(40, '0')}` }, folder],
  [/^warning: has a wrong checksum/, { feeRecipient: '0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92267' }, folder],
])('reports %s', async (problem, settings, files) => {
  expect((await load(settings, files)).problems).toEqual([expect.stringMatching(problem)])
})

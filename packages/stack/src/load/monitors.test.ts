import { expect, test } from 'vitest'
import { loadStack } from './load-stack.ts'

const address = `0x${'ab'.repeat(20)}`
const amount = { name: 'amount', type: 'uint256' }
const abi = [
  { type: 'event', name: 'Note', inputs: [amount], anonymous: true },
  { type: 'event', name: 'Rate', inputs: [{ name: 'rate', type: 'fixed128x18' }] },
  { type: 'event', name: 'Paid', inputs: [{ name: 'to', type: 'address', indexed: true }, amount] },
  { type: 'function', name: 'pay', inputs: [amount], outputs: [], stateMutability: 'nonpayable' },
  { type: 'function', name: 'pay', inputs: [], outputs: [], stateMutability: 'nonpayable' },
]

function load(monitor: object) {
  const config = { monitors: [{ name: 'vault', address, ...monitor }] }
  const detector = { kind: 'detector', sources: [{ kind: 'external-node', urls: ['http://node.invalid'] }], config }
  const files = new Map([
    ['/project/stack.json', JSON.stringify({ name: 'watch', components: { detector } })],
    ['/project/out/Vault.json', JSON.stringify({ abi })],
    ['/project/Events.json', JSON.stringify(['event Opened()', ...abi.filter(({ name }) => name !== 'Rate')])],
    ['/project/Vault.sol', 'contract Vault {}'],
  ])
  return loadStack({
    path: '/project/stack.json',
    readFile: async (path) => files.get(path) ?? Promise.reject(new Error(path)),
  })
}

test('a release has the signature from an artifact in place of its file', async () => {
  const loaded = await load({ abi: 'out/Vault.json', event: 'Paid' })
  expect(loaded.ok && loaded.stack.components['detector']).toHaveProperty('config.monitors', [
    { name: 'vault', address, event: 'Paid(address indexed to, uint256 amount)' },
  ])
})

test('a release has the events of an ABI that stands alone', async () => {
  const loaded = await load({ address: [address], abi: 'Events.json' })
  expect(loaded.ok && loaded.stack.components['detector']).toHaveProperty('config.monitors', [
    { name: 'vault', address: [address], abi: ['event Opened()', 'event Paid(address indexed to, uint256 amount)'] },
  ])
})

test.each([{ abi: 'out/Vault.json', failed: true }, { decodeWith: ['out/Vault.json'] }])(
  'a release has the functions that %j names in alerts',
  async (monitor) => {
    const loaded = await load(monitor)
    expect(loaded.ok && loaded.stack.components['detector']).toHaveProperty('config.monitors.0.decodeWith', [
      { type: 'function', name: 'pay', inputs: [amount] },
      { type: 'function', name: 'pay', inputs: [] },
    ])
  },
)

test.each([
  [{ decodeWith: ['Vault.sol'] }, 'decodeWith', 'cannot read an ABI from the file Vault.sol'],
  [{ abi: 'Vault.sol' }, 'abi', 'no ABI with events'],
  [{ address: '0x12' }, 'address', '40 hex digits'],
  [{ abi: 'out/Vault.json', event: ['Paid', 'Payed'] }, 'event', 'has no event'],
  [{ event: 'Paid(uint256 amount)', failed: true }, 'failed', 'cannot stand beside'],
  [{ event: 'Paid(uint256 amount)', when: { amount: { changePercent: 5 } } }, 'when.amount', 'needs a `view`'],
  [{ balance: { below: '0.5' } }, 'balance.below', 'whole number'],
  [{ abi: 'out/Vault.json', event: 'Note' }, 'event', 'is anonymous'],
  [{ abi: 'out/Vault.json', event: 'Rate' }, 'event', 'cannot be decoded'],
  [{ abi: 'out/None.json', event: 'Paid' }, 'abi', 'cannot read the file'],
  [{ abi: 'Vault.sol', event: 'Paid' }, 'abi', 'neither an ABI'],
  [{ abi: 'out/Vault.json', event: 'Payed' }, 'event', 'has no event'],
  [{ abi: 'out/Vault.json', function: 'pay' }, 'function', 'several'],
  [{ event: 'Paid' }, 'event', 'not a signature'],
  [{ event: 'Paid(uint256 amount)', when: { amount: { above: '1.5' } } }, 'when.amount', 'not a value'],
  [{ view: 'balanceOf(address) returns (uint256)' }, 'args', 'takes (address)'],
  [{ when: { amount: { above: 1 } } }, 'when', 'needs an `event`'],
])('refuses the monitor %j at its key', async (monitor, key, message) => {
  const problem = { path: `components.detector.config.monitors[0].${key}`, message: expect.stringContaining(message) }
  expect(await load(monitor)).toMatchObject({ ok: false, problems: [problem] })
})

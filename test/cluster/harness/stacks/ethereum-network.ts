import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kubectl } from '../kubectl.ts'
import { applyAll } from '../pods.ts'

export const lodestarImage = 'chainsafe/lodestar:v1.5.1'

const blockForks = ['homestead', 'eip150', 'eip155', 'eip158', 'byzantium', 'constantinople', 'petersburg']
  .concat('istanbul', 'berlin', 'london', 'mergeNetsplit')
  .map((fork) => [`${fork}Block`, 0])
export const genesis = {
  config: { chainId: 1337, ...Object.fromEntries(blockForks), shanghaiTime: 0, terminalTotalDifficulty: 0 },
  difficulty: '0x0',
  gasLimit: '0x1c9c380',
  baseFeePerGas: '0x3b9aca00',
  alloc: { '0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266': { balance: '0x21e19e0c9bab2400000' } },
}
/** Hash of the block 0 that go-ethereum makes of it. */
const genesisHash = '2fb13b98086ee0fd9158b24e29df3dc8e08fd373a7e1d0932b3b1acf011634b0'

export const networkConfig = (slotSeconds = 6) => `SECONDS_PER_SLOT: ${slotSeconds}
ALTAIR_FORK_EPOCH: 0
BELLATRIX_FORK_EPOCH: 0
CAPELLA_FORK_EPOCH: 0
TERMINAL_TOTAL_DIFFICULTY: 0
`

/** These scripts run in the image of Lodestar. Their validators have the well-known keys for tests. */
export const imports = `import { writeFileSync } from 'node:fs'
import { getBeaconConfigFromArgs } from './node_modules/@chainsafe/lodestar/lib/config/beaconParams.js'
import { initDevState } from './node_modules/@lodestar/beacon-node/lib/node/utils/state.js'`

/** Writes a state that stands in for the genesis of mainnet, which Lodestar would download. It is an hour old. */
export const writeStandInState = `${imports}
const { config } = getBeaconConfigFromArgs({ network: 'mainnet' })
writeFileSync('/tmp/genesis.ssz', initDevState(config, 64, { genesisTime: Math.floor(Date.now() / 1000) - 3600 }).state.serialize())`

export const printNetwork = (
  aheadSeconds: number,
  config = networkConfig(),
  file = '/tmp/config.yaml',
  keyCount = 16,
) => `${imports}
import keystores from '@chainsafe/bls-keystore'
import { interopSecretKey } from '@lodestar/state-transition'
writeFileSync('${file}', ${JSON.stringify(config)})
const { config } = getBeaconConfigFromArgs({ network: 'dev', paramsFile: '${file}' })
const quick = { function: 'pbkdf2', params: { dklen: 32, c: 2, prf: 'hmac-sha256', salt: '00'.repeat(32) } }
const keys = await Promise.all(Array.from({ length: ${keyCount} }, async (_, index) => {
  const key = interopSecretKey(index)
  return (await keystores.Keystore.create('password', key.toBytes(), key.toPublicKey().toBytes(), '', null, quick)).toObject()
}))
const genesisTime = Math.floor(Date.now() / 1000) + ${aheadSeconds}
const { state } = initDevState(config, keys.length, { genesisTime, eth1BlockHash: Buffer.from('${genesisHash}', 'hex') })
console.log(JSON.stringify({ keys, state: Buffer.from(state.serialize()).toString('base64') }))`

/**
 * Creates a namespace with the ConfigMap `network` of a chain that begins in `aheadSeconds`, and writes the keystores of
 * its validators to `directory`. Returns the fields of their component.
 */
export async function makeNetwork(namespace: string, directory: string, aheadSeconds: number) {
  await applyAll([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }])
  await kubectl(namespace, 'wait', '--for=create', 'serviceaccount/default', '--timeout=300s')
  const program = ['--command', '--', 'node', '--input-type=module', '--eval', printNetwork(aheadSeconds)]
  const pod = ['genesis', `--image=${lodestarImage}`, '--restart=Never', '--env=LODESTAR_PRESET=minimal']
  await kubectl(namespace, 'run', ...pod, ...program)
  await kubectl(namespace, 'wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/genesis', '--timeout=600s')
  const printed = (await kubectl(namespace, 'logs', 'genesis')).trim().split('\n').at(-1) ?? ''
  const { keys, state }: { keys: { pubkey: string }[]; state: string } = JSON.parse(printed)
  await kubectl(namespace, 'delete', 'pod', 'genesis')
  const data = { 'genesis.json': JSON.stringify(genesis), 'config.yaml': networkConfig() }
  const binaryData = { 'genesis.ssz': state }
  await applyAll([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'network', namespace }, data, binaryData }])
  mkdirSync(join(directory, 'keys'))
  for (const key of keys) writeFileSync(join(directory, `keys/0x${key.pubkey}.json`), JSON.stringify(key))
  writeFileSync(join(directory, 'password'), 'password')
  return {
    publicKeys: keys.map(({ pubkey }) => `0x${pubkey}`),
    keys: { from: 'file', path: join(directory, 'keys') },
    password: { from: 'file', path: join(directory, 'password') },
  }
}

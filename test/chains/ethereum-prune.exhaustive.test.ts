import { execFile, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createPublicClient, type Hex, http, keccak256, numberToBytes, pad, toBytes, toRlp } from 'viem'
import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const hasGeth = spawnSync('geth', ['version']).status === 0

const forks = 'homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london'.split(' ')
const config = {
  chainId: 7,
  ...Object.fromEntries(forks.map((fork) => [`${fork}Block`, 0])),
  shanghaiTime: 0,
  terminalTotalDifficulty: 0,
}
// The lowest base fee, which empty blocks do not change.
const genesis = { config, difficulty: '0x0', gasLimit: '0x1c9c380', baseFeePerGas: '0x7', alloc: {} }

/** Empty blocks from genesis on, each with its hash. */
function* emptyBlocks(count: number) {
  const number = (value: number) => (value === 0 ? new Uint8Array() : numberToBytes(value))
  const [noUncles, noEntries] = [keccak256('0xc0', 'bytes'), keccak256('0x80', 'bytes')]
  const zeros = (size: number) => new Uint8Array(size)
  let hash: Hex = pad('0x')
  for (let height = 0; height <= count; height++) {
    const header: Uint8Array[] = [toBytes(hash), noUncles, zeros(20), noEntries, noEntries, noEntries, zeros(256)]
    header.push(...[0, height, 30_000_000, 0, height].map(number), zeros(0), zeros(32), zeros(8), number(7), noEntries)
    hash = keccak256(toRlp(header, 'bytes'))
    yield { hash, encoded: toRlp([header, [], [], []], 'bytes') }
  }
}

test.skipIf(!hasGeth)(
  'go-ethereum is pruned, and follows its chain afterwards (needs geth)',
  { timeout: 900_000 },
  async () => {
    await using place = await Place.make()
    const port = (offset: number) => place.ports.p2p + offset
    // It keeps the newest 90,000 blocks.
    const blocks = [...emptyBlocks(90_100)]
    place.write('genesis.json', JSON.stringify(genesis))
    writeFileSync(join(place.directory, 'blocks.rlp'), Buffer.concat(blocks.slice(1).map(({ encoded }) => encoded)))
    const geth = (...words: readonly string[]) =>
      promisify(execFile)('geth', [`--datadir=${place.home}/data/node-0/execution`, '--cache=128', ...words], {
        cwd: place.directory,
      })
    await geth('init', 'genesis.json')
    await geth('import', '--nocompaction', 'blocks.rlp')
    const node = {
      kind: 'chain',
      client: 'geth',
      replicas: 1,
      args: ['--cache=128', '--syncmode=full', '--nodiscover', '--maxpeers=0'],
      network: { chainId: 7, slotSeconds: 2, files: '.' },
      ports: { p2p: port(0), rpc: port(1), ws: port(2), metrics: port(3) },
      beacon: {
        client: 'lodestar',
        run: [process.execPath, join(import.meta.dirname, '../support/fixtures/block-maker.ts')],
        ports: { engine: port(4), api: port(5), p2p: port(6), metrics: port(7) },
      },
    }
    place.write(
      'windlass.yaml',
      JSON.stringify({ name: 'eth', components: { node }, environments: { local: { target: 'local' } } }),
    )
    await place.done(['deploy'])
    const client = createPublicClient({ transport: http(`http://127.0.0.1:${port(1)}`) })
    expect(await client.getBlock({ blockNumber: 10n })).toMatchObject({ hash: blocks[10]?.hash })

    await place.done(['prune', 'node-0', '--yes', '--', `--history.chain=50:${blocks[50]?.hash}`])
    await expect(client.getBlock({ blockNumber: 10n })).rejects.toThrow('pruned')
    expect(await client.getBlock({ blockNumber: 50n })).toMatchObject({ hash: blocks[50]?.hash })
  },
)

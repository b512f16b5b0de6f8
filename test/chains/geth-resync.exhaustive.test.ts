import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { serveArchive } from '../../packages/data/testing/archive-server.ts'
import { callNode } from '../support/chains/geth-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const start = `exec geth --dev --dev.period 1 --datadir "$WINDLASS_DATA_DIR" --ipcdisable --cache 64 --http --http.port "$WINDLASS_RPC_PORT"`

test('go-ethereum is rebuilt from an archive of its chain, and not from that of another', async (context) => {
  needsProgram(context, 'geth')
  await using place = await Place.make()
  const { rpc, p2p } = place.ports
  const chain = { kind: 'chain', client: 'custom', facts: 'evm', replicas: 1, signs: false, blockSeconds: 1 }
  const nodeAt = (offset: number) => ({
    ...chain,
    run: ['sh', '-c', start],
    ports: { rpc: rpc + offset, p2p: p2p + offset },
  })
  place.write('windlass.yaml', JSON.stringify({ name: 'geth', components: { node: nodeAt(0), other: nodeAt(10) } }))
  await place.done(['up', '--detach'])
  const firstBlock = () => callNode(rpc, { method: 'eth_getBlockByNumber', params: ['0x1', false] })
  const before = await firstBlock()
  const archiveOf = async (name: string) => {
    await place.done(['stop', name])
    const cwd = `${place.home}/data/${name}-0`
    return serveArchive(execFileSync('tar', ['-c', '--zstd', '.'], { cwd }), { cutsAt: [2_000] })
  }
  using own = await archiveOf('node')
  using foreign = await archiveOf('other')
  await place.done(['start', 'node'])
  place.write('home/data/node-0/geth/jwtsecret', 'ab'.repeat(32))
  const resync = ({ url, sha256 }: typeof own) =>
    outcomeOf(place, ['resync', 'node', '--from', url, '--sha256', sha256, '--yes'])

  expect(await resync(own)).toEqual([0, expect.stringContaining('has passed its gates')])
  expect(place.read('home/data/node-0/geth/jwtsecret')).toBe('ab'.repeat(32))
  expect(await resync(foreign)).toEqual([1, expect.stringContaining('has its old data again')])
  await expect.poll(firstBlock).toEqual(before)
})

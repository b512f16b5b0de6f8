import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { resources } from './harness/stacks/postgres.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

/** A node that adds a block each second. At its first start, it writes its name into its files and votes. */
const program = `process.chdir('/data'); process.on('SIGTERM', () => process.exit())
for (const file of ['key', 'blocks']) if (!fs.existsSync(file)) fs.writeFileSync(file, process.env.WINDLASS_NAME.slice(-6) + ' ')
if (!fs.existsSync('voted')) fs.writeFileSync('vote', JSON.stringify({ height: 10 + Number(process.env.WINDLASS_NAME.at(-1)) }))
fs.writeFileSync('voted', '')
http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: url }))).listen(8080)`

const node = {
  kind: 'chain',
  client: 'custom',
  facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
  image: 'node:24-bookworm-slim',
  pod: { command: ['node', '-e', program], preStopSeconds: 1 },
  replicas: 2,
  quorum: 'none',
  blockSeconds: 1,
  ports: { rpc: 8080 },
  storage: { size: '1Gi', reclaim: 'Delete' },
  resources,
  signs: true,
  lastVote: 'vote',
  ownFiles: ['key'],
  backup: { ...unscheduled, method: 'snapshot', image: 'backup-tools:1' },
}

test('a signer keeps its key and its newest vote through a resync, an undo and a restore', {
  tags: 'rare',
}, async () => {
  await using place = await CommandPlace.make({ stack: { components: { node } } })
  const inNode = (script: string) =>
    kubectl(place.namespace, 'exec', 'tested-node-0', '--', 'sh', '-c', `cd /data; ${script}`)
  const files = async () => (await inNode('cat key blocks vote').catch(String)).trim()
  await place.ends(0, 'deploy')
  await place.ends(0, 'backup')
  const { stderr } = await place.ends(0, 'resync', 'node-0', '--from', 'node-1', '--yes')
  expect(stderr).toContain('taking a snapshot of tested-node-1')
  expect(await files()).toBe('node-0 node-1 {"height":10}')

  await inNode(`echo '{"height":20}' >vote`)
  await place.ends(0, 'resync', 'node-0', '--undo', '--yes')
  await expect.poll(files).toBe('node-0 node-0 {"height":20}')

  await inNode('echo later >blocks')
  await place.ends(0, 'restore', 'node-0', '--yes')
  expect(await files()).toBe('node-0 node-0 {"height":20}')

  await inNode('mkdir wasm; echo code >wasm/code')
  execFileSync(
    'sh',
    ['-c', 'printf "file " >blocks; head -c 9000000 /dev/urandom >voted; tar -cf chain.tar blocks voted'],
    { cwd: place.directory },
  )
  expect((await place.ends(1, 'resync', 'node-0', '--from', 'chain.tar', '--yes')).stderr).toContain(
    'The source lacks wasm',
  )
  await place.ends(0, 'resync', 'node-0', '--keep-dir', 'wasm', '--yes')
  expect([await files(), (await inNode('cat wasm/code')).trim()]).toEqual(['node-0 file {"height":20}', 'code'])

  await inNode('rm vote')
  expect((await place.ends(1, 'restore', 'node-0', '--yes')).stderr).toContain('ROLLOUT_VOTE_MISSING')
  expect((await place.rows()).find(({ replica }) => replica === 'tested-node-0')?.readiness.reason).toBe(
    'StoppedByUser',
  )
  const left = await Promise.all(
    ['pods', 'secrets', 'persistentvolumeclaims'].map((kind) => place.names('/api/v1', kind)),
  )
  expect(left.flat().filter((name) => /-(donor|carry|survey)$/.test(name))).toEqual([])
})

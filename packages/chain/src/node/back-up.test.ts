import { copyFile, readdir, rename, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { startTestNode, temporaryDirectory } from '../../testing/start-test-node.ts'
import { backUpNode } from './back-up.ts'
import { restoreSnapshot } from './restore-snapshot.ts'

const { signal } = new AbortController()

test('a new node that starts from the backup of a running node follows its chain', async () => {
  await using opened = new AsyncDisposableStack()
  const { path } = opened.use(await temporaryDirectory())
  const node = opened.use(await startTestNode({ name: 'node-0', dataDir: join(path, 'node-0') }))
  await node.until(({ height }) => height >= 2)
  const directory = join(path, 'backups')
  const options = { source: node.metrics.url, directory, keep: 1, signal }
  // Another chain keeps its backups in the same directory, beside files of other programs.
  const other = opened.use(await startTestNode({ name: 'other', dataDir: join(path, 'other') }))
  await other.until(({ height }) => height >= 1)
  const ofOther = await backUpNode({ ...options, source: other.metrics.url })
  await other[Symbol.asyncDispose]()
  await writeFile(join(directory, 'database.snapshot'), 'of another program')
  const first = await backUpNode(options)
  await node.until(({ height }) => height > first.height)
  const second = await backUpNode(options)
  expect(second.deleted).toEqual([basename(first.file)])
  const kept = ['database.snapshot', basename(ofOther.file), basename(second.file)]
  expect((await readdir(directory)).toSorted()).toEqual(kept.toSorted())

  const dataDir = join(path, 'node-1')
  await restoreSnapshot({ dataDir, file: second.file, trustedHash: second.hash, signal })
  const bootstrapPeers = node.network.addresses.slice(0, 1)
  const follower = opened.use(await startTestNode({ name: 'node-1', dataDir, mining: false, bootstrapPeers }))
  expect((await follower.status()).height).toBeGreaterThanOrEqual(second.height)
  const status = await follower.until(({ height, peers }) => height > second.height && peers.length > 0)
  expect(status.peers.map(({ chain }) => chain)).not.toContain('refused')
})

test('the new backup stays although the name of an older one sorts after it', async () => {
  await using opened = new AsyncDisposableStack()
  const { path } = opened.use(await temporaryDirectory())
  const node = opened.use(await startTestNode({ name: 'node-0', dataDir: join(path, 'node-0') }))
  await node.until(({ height }) => height >= 1)
  const directory = join(path, 'backups')
  const options = { source: node.metrics.url, directory, keep: 1, signal }
  const first = await backUpNode(options)
  await rename(first.file, join(directory, `2999-01-01T00-00-00Z-block-${first.height}.snapshot`))
  const second = await backUpNode(options)
  expect(await readdir(directory)).toEqual([basename(second.file)])
})

test('the last backup from before the chain lost its blocks stays for a year', async () => {
  await using temporary = await temporaryDirectory()
  await using node = await startTestNode({ name: 'node-0', dataDir: join(temporary.path, 'node-0') })
  await node.until(({ height }) => height >= 1)
  const directory = join(temporary.path, 'backups')
  const options = { source: node.metrics.url, directory, keep: 1, signal }
  const first = await backUpNode(options)
  const nameOf = (daysAgo: number, height: number) =>
    `${new Date(Date.now() - daysAgo * 86_400_000).toISOString().slice(0, 10)}T00-00-00Z-block-${height}.snapshot`
  const lastBeforeLoss = nameOf(20, 8_000)
  for (const name of [nameOf(400, 9_000), nameOf(30, 7_000), lastBeforeLoss, nameOf(10, 1)])
    await copyFile(first.file, join(directory, name))
  const second = await backUpNode(options)
  expect((await readdir(directory)).toSorted()).toEqual([lastBeforeLoss, basename(second.file)])
})

test('a backup of an unreachable node fails, and the message names the address', async () => {
  await using directory = await temporaryDirectory()
  const source = 'http://127.0.0.1:1'
  await expect(backUpNode({ source, directory: directory.path, keep: 1, signal })).rejects.toMatchObject({
    code: 'CHAIN_BACKUP_FAILED',
    message: expect.stringContaining(source),
  })
  expect(await readdir(directory.path)).toEqual([])
})

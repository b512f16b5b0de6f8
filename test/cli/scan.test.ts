import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shop, stranger } from '../../packages/detect/testing/small-chain.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { VaultChain } from '../../packages/detect/testing/vault-chain.ts'
import { FaultyProvider } from '../support/chains/faulty-provider.ts'
import { RunningCommand } from '../support/harness/running-command.ts'

const scan = (directory: string, ...words: string[]) =>
  new RunningCommand({ directory, arguments: ['scan', ...words] }).ended

test('the first command of the manual prints what the manual shows, and stores nothing', async () => {
  await using directory = await temporaryDirectory()
  const page = readFileSync(new URL('../../docs/detector/scan.md', import.meta.url), 'utf8')
  const [, words = '', shown = ''] = /^ {4}\$ windlass scan (.*)\n((?: {4}.*\n|\n)*)/m.exec(page) ?? []
  const { exitCode, stdout } = await scan(directory.path, ...words.split(' '))
  expect(stdout.trim().split(/\s+/)).toEqual(shown.trim().split(/\s+/))
  expect(exitCode).toBe(6)
  expect(readdirSync(directory.path)).toEqual([])
})

test('a scan takes the monitors and the secret addresses of the stack file', async () => {
  await using directory = await temporaryDirectory()
  const chain = new VaultChain()
  await using provider = await FaultyProvider.start(chain)
  const hash = chain.pay(shop, stranger('5'), 0.9)
  const detector = {
    kind: 'detector',
    secrets: { node: { from: 'file', path: 'node.url' } },
    sources: [{ kind: 'external-node', urlSecret: ['node'], chainId: 8453 }],
    config: { forest: { trees: 2 }, monitors: [{ name: 'vault', address: shop }] },
  }
  writeFileSync(join(directory.path, 'node.url'), provider.url)
  writeFileSync(join(directory.path, 'windlass.yaml'), JSON.stringify({ name: 'watch', components: { detector } }))
  const { stdout } = await scan(directory.path, '--last', '3', '--json')
  expect(JSON.parse(stdout)).toMatchObject({ alerts: [{ hash, monitors: ['vault'] }], blocks: 3, isComplete: true })
  expect(await scan(directory.path, '90..100')).toMatchObject({ exitCode: 0 })
  expect(await scan(directory.path, shop)).toMatchObject({ exitCode: 64, stderr: expect.stringContaining('--address') })
})

test('an interrupted scan does not promise to continue', async () => {
  await using directory = await temporaryDirectory()
  const chain = new VaultChain()
  chain.head = 10_000_000
  await using provider = await FaultyProvider.start(chain)
  const command = new RunningCommand({
    directory: directory.path,
    arguments: ['scan', '0..latest', '--node', provider.url],
  })
  chain.fault = () => {
    chain.fault = undefined
    command.signal('SIGINT')
    return undefined
  }
  expect(await command.ended).toMatchObject({ exitCode: 130, stderr: expect.stringContaining('from the beginning') })
})

import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { undoneBlocksPath } from '@windlass/interfaces/alert-text'
import * as AbiEvent from 'ox/AbiEvent'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FakeNode } from '../testing/fake-node.ts'
import { runDetector } from '../testing/running-detector.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'

const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 60_000, interval: 50 })

/** Starts a detector that has raised two alerts in block 3, with a receiver that ignores an ID that it knows. */
async function afterTwoAlerts(chainId: number | undefined) {
  const resources = new AsyncDisposableStack()
  onTestFinished(() => resources.disposeAsync())
  const directory = resources.use(await temporaryDirectory())
  const node = resources.use(await FakeNode.start({ transactions: 2 })).mine(3)
  const address = `0x${'ab'.repeat(20)}`
  node.chainId = chainId
  node.logs = [{ address, topics: [AbiEvent.getSelector('event Moved()')], data: '0x' }]
  node.refused.set('eth_getCode', -32601)

  const typesById = new Map<unknown, string>()
  const receiver = createServer(async (request, response) => {
    typesById.set(request.headers['webhook-id'], Object(await json(request)).type)
    response.end()
  })
  await once(resources.use(receiver).listen(0, '127.0.0.1'), 'listening')
  const secretFile = join(directory.path, 'secret')
  await writeFile(secretFile, 'a secret of the receiver')

  const detector = await runDetector({
    dataDir: directory.path,
    settings: {
      sources: [{ kind: 'node', urls: [node.url], pollIntervalMs: 50 }],
      training: { source: 'live', minTransactions: 2 },
      monitors: [{ name: 'moves', address, event: 'Moved()' }],
      webhooks: [{ url: `http://127.0.0.1:${Object(receiver.address()).port}`, secretFile, withdrawals: true }],
    },
  })
  resources.use(detector)
  const received = (type: string) => [...typesById.values()].filter((one) => one === type).length
  const listed = async () => (await detector.anomalies('?monitor=moves')).anomalies
  await eventually(async () => expect([received('alert'), (await listed()).length]).toEqual([2, 2]))
  const block = node.chain[3]
  const undone = async () => Object((await detector.get(`${undoneBlocksPath}?hashes=${block?.hash}`)).body).undone
  return { node, block, received, listed, undone }
}

test.each([31337, 1, undefined])('transactions that a reset chain with ID %s repeats raise new alerts', async (id) => {
  const { node, block, received, listed } = await afterTwoAlerts(id)
  node.recreate('other').mine(1, 'other')
  const transactions = block?.transactions.map((one) => ({ ...one, blockNumber: '0x1' }))
  Object.assign(Object(node.chain[1]), { transactions })
  const alert = { blockHash: node.chain[1]?.hash }
  await eventually(async () => {
    expect(await listed()).toMatchObject([alert, alert])
    expect([received('alert'), received('alert.withdrawn')]).toEqual([4, 2])
  })
})

test('a reset ends the alerts that are not repeated: in the list, for webhooks and for the watcher', async () => {
  const { node, block, received, listed, undone } = await afterTwoAlerts(31337)
  node.recreate('other')
  await eventually(async () => {
    expect(await listed()).toEqual([])
    expect(received('alert.withdrawn')).toBe(2)
    expect(await undone()).toEqual([block?.hash])
  })
})

test.each([
  ['another network', 100, 31337],
  ['a dev chain with the ID of a public one', 1, 1],
])('a switch to %s ends no alert', async (_, before, after) => {
  const { node, received, listed, undone } = await afterTwoAlerts(before)
  node.chainId = after
  node.recreate('other').mine(1, 'other')
  await eventually(async () => expect([received('alert'), (await listed()).length]).toEqual([4, 4]))
  expect(received('alert.withdrawn')).toBe(0)
  expect(await undone()).toEqual([])
})

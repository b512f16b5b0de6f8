import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as AbiFunction from 'ox/AbiFunction'
import { expect, test } from 'vitest'
import { shop, stranger, wallet } from '../../testing/small-chain.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { VaultChain, withdrawn } from '../../testing/vault-chain.ts'
import type { Monitor } from '../schemas/monitor-config.ts'
import { type ScanOptions, scan } from './scan.ts'
import type { ScanNote } from './scan-notes.ts'

const { signal } = new AbortController()
const safe = stranger('7')
const pause = { function: 'pause()' }
const pruned = { error: { code: -32000, message: 'historical state is not available' } }

async function scanned(source: Pick<ScanOptions, 'input' | 'node'>, conditions: readonly Partial<Monitor>[]) {
  const notes: ScanNote[] = []
  const monitors = conditions.map((condition) => ({ name: 'vault', address: shop, ...condition }))
  const settings = { forest: { trees: 2 }, accounts: 1_024, monitors }
  const alerts = await Array.fromAsync(scan({ ...source, settings, onNote: (note) => notes.push(note), signal }))
  const textOf = (some: readonly ScanNote[]) => some.map(({ text }) => text).join('\n')
  return { alerts, notes: textOf(notes), missed: textOf(notes.filter(({ isIncomplete }) => isIncomplete)) }
}

function scanChain(chain: VaultChain, ...conditions: Partial<Monitor>[]) {
  return scanned({ input: { kind: 'range', from: 101 }, node: chain.access }, conditions)
}

/** Scans a CSV file of transactions to the vault, which has these columns besides the common ones. */
async function scanTable([columns, ...rows]: readonly string[], ...conditions: Partial<Monitor>[]) {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.csv')
  const lines = rows.map((row, index) => `0x${'a'.repeat(63)}${index},100,1735016200,${wallet},${shop},${row}`)
  await writeFile(path, [`Transaction Hash,Blockno,UnixTimestamp,From,To,${columns}`, ...lines].join('\n'))
  return await scanned({ input: { kind: 'file', path } }, conditions)
}

function traceOfPause(error?: string) {
  const inner = { type: 'CALL', from: safe, to: shop, input: AbiFunction.getSelector('function pause()'), error }
  return { result: [{ result: { type: 'CALL', from: wallet, to: safe, calls: [inner] } }] }
}

test("Etherscan's transactions show failures but no calldata, even beside a payment", async () => {
  const table = ['Value_IN(ETH),Value_OUT(ETH),TxnFee(ETH),Status,Method', '5,0,0.001,,Transfer', '0,0,0.001,,Pause']
  const { missed, notes } = await scanTable(table, pause, { failed: true })
  expect(missed).toContain('cannot match calls')
  expect(notes).not.toMatch(/cannot match failures|callTraces/)
  expect(await scanTable(table.slice(0, 2), pause)).toMatchObject({ missed: '' })
})

test('token transfers show no failures, and --address is advised only without monitors', async () => {
  const table = ['TokenValue,ContractAddress,TokenSymbol', '500,0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48,USDC']
  const { missed, notes } = await scanTable(table, { failed: true })
  expect(missed).toContain('cannot match failures')
  expect(notes).not.toContain('--address')
  expect((await scanTable(table)).notes).toContain('--address')
})

test.each([
  ['TokenValue,ContractAddress,TokenSymbol', '500,0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48,USDC', true],
  ['value,gas,gas_price,nonce,input', '0,21000,1,0,0x', false],
])('receipts beside a table with %s (%s) leave failures unseen: %s', async (columns, row, isIncomplete) => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const hash = `0x${'a'.repeat(64)}`
  await writeFile(
    join(path, 'rows.csv'),
    `hash,block_number,timestamp,from,to,${columns}\n${hash},100,1735016200,${wallet},${shop},${row}`,
  )
  await writeFile(
    join(path, 'receipts.csv'),
    `transaction_hash,block_number,cumulative_gas_used,gas_used,status\n${hash},100,21000,21000,1`,
  )
  const { missed } = await scanned({ input: { kind: 'file', path } }, [{ failed: true }])
  expect(missed.includes('cannot match failures')).toBe(isIncomplete)
})

test.each([undefined, 'execution reverted'])('an inner call with the error %s has one caller', async (error) => {
  const chain = new VaultChain()
  chain.withdraw(shop, wallet)
  chain.fault = ({ method }) => (method === 'debug_traceBlockByHash' ? traceOfPause(error) : undefined)
  const [alert] = (await scanChain(chain, { event: withdrawn }, pause, { failed: true })).alerts
  expect(alert?.addresses?.filter(({ role }) => role !== 'contract')).toMatchObject([
    { role: 'caller', address: safe },
    { role: 'sender', address: alert?.from },
  ])
})

test('blocks that are too old to trace need an archive node, and hide no later inner call', async () => {
  const chain = new VaultChain()
  const hashes = Array.from({ length: 20 }, () => chain.mine({ to: safe }))
  chain.fault = ({ method, params }) => {
    if (method !== 'debug_traceBlockByHash') return undefined
    return String(params[0]).endsWith(chain.head.toString(16)) ? traceOfPause() : pruned
  }
  const { alerts, missed, notes } = await scanChain(chain, pause)
  expect(alerts).toMatchObject([{ hash: hashes.at(-1) }])
  expect(missed).toMatch(/archive node.*19 blocks/s)
  expect(notes).not.toMatch(/returns no call traces|callTraces/)
})

test.each([
  { name: 'a new contract', earlier: { result: '0x' }, codeAt: 180, activeAt: 290, heights: ['220'], note: /^$/ },
  { name: 'a wallet', earlier: { result: '0x' }, codeAt: Infinity, activeAt: 290, heights: ['140'], note: /^$/ },
  { name: 'pruned state', earlier: pruned, codeAt: 280, activeAt: 200, heights: ['240'], note: /archive node/ },
  { name: 'early activity', earlier: pruned, codeAt: 280, activeAt: 120, heights: ['160'], note: /^$/ },
])(
  'a silence counts once its address is known to exist: $name',
  async ({ earlier, codeAt, activeAt, heights, note }) => {
    const chain = new VaultChain()
    chain.head = activeAt - 1
    chain.withdraw(shop, wallet)
    chain.head = 300
    chain.fault = ({ method, params }) => (method === 'eth_getCode' && Number(params[1]) < codeAt ? earlier : undefined)
    const { alerts, missed } = await scanChain(chain, { silentSeconds: 10 })
    expect(alerts.map(({ blockNumber }) => blockNumber)).toEqual(heights)
    expect(missed).toMatch(note)
  },
)

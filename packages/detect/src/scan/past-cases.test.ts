import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shop, stranger, wallet, word } from '../../testing/small-chain.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { readPastCases } from './past-cases.ts'

const header = 'hash,time,from,to,asset,token_value,is_fraud'
const hashOf = (id: number) => `0x${word(`0x${id}`)}`
const row = (id: number, label: string) => `${hashOf(id)},${1_700_000_000 + id},${wallet},${shop},USDC,9500,${label}`

async function read(lines: readonly string[], label?: 'attack', ownAddresses?: { name: string; address: string }[]) {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'cases.csv')
  await writeFile(path, lines.join('\n'))
  return await readPastCases({
    file: { kind: 'file', path },
    label,
    ownAddresses,
    signal: new AbortController().signal,
  })
}

test('reads who gained and what was paid in the labelled rows of a ledger', async () => {
  const lines = [header, row(1, 'yes'), row(2, ''), row(3, '0')]
  expect(await read(lines)).toMatchObject([
    { label: 'attack', transaction: { beneficiary: shop } },
    { label: 'benign', transaction: { payments: [{ from: wallet, to: shop, amount: '9500', name: 'USDC' }] } },
  ])
  expect(await read(lines, 'attack')).toMatchObject([{ hash: hashOf(1) }])
})

test('money that an own address only forwards is its payment', async () => {
  const arrival = `${hashOf(1)},1700000001,${stranger('5')},${wallet},USDC,9500,yes`
  expect(await read([header, arrival, row(1, 'yes')], 'attack', [{ name: 'wallet', address: wallet }])).toMatchObject([
    { transaction: { payments: [{ from: wallet, to: shop, amount: '9500' }] } },
  ])
})

test('reads a list of hashes', async () => {
  expect(await read(['hash', hashOf(1)], 'attack')).toEqual([{ hash: hashOf(1), label: 'attack' }])
})

test.each([
  [/3 has the unknown label "maybe"/, [header, row(1, '1'), row(2, 'maybe')]],
  [/3 contradicts/, [header, row(1, '1'), row(1, '0')]],
  [/2 has no valid transaction hash/, ['hash,label', '0x12,attack']],
  [/2 has no label/, ['hash,note', `${hashOf(1)},stolen`]],
  [/no row with a label/, [header, row(1, '')]],
  [/no label was imported/, ['a,b', '1,2']],
  [/more than 5000 cases/, [header, ...Array.from({ length: 5_001 }, (_, id) => row(id, '0'))]],
])('refuses a file with %s', async (message, lines) => {
  await expect(read(lines)).rejects.toThrow(message)
})

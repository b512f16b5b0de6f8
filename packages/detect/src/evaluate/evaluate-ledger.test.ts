import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { type LedgerRow, ledgerText, walletMonth } from '../../testing/wallet-chain.ts'
import { evaluateLabelled } from './evaluate-labelled.ts'
import { readLabelled } from './read-labelled.ts'

const month = walletMonth(1_500)
const frauds = new Set(month.filter((_, index) => index % 50 === 25).map(({ hash }) => hash))
const label = ({ hash }: LedgerRow) => Number(frauds.has(hash))

async function evaluated(text: string) {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'ledger.csv')
  await writeFile(path, text)
  const rows = await readLabelled(path, undefined)
  const report = rows && evaluateLabelled(rows, [1], 50)
  return { ...report, ofBoostedTrees: report?.methods.at(-1)?.rocAuc.mean }
}

test('the features of a detector find frauds by their amounts of tokens', async () => {
  const report = await evaluated(
    ledgerText(
      month.map((row) => (label(row) ? { ...row, dollars: 9_500 } : row)),
      { label },
    ),
  )
  expect(report.isDeployable).toBe(true)
  expect(report.ofBoostedTrees).toBeGreaterThan(0.95)
})

test('a column that a detector does not see is used only in a result that says so', async () => {
  const byHash = ({ hash }: LedgerRow) => Number(hash.endsWith('0'))
  const risk = (row: LedgerRow) => 1 + byHash(row)
  expect((await evaluated(ledgerText(month, { label: byHash, risk }))).ofBoostedTrees).toBeLessThan(0.7)
  expect(await evaluated(['risk,label', ...month.map((row) => [risk(row), byHash(row)])].join('\n'))).toMatchObject({
    ofBoostedTrees: 1,
    isDeployable: false,
    notes: [expect.stringContaining('cannot be deployed')],
  })
})

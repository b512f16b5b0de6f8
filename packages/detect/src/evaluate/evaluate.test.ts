import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { evaluate } from './evaluate.ts'
import { htmlReport } from './html-report.ts'

const options = { label: undefined, alertsPerDay: 50, seeds: 2, signal: new AbortController().signal }

/** Creates labelled rows in which the value determines the label. The time leaks it, and only one class has zeros. */
function table(separator: string): string {
  const rows = Array.from({ length: 400 }, (_, row) => {
    const isFraud = row % 4 === 0
    const value = isFraud && row % 8 === 0 ? 0 : (isFraud ? 1_000 : 10) + ((row * 7) % 13)
    return [1_600_000_000 + row, value, (row * 31) % 97, Number(isFraud)].join(separator)
  })
  return [['<b>time</b>', 'value', 'noise', 'class'].join(separator), ...rows].join('\n')
}

test('ranks a labelled table without leaking columns, and escapes its markup in the report', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  await writeFile(path, table(','))
  const evaluation = await evaluate({ ...options, path })
  if (evaluation.kind !== 'labelled') throw new TypeError('it was not read as labelled data')
  expect(evaluation.notes).toEqual([
    'not used as features: <b>time</b>',
    'rows with value 0 are left out: only one class has them',
    expect.stringContaining('cannot be deployed'),
  ])
  const boosted = evaluation.methods.find(({ method }) => method === 'boosted trees, all labels')
  expect(boosted?.rocAuc.least).toBeGreaterThan(0.99)
  const page = htmlReport(evaluation)
  expect(page).toContain('<svg')
  expect(page).not.toContain('<b>time')
  expect(page).not.toMatch(/https?:|src=/)
})

test('finds manual payments by victims of fraud among those of programs, without labels', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  const rows = Array.from({ length: 1_000 }, (_, row) => {
    const isFraud = row % 20 === 0
    const amount = isFraud ? `${1 + (row % 7)}e+18` : `${(row + 1) * 7_654_321_987_654_321}`
    return [1_600_000_000 + row, amount, isFraud ? 21_000 : 90_000, isFraud ? 21e9 : 2e10 + row, Number(isFraud)]
  })
  await writeFile(path, ['timestamp,value,gas,gas_price,class', ...rows].join('\n'))
  const evaluation = await evaluate({ ...options, path })
  if (evaluation.kind !== 'labelled') throw new TypeError('it was not read as labelled data')
  const detector = evaluation.methods.find(({ method }) => method === 'the detector, no labels')
  expect(detector?.rocAuc.least).toBeGreaterThan(0.95)
})

test('reads labels in words', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  const words = table(',').replaceAll(/,1$/gm, ',attack').replaceAll(/,0$/gm, ',Benign')
  await writeFile(path, words)
  expect(await evaluate({ ...options, path })).toMatchObject({ kind: 'labelled', anomalies: 25 })
})

test('rejects an invalid label with its row', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  await writeFile(path, `${table(',')}\n1600000400,5,5,maybe`)
  await expect(evaluate({ ...options, path })).rejects.toMatchObject({
    code: 'DETECT_LABELS_UNREADABLE',
    message: expect.stringContaining('line 402: "maybe" is not a label'),
  })
})

/** Creates accounts in two quarters. Every third one collects payments and sends everything on at once. */
function accountTables(): Readonly<Record<string, string>> {
  const address = (number: number) => `0x${number.toString(16).padStart(40, '0')}`
  const accounts = Array.from({ length: 240 }, (_, account) => ({
    account: address(account),
    isFraud: account % 3 === 0,
    quarter: account % 2 === 0 ? '2019Q1' : '2019Q2',
    startedAt: Date.UTC(2019, account % 2 === 0 ? 1 : 4) / 1_000 + account,
  }))
  const transactions = accounts.flatMap(({ account, isFraud, startedAt }, index) =>
    Array.from({ length: 6 + (index % 5) }, (_, step) => {
      const isSent = isFraud ? step === 5 : step % 2 === 1
      const [from, to] = isSent ? [account, address(9_000)] : [address(10_000 + (isFraud ? step : 0)), account]
      const at = startedAt + step * (isFraud ? 60 : 40_000)
      return [account, at, from, to, `${(step + 1) * 1e17}`, 21_000, 0, '', ''].join(',')
    }),
  )
  return {
    'samples.csv': ['account,quarter,label', ...accounts.map((one) => [one.account, one.quarter, Number(one.isFraud)])]
      .map(String)
      .join('\n'),
    'transactions.csv.gz': [
      'account,timestamp,from,to,value,gas_used,is_error,selector,created_contract',
      ...transactions,
    ].join('\n'),
    'token_transfers.csv.gz': 'account,timestamp,from,to,value,token,decimals',
  }
}

test('ranks held-out accounts by their activity', async () => {
  await using directory = await temporaryDirectory()
  for (const [name, content] of Object.entries(accountTables())) await writeFile(join(directory.path, name), content)
  const evaluation = await evaluate({ ...options, path: directory.path })
  if (evaluation.kind !== 'labelled') throw new TypeError('it was not read as labelled data')
  expect(evaluation).toMatchObject({ rows: 240, anomalies: 80 })
  expect(evaluation.methods[0]?.rocAuc.least).toBeGreaterThan(0.95)
  await writeFile(join(directory.path, 'samples.csv'), 'account,quarter,label\n0x1,spring,1')
  await expect(evaluate({ ...options, path: directory.path })).rejects.toMatchObject({
    code: 'DETECT_LABELS_UNREADABLE',
    message: expect.stringContaining('samples.csv, line 2: quarter'),
  })
})

import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { checkTable } from './check-table.ts'

test('the manual lists every row; `--update` rewrites its table', async () => {
  const page = fileURLToPath(new URL('../../../../../docs/reference/verdicts.md', import.meta.url))
  const rows = Object.entries(checkTable).map(([kind, { subject, lifetime, meaning, next, isCheckableByHand }]) => {
    const step = isCheckableByHand ? `${next} (\`--checked\`)` : next
    return `| \`${kind}\` | ${subject} | ${lifetime} | ${meaning} | ${step} |\n`
  })
  const table = /(?<=\| kind \| subject \| lifetime .*\n\|[-|]+\n)(\|.*\n)*/
  const text = readFileSync(page, 'utf8')
  expect(text).toMatch(table)
  await expect(text.replace(table, () => rows.join(''))).toMatchFileSnapshot(page)
})

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { appendixPages, withTables } from '../../scripts/generate/appendix.ts'

const root = join(import.meta.dirname, '../..')
const read = (page: string) => readFileSync(join(root, page), 'utf8')

test('`npm run docs` knows exactly the pages that have generated parts', () => {
  const marked = globSync('docs/**/*.md', { cwd: root }).filter((page) => /^<!-- table /m.test(read(page)))
  expect(marked.toSorted()).toEqual(appendixPages.toSorted())
})

test.each(appendixPages)('%s is what `npm run docs` writes', (page) => {
  expect(read(page)).toBe(withTables(read(page)))
})

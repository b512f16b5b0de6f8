/**
 * Writes the generated parts of the manual: `npm run docs`.
 *
 * Each part is between `<!-- table NAME -->` and `<!-- end -->`. The text around them is written by hand.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandReference, consentsTable, sharedOptionsTable } from './command-tables.ts'
import { maturityTable } from './maturity-table.ts'
import { causesTable, decisionsTable, errorEntries, openChecksTable } from './problem-tables.ts'
import { settingsTable } from './stack-tables.ts'

/** The pages with generated parts, relative to the repository. */
export const appendixPages = [
  'docs/errors.md',
  'docs/operate/roll-back.md',
  'docs/reference/causes.md',
  'docs/reference/commands.md',
  'docs/reference/maturity.md',
  'docs/reference/node.md',
  'docs/reference/stack.md',
  'docs/reference/verdicts.md',
]

const generators: Readonly<Record<string, () => string>> = {
  causes: causesTable,
  consents: consentsTable,
  decisions: decisionsTable,
  errors: errorEntries,
  maturity: maturityTable,
  openChecks: openChecksTable,
  sharedOptions: sharedOptionsTable,
}

/** Returns the text of a page with all its generated parts up to date. */
export function withTables(page: string): string {
  return page.replaceAll(
    /(<!-- table (.+) -->\n)[\s\S]*?(<!-- end -->)/g,
    (_, begin: string, name: string, end: string) => `${begin}\n${generate(name)}\n\n${end}`,
  )
}

function generate(name: string): string {
  const [first, ...words] = name.split(' ')
  if (first === 'windlass') return commandReference(words.join(' '))
  return generators[name]?.() ?? settingsTable(name)
}

if (import.meta.main) {
  for (const page of appendixPages) {
    const file = join(import.meta.dirname, '../..', page)
    writeFileSync(file, withTables(readFileSync(file, 'utf8')))
  }
}

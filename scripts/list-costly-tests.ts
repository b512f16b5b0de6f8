/** list-costly-tests.ts REPORT: writes the list of the test files that `npm run test:quick` leaves out. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readTestReport } from './test-report.ts'

/** The cheapest files may take this share of the time of all tests of packages. A share does not depend on the machine. */
const quickShare = 0.04

const files = readTestReport(process.argv[2] ?? '')
  .filter(({ name }) => name.startsWith('packages/'))
  .map(({ name, startTime, endTime, assertionResults }) => ({
    name,
    costMs: endTime - startTime,
    isMeasured: assertionResults.every(({ status }) => status === 'passed'),
  }))
  .toSorted((a, b) => a.costMs - b.costMs)

let budgetMs = quickShare * files.reduce((sum, { costMs }) => sum + costMs, 0)
const costly: string[] = []
for (const { name, costMs, isMeasured } of files) {
  if (isMeasured && costMs <= budgetMs) budgetMs -= costMs
  else costly.push(name)
}
writeFileSync(join(import.meta.dirname, '../test/harness/costly-tests.txt'), `${costly.toSorted().join('\n')}\n`)

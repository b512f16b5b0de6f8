/**
 * count-tests.ts REPORT [PATTERN]: prints how many tests have passed and how many have failed.
 *
 * A skipped test counts as failed, unless the path of its file matches the pattern. So does a file that could not be loaded.
 */
import { readTestReport } from './test-report.ts'

const [report = '', maySkip] = process.argv.slice(2)
let passed = 0
let failed = 0
for (const file of readTestReport(report)) {
  if (file.status === 'failed' && file.assertionResults.length === 0) failed++
  for (const { status, fullName } of file.assertionResults) {
    if (status === 'passed') passed++
    else if (status === 'failed') failed++
    else if (!maySkip || !new RegExp(maySkip).test(file.name)) {
      process.stderr.write(`FAILED: unexpected skip in ${file.name}: ${fullName}\n`)
      failed++
    }
  }
}
process.stdout.write(`${passed} ${failed}\n`)

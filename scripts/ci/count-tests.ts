/**
 * count-tests.ts REPORT [PATTERN] [DEFERRED]: prints how many tests have passed and how many have failed, and names the failures on stderr.
 *
 * A skipped test counts as failed, unless the path of its file matches the pattern. So does a file that could not be loaded.
 * With DEFERRED, the files that have skipped tests are listed there instead. Only their failures count, because they will run again.
 */
import { appendFileSync } from 'node:fs'
import { readTestReport } from './test-report.ts'

const [report = '', maySkip, deferredList = ''] = process.argv.slice(2)
let passed = 0
let failed = 0

function reportFailure(description: string): void {
  process.stderr.write(`FAILED: ${description}\n`)
  failed++
}

for (const file of readTestReport(report)) {
  if (file.status === 'failed' && file.assertionResults.length === 0) reportFailure(file.name)
  const isDeferred =
    deferredList !== '' && file.assertionResults.some(({ status }) => status !== 'passed' && status !== 'failed')
  if (isDeferred) appendFileSync(deferredList, `${file.name}\n`)
  for (const { status, fullName } of file.assertionResults) {
    if (status === 'failed') reportFailure(`${file.name}: ${fullName}`)
    else if (isDeferred) continue
    else if (status === 'passed') passed++
    else if (!maySkip || !new RegExp(maySkip).test(file.name))
      reportFailure(`unexpected skip in ${file.name}: ${fullName}`)
  }
}
process.stdout.write(`${passed} ${failed}\n`)

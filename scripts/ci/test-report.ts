import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { JsonTestResults } from 'vitest/node'

/** Reads the report that Vitest writes to the file of `VITEST_REPORT`. The paths of its test files become relative. */
export function readTestReport(path: string): JsonTestResults['testResults'] {
  const { testResults } = JSON.parse(readFileSync(path, 'utf8')) as JsonTestResults
  return testResults.map((file) => ({ ...file, name: relative(join(import.meta.dirname, '../..'), file.name) }))
}

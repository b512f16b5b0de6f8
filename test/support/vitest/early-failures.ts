import type { SerializedError } from 'vitest'
import type { Reporter, TestCase, TestSuite } from 'vitest/node'

/** Prints a failure as soon as it happens. Vitest prints it only at the end of the run, which an interrupted one never reaches. */
export const earlyFailures: Reporter = {
  onTestCaseResult: (test) => print(test, test.result().errors),
  onTestSuiteResult: (suite) => print(suite, suite.errors()),
}

function print({ module, fullName }: TestCase | TestSuite, errors: readonly SerializedError[] = []): void {
  for (const { message, stack = '', diff } of errors) {
    const frames = stack.split('\n').filter((line) => /^\s+at /.test(line) && !line.includes('node_modules'))
    const lines = [`FAILED: ${module.relativeModuleId}: ${fullName}`, message, diff, ...frames]
    process.stdout.write(`\n${lines.filter(Boolean).join('\n')}\n\n`)
  }
}

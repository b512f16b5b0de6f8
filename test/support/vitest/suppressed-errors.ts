import type { SerializedError } from 'vitest'
import type { Reporter, TestCase } from 'vitest/node'

/** If a test fails and then a disposal fails too, `using` wraps both in a `SuppressedError`, of which Vitest shows neither. */
export const suppressedErrors: Reporter = {
  onTestCaseResult(test: TestCase): void {
    for (const error of test.result().errors ?? [])
      if (error.name === 'SuppressedError') error.message = stacksIn(error).join('\nThen a disposal failed: ')
  },
}

function stacksIn(error: SerializedError): readonly string[] {
  if (error.name !== 'SuppressedError') return [error.stack ?? error.message]
  return [error['suppressed'], error['error']].flatMap((inner) => stacksIn(Object(inner)))
}

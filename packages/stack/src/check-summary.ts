import type { CheckedWorkload } from './resolved-checks.ts'
import { type Stack, stackSchema } from './stack.ts'

/** Returns a stack that has only these checks. A watcher in a cluster gets it instead of the real one, which may hold secrets. */
export function checkSummary(checkedWorkloads: readonly CheckedWorkload[]): Stack {
  const name = 'summary'
  const target = { kubernetes: { context: name, namespace: name } }
  return stackSchema.parse({ name, environment: name, target, preflight: {}, components: {}, checkedWorkloads })
}

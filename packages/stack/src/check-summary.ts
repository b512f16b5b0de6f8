import type { CheckedWorkload } from './resolved-checks.ts'
import { type Stack, stackSchema } from './stack.ts'

/** Returns a stack with these checks in place of its settings. A watcher in a cluster gets it, because those may hold secrets. */
export function checkSummary(
  { name, environment, target }: Pick<Stack, 'name' | 'environment' | 'target'>,
  checkedWorkloads: readonly CheckedWorkload[],
): Stack {
  return stackSchema.parse({ name, environment, target, preflight: {}, components: {}, checkedWorkloads })
}

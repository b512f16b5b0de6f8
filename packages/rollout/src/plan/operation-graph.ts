import type { Operation } from './plan.ts'

type Step = Pick<Operation, 'id' | 'after'>

/** Returns a function that replaces each passed operation among some predecessors by those that it waits for. */
export function bypassing<One extends Step>(
  operations: readonly One[],
  isPassed: (operation: One) => boolean,
): (operation: One) => One {
  const instead = new Map<string, readonly string[]>()
  const predecessorsOf = ({ after }: One) => [...new Set(after.flatMap((id) => instead.get(id) ?? [id]))]
  for (const operation of operations) if (isPassed(operation)) instead.set(operation.id, predecessorsOf(operation))
  return (operation) => ({ ...operation, after: predecessorsOf(operation) })
}

/** Drops operations, and keeps the order among all others. */
export function withoutOperations<One extends Step>(
  operations: readonly One[],
  isDropped: (operation: One) => boolean,
): One[] {
  return operations.filter((one) => !isDropped(one)).map(bypassing(operations, isDropped))
}

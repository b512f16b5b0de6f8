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

/** Joins stages, so that the operations of each start only after all earlier ones have finished. */
export function inStages<One extends Step>(stages: readonly (readonly One[])[]): readonly One[] {
  const joined: One[] = []
  for (const stage of stages) {
    const awaited = new Set(joined.flatMap(({ after }) => after))
    const after = joined.map(({ id }) => id).filter((id) => !awaited.has(id))
    const own = new Set(stage.map(({ id }) => id))
    joined.push(...stage.map((one) => (one.after.some((id) => own.has(id)) ? one : { ...one, after })))
  }
  return joined
}

/** Returns the chosen operations together with all that they wait for, directly or not. */
export function withPredecessors<One extends Step>(
  operations: readonly One[],
  isChosen: (operation: One) => boolean,
): readonly One[] {
  const ids = new Set<string>()
  for (const operation of operations.toReversed())
    if (ids.has(operation.id) || isChosen(operation)) for (const id of [operation.id, ...operation.after]) ids.add(id)
  return operations.filter(({ id }) => ids.has(id))
}

/** Returns the operations that wait for a chosen one, directly or not. */
export function successorsOf<One extends Step>(
  operations: readonly One[],
  isChosen: (operation: One) => boolean,
): readonly One[] {
  const awaited = new Set<string>()
  return operations.filter((operation) => {
    const waits = operation.after.some((id) => awaited.has(id))
    if (waits || isChosen(operation)) awaited.add(operation.id)
    return waits
  })
}

/**
 * Lets the operations that follow a postponed one go ahead of it, except for those that `mustWait`. All others keep their order.
 */
export function goingAhead<One extends Step>(
  operations: readonly One[],
  postponed: string,
  mustWait: (operation: One) => boolean,
): readonly One[] {
  const waiting = new Set([postponed])
  /** Maps the id of an operation to the waiting ones that precede it, directly or not. */
  const ancestors = new Map<string, ReadonlySet<string>>()
  for (const operation of operations) {
    const found = operation.after.flatMap((id) => [...(ancestors.get(id) ?? []), ...(waiting.has(id) ? [id] : [])])
    ancestors.set(operation.id, new Set(found))
    if (found.length > 0 && mustWait(operation)) waiting.add(operation.id)
  }
  const passing = bypassing(operations, ({ id }) => waiting.has(id))
  return operations.map((one) =>
    waiting.has(one.id)
      ? { ...one, after: [...new Set([...one.after, ...(ancestors.get(one.id) ?? [])])] }
      : passing(one),
  )
}

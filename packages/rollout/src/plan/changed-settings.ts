import { isValueField } from '@windlass/target/object-fields'
import { storedValuesAnnotation } from '@windlass/target/resource'
import type { AnyOperation } from './action-operation.ts'

/** Whether an operation changes the values of a ConfigMap or Secret under the same name. */
export function changesValues(operation: AnyOperation): boolean {
  if (operation.kind !== 'apply') return false
  // An adoption adds the annotation without changing the values.
  const isValue = (path: string) => isValueField(path) || (!operation.joins && path.includes(storedValuesAnnotation))
  return operation.difference.some(({ path }) => isValue(path))
}

/** Returns the keys that such an operation changes, or `undefined` if the target has not compared them one by one. */
export function changedKeys({ difference }: AnyOperation): readonly string[] | undefined {
  const keys = difference.filter(({ path }) => isValueField(path)).map(({ path }) => /^\w+\.([\w.-]+)/.exec(path)?.[1])
  return keys.length > 0 && keys.every((key) => key !== undefined) ? [...new Set(keys)] : undefined
}

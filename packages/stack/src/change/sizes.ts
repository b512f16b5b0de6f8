import { isRecord, valueAt } from '../path.ts'

/** The settings that say how large a component is. A rollback does not return them. */
const sizePaths = [['replicas'], ['autoscaling', 'maxReplicas'], ['storage', 'size'], ['storage', 'disks']] as const

/** A size in which two states of a component differ. */
export interface SizeChange {
  /** `replicas`, `storage.size` */
  readonly setting: string
  readonly from: unknown
  readonly to: unknown
}

/** Lists the sizes that both states of a component have, with different values. */
export function sizeChanges(before: unknown, after: unknown): readonly SizeChange[] {
  if (valueAt(before, ['kind']) !== valueAt(after, ['kind'])) return []
  return sizePaths
    .map((path) => ({ setting: path.join('.'), from: valueAt(before, path), to: valueAt(after, path) }))
    .filter(({ from, to }) => from !== undefined && to !== undefined && JSON.stringify(from) !== JSON.stringify(to))
}

/** Returns a component with the sizes that it has in another state. */
export function withSizesOf<Described>(other: unknown, component: Described): Described {
  return sizeChanges(component, other).reduce(
    (sized, { setting, to }) => withValue(sized, setting.split('.'), to) as Described,
    component,
  )
}

function withValue(parent: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value
  return isRecord(parent) ? { ...parent, [key]: withValue(parent[key], rest, value) } : parent
}

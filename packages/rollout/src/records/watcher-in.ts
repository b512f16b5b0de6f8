import { isRecord } from '@windlass/contract/json-text'

/** Name of the watcher in the description of a release; `undefined` if it has none. */
export function watcherIn(description: unknown): string | undefined {
  const components = isRecord(description) && isRecord(description['components']) ? description['components'] : {}
  return Object.keys(components).find((name) => Object(components[name]).kind === 'watcher')
}

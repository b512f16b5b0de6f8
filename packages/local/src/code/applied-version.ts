import type { Home } from '../files/home.ts'
import type { DesiredSet } from '../state/desired-set.ts'
import { latestVersions } from './code-store.ts'
import type { CodeVersion } from './manifest.ts'

/** Returns the version of the code that was last applied to a process set. */
export function appliedVersion({ component, applied: [first] }: DesiredSet): CodeVersion | undefined {
  return first && { component, content: first.launch.content, digest: first.digest }
}

/** Returns the version of the code that a component last had. After `down`, only the store remembers it. */
export function lastVersionOf(home: Home, component: string, set: DesiredSet | undefined): CodeVersion | undefined {
  return (set && appliedVersion(set)) ?? latestVersions(home).find((one) => one.component === component)
}

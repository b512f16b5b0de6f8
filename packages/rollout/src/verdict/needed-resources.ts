import { storedStack } from '@windlass/stack/stored-stack'
import { hasKindName } from '@windlass/target/resource-id'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { Release } from '../records/release.ts'

/** Whether a remaining route may have needed a deleted resource: a whole component, or an object of a chart or of manifests. */
export function mayBeNeeded({ component, resource }: AnyOperation, { rendered, description }: Release): boolean {
  if (!rendered.resources.some((one) => one.component === component)) return true
  const { kind } = storedStack(description).components[component] ?? {}
  // Jobs and generated ConfigMaps get new names in many releases.
  return (kind === 'chart' || kind === 'manifests') && !hasKindName(resource, 'Job', 'ConfigMap')
}

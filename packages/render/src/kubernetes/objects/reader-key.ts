import { readerKeyObject, readerKeySecret } from '@windlass/interfaces/reader-key'
import { namespaceComponent } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import { secretSourcesAnnotation } from '@windlass/target/resource'
import type { ISecret } from 'kubernetes-models/v1'
import { hasKeyedDetector } from '../../detector-access.ts'
import { labelsOf } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'

/**
 * The Secret with the key for commands and the watcher. A deploy fills it. If another tool applies it, it stays empty, which a
 * detector takes for no key: a placeholder would be a key that everyone knows.
 */
export function readerKeyObjects(stack: Stack, namespace: string): readonly Manifest<ISecret>[] {
  if (!hasKeyedDetector(stack)) return []
  const metadata = {
    name: readerKeyObject(stack.name),
    namespace,
    labels: labelsOf(stack, namespaceComponent, namespaceComponent),
    annotations: { [secretSourcesAnnotation]: JSON.stringify({ [readerKeySecret]: 'generated' }) },
  }
  return [{ apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', stringData: { [readerKeySecret]: '' } }]
}

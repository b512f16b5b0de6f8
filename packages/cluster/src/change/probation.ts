import type { Probation } from '@windlass/target/target'
import { patchObject } from '../api/live/collection.ts'
import { parseResourceId } from '../api/live/live-object.ts'
import { type NamespaceScope, probationAnnotation } from '../api/ownership.ts'

/** Pauses and resumes Deployments. A StatefulSet needs neither, because Windlass replaces its pods itself. */
export function clusterProbation({ connection, namespace }: NamespaceScope): Probation {
  const pauseFor = async (id: string, digest: string | null, signal: AbortSignal) => {
    const { kind, name } = parseResourceId(id)
    if (kind !== 'Deployment') return
    const content = {
      metadata: { annotations: { [probationAnnotation]: digest } },
      spec: { paused: digest === null ? null : true },
    }
    await patchObject(connection, `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`, content, { signal })
  }
  return {
    begin: ({ id, digest }, signal) => pauseFor(id, digest, signal),
    end: ({ id }, signal) => pauseFor(id, null, signal),
  }
}

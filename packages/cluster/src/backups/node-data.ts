import type { DataResult, NodeDataTask } from '@windlass/data/data-task'
import type { NodeDataRequest } from '@windlass/target/volumes'
import { readObject } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { isStoppedPod } from '../pods/stopped-pods.ts'
import { dataSetOf } from './backed-up.ts'
import { volumeOfClaim } from './bind-volumes.ts'
import { runTool } from './tool-pod.ts'

/** Runs a task on the volume of a node. Returns `undefined` if it has none, or if no second pod may mount it. */
export async function workOnData(
  scope: NamespaceScope,
  request: NodeDataRequest & { readonly task: NodeDataTask },
): Promise<DataResult | undefined> {
  const { replica, task, signal } = request
  const like = dataSetOf(request)
  const present = `${like.volume}-${replica}`
  const pod = await readObject<LivePod>({ ...scope, path: `${podsPath(scope)}/${replica}`, signal })
  const machine = pod && !isStoppedPod(pod) ? pod.spec?.nodeName : undefined
  const isExclusive = machine !== undefined && like.claim.spec?.accessModes?.includes('ReadWriteOncePod')
  if (isExclusive || (await volumeOfClaim(scope, present, signal)) === undefined) return undefined
  // A volume is attached to one machine at a time.
  const onMachine = { matchFields: [{ key: 'metadata.name', operator: 'In' as const, values: [machine ?? ''] }] }
  return runTool(scope, {
    ...request,
    name: `${present}-${task.kind}`,
    like,
    task: { ...task, directory: '/present' },
    claims: { present },
    isReadOnly: task.kind !== 'reset' && task.kind !== 'write',
    nodes: machine ? { nodeSelectorTerms: [onMachine] } : undefined,
  })
}

import { CodedError } from '@windlass/errors/coded-error'
import type { ChosenReplicas } from '@windlass/target/target'
import { patchObject } from '../../api/live/collection.ts'
import { parseResourceId } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import type { LiveStatefulSet, NamedRequest } from '../../pods/stateful-set.ts'

export interface WorkloadRequest extends NamedRequest {
  readonly path: string
  /** This may also be a Deployment, of which only the fields that both kinds share are used. */
  readonly live: LiveStatefulSet
}

/** Reads the StatefulSet or Deployment to stop or start. Throws `CLUSTER_CANNOT_STOP` for any other kind. */
export async function readWorkload(
  { connection, namespace }: NamespaceScope,
  { id, signal }: ChosenReplicas,
): Promise<WorkloadRequest> {
  const { kind, name } = parseResourceId(id)
  if (kind !== 'StatefulSet' && kind !== 'Deployment')
    throw cannotStop(`The ${kind} ${name} cannot be scaled to zero.`, 'Deploy the stack without it.')
  const path = `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`
  const { body } = await connection.request({ method: 'GET', path, signal })
  return { connection, namespace, name, signal, path, live: body as LiveStatefulSet }
}

/** Patches the annotations and the spec of a workload, and returns the updated object. */
export async function patchWorkload(
  { connection, path, live, signal }: WorkloadRequest,
  annotations: object,
  spec: object,
) {
  const content = { metadata: { uid: live.metadata.uid, annotations }, spec }
  return (await patchObject(connection, path, content, { signal })).body as LiveStatefulSet
}

export function cannotStop(message: string, hint: string): CodedError {
  return new CodedError('CLUSTER_CANNOT_STOP', message, { hint })
}

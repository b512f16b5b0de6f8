import { type NodeTask, type SignerSearch, validatorKeysVariable } from '@windlass/target/ethereum-operations'
import { createObject, listCollection, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { hasEnded, parseResourceId } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { deletePod } from './remove/delete-exactly.ts'

/** The validators of all namespaces, or of this one if the user may not list others. Pods on lost machines count. */
export async function listSigners(scope: NamespaceScope, signal: AbortSignal): Promise<SignerSearch> {
  const labelSelector = 'app.kubernetes.io/managed-by=windlass,app.kubernetes.io/component=database'
  const list = (path: string, ifAllowed: boolean) =>
    listCollection({ ...scope, collection: { path, labelSelector, detail: 'whole', ifAllowed }, signal })
  const all = await list('/api/v1/pods', true)
  const { objects } = all.isHidden ? await list(podsPath(scope), false) : all
  const signers = (objects as readonly LivePod[]).flatMap((pod) => {
    const { name, namespace, labels = {} } = pod.metadata
    const keys = pod.spec?.containers[0]?.env?.find((variable) => variable.name === validatorKeysVariable)?.value
    if (keys === undefined || hasEnded(pod)) return []
    const isOwn = namespace === scope.namespace && labels['app.kubernetes.io/instance'] === scope.stack
    const component = isOwn ? labels['app.kubernetes.io/name'] : undefined
    return { name: `${name} in the namespace ${namespace}`, component, keys: keys.split(' ') }
  })
  return { signers, whyIncomplete: all.isHidden ? 'this account may not list the pods of other namespaces' : undefined }
}

/** Restarts the pod of an Ethereum node with a task, which a ConfigMap holds meanwhile, and returns its result. */
export async function runTask(scope: NamespaceScope, { id, ordinal, name, text, signal }: NodeTask): Promise<string> {
  const { connection, namespace } = scope
  const path = `/api/v1/namespaces/${namespace}/configmaps`
  const metadata = { name: `${parseResourceId(id).name}-tasks` }
  const forget = () => requestDeletion(connection, `${path}/${metadata.name}`, {}, { signal })
  await forget()
  await createObject(connection, path, { metadata, data: { [ordinal]: `${text}\n` } }, { answers: [409], signal })
  const before = await readObject({ connection, path: `${podsPath(scope)}/${name}`, signal })
  if (before !== undefined) await deletePod({ connection, namespace, signal }, before)
  const endOf = (pod: LivePod | undefined) =>
    pod?.status?.initContainerStatuses?.find((container) => container.name === 'prepare')?.state?.terminated
  const is = (pod: LivePod | undefined) => pod?.metadata.uid !== before?.metadata.uid && endOf(pod) !== undefined
  const started = await untilObject({ connection, path: podsPath(scope), name, is, signal })
  await forget()
  return endOf(started)?.message ?? ''
}

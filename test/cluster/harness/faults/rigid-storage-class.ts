import { randomUUID } from 'node:crypto'
import { apiServer } from '../api-server.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { applyAll } from '../pods.ts'

interface StorageClass extends KubernetesObject {
  readonly provisioner: string
}

const defaultAnnotation = 'storageclass.kubernetes.io/is-default-class'

/** Creates a copy of the default storage class that does not allow volume expansion. */
export async function rigidStorageClass(): Promise<AsyncDisposable & { readonly name: string }> {
  const api = apiServer()
  const { items } = (await api.get('/apis/storage.k8s.io/v1/storageclasses')).body as { items: readonly StorageClass[] }
  const usual = items.find(({ metadata }) => metadata.annotations?.[defaultAnnotation] === 'true')
  if (usual === undefined) throw new Error('the cluster has no default storage class')
  const { provisioner, parameters, volumeBindingMode } = usual
  const name = `windlass-test-rigid-${randomUUID().slice(0, 8)}`
  const kind = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name } }
  const rigid = { ...kind, provisioner, parameters, volumeBindingMode, allowVolumeExpansion: false }
  await applyAll([rigid])
  return { name, [Symbol.asyncDispose]: async () => void (await api.remove(rigid)) }
}

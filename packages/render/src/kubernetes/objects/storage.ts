import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Storage } from '@windlass/stack/workload'
import type { IStatefulSetSpec } from 'kubernetes-models/apps/v1'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { IPersistentVolume, IPersistentVolumeClaim, IVolumeMount } from 'kubernetes-models/v1'
import { type ObjectContext, ownPrefix } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'

/** Where a program finds the volume of its replica. */
export const dataDirectory = '/data'

/** Name of the volume with the data of a replica. */
const volume = 'data'

export interface ComponentStorage {
  /** Storage classes and volumes that belong to the component. */
  readonly objects: readonly KubernetesObject[]
  readonly statefulSet: Pick<IStatefulSetSpec, 'volumeClaimTemplates' | 'persistentVolumeClaimRetentionPolicy'>
  /** Annotations of the StatefulSet for the check before a deploy: whether volumes may be deleted with their claims. */
  readonly annotations: Readonly<Record<string, string>>
  readonly mount: IVolumeMount
}

/** The volume of each replica of a StatefulSet. It outlives the replica, the StatefulSet and the release. */
export function componentStorage(
  context: Pick<ObjectContext, 'namespace' | 'labels' | 'objectName' | 'selector'>,
  storage: Storage,
  mountPath: string,
): ComponentStorage {
  const ownClass = storage.provisioner !== undefined || storage.disks !== undefined
  const storageClassName = ownClass ? `${context.namespace}-${context.objectName}` : storage.class
  const claim: IPersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: volume, labels: context.selector },
    spec: omitEmpty({
      accessModes: ['ReadWriteOnce'],
      storageClassName,
      resources: { requests: { storage: storage.size } },
    }),
  }
  return {
    objects: ownClass && storageClassName !== undefined ? classAndDisks(context, storage, storageClassName) : [],
    statefulSet: {
      volumeClaimTemplates: [claim],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    },
    // An existing class has its own reclaim policy, which may differ.
    annotations: storage.reclaim === 'Delete' && !ownClass ? { [`${ownPrefix}/reclaim`]: storage.reclaim } : {},
    mount: { name: volume, mountPath },
  }
}

function classAndDisks(
  context: Pick<ObjectContext, 'labels' | 'objectName'>,
  storage: Storage,
  name: string,
): readonly KubernetesObject[] {
  const { labels } = context
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name, labels },
    provisioner: storage.provisioner ?? 'kubernetes.io/no-provisioner',
    reclaimPolicy: storage.reclaim,
    allowVolumeExpansion: storage.disks === undefined,
    volumeBindingMode: 'WaitForFirstConsumer',
  } satisfies Manifest<IStorageClass>
  const disks = (storage.disks ?? []).map(
    (disk, index) =>
      ({
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name: `${name}-${index}`, labels },
        spec: {
          capacity: { storage: storage.size },
          accessModes: ['ReadWriteOnce'],
          persistentVolumeReclaimPolicy: storage.reclaim,
          storageClassName: name,
          local: { path: disk.path },
          nodeAffinity: {
            required: {
              nodeSelectorTerms: [
                { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [disk.node] }] },
              ],
            },
          },
        },
      }) satisfies Manifest<IPersistentVolume>,
  )
  return [storageClass, ...disks]
}

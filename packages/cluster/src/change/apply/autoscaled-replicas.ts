import { isOfUserFiles } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import { listCollection } from '../../api/live/collection.ts'
import { isTerminating, type Live, type LiveObject } from '../../api/live/live-object.ts'
import { isIn, type NamespaceScope, replicasManager, stackLabel, strategyAnnotation } from '../../api/ownership.ts'
import { autoscalerManager } from './server-side-apply.ts'
import type { WantedObject } from './wanted-object.ts'

/** The autoscalers of a namespace, whether the release has them or not. */
export class Autoscalers {
  readonly #scope: NamespaceScope
  readonly #signal: AbortSignal
  readonly #wanted: readonly Resource[] | undefined
  #listed: ReturnType<typeof listCollection> | undefined

  /** With `wanted`, those that the release no longer has count as gone, because a plan removes them first. */
  constructor(scope: NamespaceScope, signal: AbortSignal, wanted?: readonly Resource[]) {
    this.#scope = scope
    this.#signal = signal
    this.#wanted = wanted
  }

  /**
   * Returns a workload of the user's files without `replicas` if an autoscaler sets that. The number stays for a new workload, and
   * from or to zero, where an autoscaler does nothing. Applying the result needs `leaveReplicas`. `former` is the number of a workload
   * that was deleted to be created again.
   */
  async withoutScaledReplicas(resource: Resource, object: WantedObject, live: LiveObject | undefined, former?: number) {
    const isWorkload = object.kind === 'Deployment' || object.kind === 'StatefulSet'
    if (!isWorkload || !isOfUserFiles(resource)) return object
    const { replicas, ...spec } = objectBody(object).spec ?? {}
    if (!replicas || !(live ? objectBody(live).spec?.replicas : former)) return object
    return (await this.#scale(object, live)) ? { ...object, spec } : object
  }

  async #scale({ kind, metadata }: WantedObject, live: LiveObject | undefined): Promise<boolean> {
    const { connection, namespace, stack } = this.#scope
    const path = `/apis/autoscaling/v2/namespaces/${namespace}/horizontalpodautoscalers`
    const collection = { path, detail: 'whole', ifAllowed: true } as const
    this.#listed ??= listCollection({ connection, collection, signal: this.#signal })
    const { objects, isHidden } = await this.#listed
    // The gates of a chain count its nodes by the files.
    const isOfChain = metadata.annotations?.[strategyAnnotation] !== undefined
    if (isHidden) return !isOfChain && live !== undefined && wasAutoscaled(live)
    return (objects as readonly Live<IHorizontalPodAutoscaler>[]).some((one) => {
      const { kind: targetKind, name } = one.spec?.scaleTargetRef ?? {}
      if (targetKind !== kind || name !== metadata.name || isTerminating(one)) return false
      const isOwn = one.metadata.labels?.[stackLabel] === stack && isIn(this.#scope, one)
      const isMeant = ({ id }: Resource) => id.endsWith(`/HorizontalPodAutoscaler/${one.metadata.name}`)
      return isOwn ? (this.#wanted?.some(isMeant) ?? true) : !isOfChain
    })
  }
}

/** Whether an autoscaler was the last to set the number. A watcher may not list the autoscalers of others, and has only this sign. */
function wasAutoscaled({ metadata: { managedFields = [] } }: LiveObject): boolean {
  return managedFields.some(
    ({ manager, fieldsV1 }) =>
      (manager === autoscalerManager || manager === replicasManager) &&
      fieldsV1?.['f:spec']?.['f:replicas'] !== undefined,
  )
}

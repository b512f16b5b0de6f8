import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { isOfUserFiles, serviceSelects } from '@windlass/target/object-traits'
import type { TestPodStart, TestPods } from '@windlass/target/test-pods'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IPod, IService } from 'kubernetes-models/v1'
import { createObject, listObjects, readObject, requestDeletion } from '../api/live/collection.ts'
import { removedFields } from '../api/live/dropped-fields.ts'
import { hasEnded, isTerminating, type Live, parseResourceId, timeMs } from '../api/live/live-object.ts'
import type { SharedInformers } from '../api/live/shared-informers.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { wantedObject } from '../change/apply/wanted-object.ts'
import { deletePod } from '../change/remove/delete-exactly.ts'
import { podsPath } from '../pods/component-pods.ts'
import { listTestPods, testPodOf } from '../pods/test-pod.ts'
import { isRefusal, objectDifference } from './difference/object-difference.ts'

type Pod = ReturnType<typeof testPodOf>
type StartRequest = Parameters<TestPods['start']>[0]

/** A quota notices within this time that a pod has ended. */
const quotaLagMs = 2_000
const lookMs = 200

/** Creates and deletes the test pods of a stack. */
export class ClusterTestPods implements TestPods {
  readonly #scope: NamespaceScope
  readonly #informers: SharedInformers
  /** The pods that this command has started, by name. */
  readonly #started = new Map<string, Pod>()

  constructor(scope: NamespaceScope, informers: SharedInformers) {
    this.#scope = scope
    this.#informers = informers
  }

  async start(request: StartRequest): Promise<TestPodStart> {
    const { resource, lifetimeMs, signal } = request
    try {
      const [next, services] = await Promise.all([this.#nextVersion(request), this.#services(signal)])
      if (next === undefined) return { state: 'refused', reason: 'its next pod template is not known yet' }
      const eager = services.find((one) => one.spec?.publishNotReadyAddresses && serviceSelects(one, { spec: next }))
      if (eager) return { state: 'refused', reason: `the Service ${eager.metadata.name} publishes unready pods` }

      const pod = testPodOf({ ...resource, ...next, stack: this.#scope.stack, lifetimeMs })
      await this.#whileRoomIsFreed(signal, () => this.#create(pod, {}, signal))
      this.#started.set(pod.metadata.name, pod)
      return { state: 'started', name: pod.metadata.name }
    } catch (error) {
      if (!isRefusal(error)) throw error
      if (error.code === 'CLUSTER_QUOTA_EXCEEDED') return { state: 'no-room', reason: 'the quota has no room for it' }
      if (error.code === 'CLUSTER_FORBIDDEN') return { state: 'refused', reason: 'this account may not create pods' }
      return { state: 'refused', reason: `the cluster refuses it (${error.message.replace(/\.$/, '')})` }
    }
  }

  async remove({ name, isUrgent, signal }: Parameters<TestPods['remove']>[0]): Promise<void> {
    const { connection } = this.#scope
    const pod = this.#started.get(name)
    this.#started.delete(name)
    await requestDeletion(connection, `${podsPath(this.#scope)}/${name}`, {}, { signal })
    if (isUrgent) return
    // The watch may not show the deletion yet. A pod on a lost machine is never seen to end.
    const isRunning = (one: Live<IPod>) => {
      const { name: own, deletionTimestamp } = one.metadata
      return own === name && !hasEnded(one) && (!deletionTimestamp || timeMs(deletionTimestamp) > connection.now())
    }
    while ((await this.#pods(signal)).some(isRunning)) await delay(lookMs, undefined, { signal })
    if (pod === undefined) return
    // A ReplicaSet whose pod is refused tries again ever more slowly.
    await this.#create(pod, { dryRun: 'All' }, signal).catch(async (error: unknown) => {
      if (!isRefusal(error)) throw error
      if (error.code === 'CLUSTER_QUOTA_EXCEEDED') await delay(quotaLagMs, undefined, { signal })
    })
  }

  async removeAll({ findSpared, signal }: Parameters<TestPods['removeAll']>[0]): Promise<void> {
    const all = await listTestPods(this.#scope, signal)
    const { own = [], left = [] } = Object.groupBy(all, (pod) =>
      this.#started.has(pod.metadata.name) ? 'own' : 'left',
    )
    const remove = (pod: Live<IPod>) => deletePod({ ...this.#scope, signal }, pod)
    await Promise.all(own.map(remove))
    const spared = left.length > 0 ? await findSpared() : []
    await Promise.all(left.filter(({ metadata }) => !spared.includes(metadata.name)).map(remove))
  }

  /** Finds the template that the Deployment would have after its apply, with the fields of others that stay. */
  async #nextVersion({ resource, takes, signal }: StartRequest) {
    const { id, isGuest } = resource
    const path = `/apis/apps/v1/namespaces/${this.#scope.namespace}/deployments/${parseResourceId(id).name}`
    const live = await readObject({ ...this.#scope, path, signal })
    if (live === undefined || isTerminating(live)) return undefined
    const object = wantedObject(this.#scope, resource, true)
    const dropped = removedFields(live, object, takes)
    const query = { id, path, live, object, dropped, isGuest, isOfUserFiles: isOfUserFiles(resource), signal }
    const { to, refused, way } = await objectDifference(this.#scope, { ...query, holder: { kind: 'this-release' } })
    const template = (to as IDeployment).spec?.template
    return template && refused === undefined && way.kind === 'in-place' ? { deployment: live, template } : undefined
  }

  /** Lists the Services of the namespace, also those of other deployers. */
  #services(signal: AbortSignal) {
    const path = `/api/v1/namespaces/${this.#scope.namespace}/services`
    return listObjects<Live<IService>>({ connection: this.#scope.connection, path, ifAllowed: true, signal })
  }

  #create(pod: Pod, query: { readonly dryRun?: 'All' }, signal: AbortSignal) {
    return createObject(this.#scope.connection, podsPath(this.#scope), pod, { query, answers: [409], signal })
  }

  async #pods(signal: AbortSignal): Promise<readonly Live<IPod>[]> {
    const pods = await this.#informers.list({ path: podsPath(this.#scope), detail: 'whole' }, signal)
    return [...pods.values()] as Live<IPod>[]
  }

  /** Repeats a request that a quota refuses, as long as pods are ending. */
  async #whileRoomIsFreed(signal: AbortSignal, request: () => Promise<unknown>): Promise<void> {
    for (;;) {
      try {
        await request()
        return
      } catch (error) {
        if (!isCodedError(error, 'CLUSTER_QUOTA_EXCEEDED') || !(await this.#awaitEndingPod(signal))) throw error
      }
    }
  }

  /** Waits until one of the pods that are being deleted has ended, or is overdue. Returns false at once if there is none. */
  async #awaitEndingPod(signal: AbortSignal): Promise<boolean> {
    const { connection } = this.#scope
    const endingNow = async () =>
      (await this.#pods(signal))
        .filter(({ metadata }) => metadata.deletionTimestamp && timeMs(metadata.deletionTimestamp) > connection.now())
        .map(({ metadata }) => metadata.uid)
    const ending = await endingNow()
    if (ending.length === 0) return false
    for (let left = ending; ending.every((uid) => left.includes(uid)); left = await endingNow())
      await delay(lookMs, undefined, { signal })
    await delay(quotaLagMs, undefined, { signal })
    return true
  }
}

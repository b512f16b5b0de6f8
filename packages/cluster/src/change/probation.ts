import { setTimeout as delay } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import type { Probation } from '@windlass/target/target'
import { patchObject, readObject } from '../api/live/collection.ts'
import { type LiveObject, parseResourceId } from '../api/live/live-object.ts'
import type { CachedScope } from '../api/live/watch-cache.ts'
import { holdAnnotation, stackSelector } from '../api/ownership.ts'
import { extendedHold, restoredSpec } from '../pods/held-rollout.ts'

const lookMs = 2_000

interface Hold {
  readonly digest: string
  readonly renewal: AbortController
}

/** Holds the rollouts of Deployments for as long as this process lives. Windlass replaces the pods of a StatefulSet itself. */
export class ClusterProbation implements Probation, Disposable {
  readonly #scope: CachedScope
  readonly #observe: (signal: AbortSignal) => Promise<Observation>
  /** By the id of the Deployment. */
  readonly #holds = new Map<string, Hold>()

  constructor(scope: CachedScope, observe: (signal: AbortSignal) => Promise<Observation>) {
    this.#scope = scope
    this.#observe = observe
  }

  /** Changes nothing yet: the hold is applied together with the revision, so that there is no moment without it. */
  async begin(resource: Resource): Promise<void> {
    if (!isDeployment(resource)) return
    this.#forget(resource.id)
    const renewal = new AbortController()
    this.#holds.set(resource.id, { digest: resource.digest, renewal })
    this.#keepExtending(resource, renewal.signal).catch(mayFail())
  }

  holds({ id, digest }: Resource): boolean {
    return this.#holds.get(id)?.digest === digest
  }

  /** Takes note of an applied object, which has ended the hold of any other revision. */
  applied(resource: Resource): void {
    if (!this.holds(resource)) this.#forget(resource.id)
  }

  async end(resource: Resource, signal: AbortSignal): Promise<void> {
    if (!isDeployment(resource)) return
    this.#forget(resource.id)
    const { connection } = this.#scope
    const path = this.#pathOf(resource)
    const live = await readObject({ connection, path, signal })
    if (live === undefined) return
    const metadata = { annotations: { [holdAnnotation]: null } }
    await patchObject(connection, path, { metadata, spec: restoredSpec(live, objectBody(resource.body)) }, { signal })
  }

  [Symbol.dispose](): void {
    for (const id of this.#holds.keys()) this.#forget(id)
  }

  #forget(id: string): void {
    this.#holds.get(id)?.renewal.abort()
    this.#holds.delete(id)
  }

  async #keepExtending(resource: Resource, signal: AbortSignal): Promise<void> {
    for (;;) {
      await delay(lookMs, undefined, { signal, ref: false })
      // The lead of the hold leaves time for further attempts.
      await this.#extend(resource, signal).catch(mayFail())
    }
  }

  async #extend(resource: Resource, signal: AbortSignal): Promise<void> {
    const { atMs, resources } = await this.#observe(signal)
    const readySince = (resources.find(({ id }) => id === resource.id)?.replicas ?? [])
      .filter(({ digest, readiness }) => digest === resource.digest && readiness.state === 'ready')
      .map(({ readiness }) => readiness.sinceMs)
    if (readySince.length === 0) return
    const { connection } = this.#scope
    const path = this.#pathOf(resource)
    const live = this.#watched(resource) ?? (await readObject({ connection, path, signal }))
    if (live?.metadata.annotations?.[holdAnnotation] !== resource.digest) return
    const spec = extendedHold(live, objectBody(resource.body), (atMs - Math.min(...readySince)) / 1_000)
    // The version keeps this patch from bringing back a hold that has ended meanwhile.
    const metadata = { resourceVersion: live.metadata.resourceVersion }
    if (spec) await patchObject(connection, path, { metadata, spec }, { answers: [409], signal })
  }

  /** Returns a Deployment as its watch has last seen it, if that takes no request. */
  #watched({ id }: Resource): LiveObject | undefined {
    const { cache, namespace } = this.#scope
    const path = `/apis/apps/v1/namespaces/${namespace}/deployments`
    const deployments = cache?.peek({ path, labelSelector: stackSelector(this.#scope), detail: 'whole' })
    return deployments?.find(({ metadata }) => metadata.name === parseResourceId(id).name)
  }

  #pathOf({ id }: Resource): string {
    return `/apis/apps/v1/namespaces/${this.#scope.namespace}/deployments/${parseResourceId(id).name}`
  }
}

function isDeployment({ id }: Resource): boolean {
  return id.startsWith('apps/v1/Deployment/')
}

import { maySign } from '@windlass/interfaces/signing'
import { componentsIn } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import { holdersOf } from '@windlass/target/holders-of'
import { scalingOf } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind } from '@windlass/target/resource-id'
import { presentRelease } from '../records/present-release.ts'
import type { RollbackChoice } from '../records/rollback-destination.ts'
import type { DescribedRelease } from '../store/described-release.ts'

/** Knows the Deployments that were scaled outside Windlass, as with `kubectl scale`. One that may sign, or has no pod, does not count. */
export class ReplicasByHand {
  readonly #observation: RollbackChoice['observation']
  readonly #releases: RollbackChoice['releases']
  readonly #present: DescribedRelease | undefined
  readonly #deployments: readonly Resource[]

  constructor({ releases, observation }: RollbackChoice) {
    this.#observation = observation
    this.#releases = releases
    this.#present = observation && presentRelease(releases, observation)
    this.#deployments = this.#present ? keylessDeployments(this.#present) : []
  }

  /** Returns the replicas of a component of the kind `service`, if they were set by hand. */
  ofService(name: string): number | undefined {
    if (this.#settingsOf(name)?.kind !== 'service') return undefined
    const deployments = this.#deployments.filter(({ component }) => component === name)
    return deployments.length === 1 ? this.#replicasOf(deployments[0]) : undefined
  }

  /** Gives a Deployment of a chart or of manifests the replicas that were set by hand, or else those of its files. */
  inManifest(resource: Resource): Resource {
    const { id, component } = resource
    if (!['chart', 'manifests'].includes(this.#settingsOf(component)?.kind ?? '')) return resource
    const present = this.#deployments.find((one) => one.id === id && one.component === component)
    const replicas =
      this.#replicasOf(present, present && this.#replicasInFiles(present)) ?? this.#replicasInFiles(resource)
    const stored = scalingOf(resource.body).replicas
    if (replicas === undefined || stored === undefined || replicas === stored) return resource
    const object = objectBody(resource.body)
    const body = { ...object, spec: { ...object.spec, replicas } }
    return { ...resource, body, digest: digestOf(body) }
  }

  /** Returns those Deployments as they run, and with the digests of their release, for the undo of a failed rollback. */
  keptInUndo(): readonly Resource[] {
    return (this.#present?.rendered.resources ?? []).flatMap((resource) => {
      const scaled = this.inManifest(resource)
      return scaled === resource ? [] : { ...scaled, digest: resource.digest }
    })
  }

  #settingsOf(name: string) {
    return componentsIn(this.#present?.description)[name]
  }

  /** The release of a rollback stores the replicas that it has kept, so this follows it to its destination. */
  #replicasInFiles({ id, digest, body }: Resource): number | undefined {
    const origin = this.#releases.find(({ rendered }) =>
      rendered.resources.some((one) => one.id === id && one.digest === digest),
    )
    const to = origin?.intent.kind === 'rollback' ? origin.intent.to : undefined
    const source = this.#releases.find(({ number }) => number === to)?.rendered.resources.find((one) => one.id === id)
    return source ? this.#replicasInFiles(source) : scalingOf(body).replicas
  }

  #replicasOf(deployment: Resource | undefined, described = deployment && scalingOf(deployment.body).replicas) {
    const desired = this.#observation?.resources.find(({ id }) => id === deployment?.id)?.desiredReplicas
    return described !== undefined && desired && desired !== described ? desired : undefined
  }
}

function keylessDeployments(release: DescribedRelease): readonly Resource[] {
  const signing = new Set(holdersOf(release).flatMap(({ component, signs }) => (maySign(signs) ? component : [])))
  return release.rendered.resources.filter(({ id, component }) => isKind(id, 'Deployment') && !signing.has(component))
}

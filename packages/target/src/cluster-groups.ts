import type { SafetyAnswer } from '@windlass/interfaces/safety-answer'
import type { RunningPod } from './claims/claim.ts'
import type { IngressRoute } from './ingress-route.ts'
import type { FollowedMigration, FollowMigrationOptions } from './migration-job.ts'
import type { ProbeAnswer } from './observation.ts'
import type { MissingKind, PlannedChange, SecretPreview, SecretQuery } from './release-queries.ts'
import type { PodChoice, Resource } from './resource.ts'

/** What a cluster would accept and from whom, and the objects that a release has adopted there. */
export interface Cluster {
  /** The permissions that the user lacks for these changes, in words: `patch namespaces in the cluster`. */
  missingPermissions(changes: readonly PlannedChange[], signal: AbortSignal): Promise<readonly string[]>
  /** Whether the account is one that deploys, and not one that only reads. */
  mayWrite(signal: AbortSignal): Promise<boolean>
  /** The kinds of these resources that neither the cluster nor the resources themselves define. */
  missingKinds(resources: readonly Resource[], signal: AbortSignal): Promise<readonly MissingKind[]>
  /** Whether the cluster lacks the class of an Ingress or a Gateway. */
  lacksClassOf(object: unknown, signal: AbortSignal): Promise<SafetyAnswer<{ readonly name: string }>>
  /** Whether the cluster lacks a Gateway. */
  lacksGateway(
    gateway: { readonly name: string; readonly namespace: string },
    signal: AbortSignal,
  ): Promise<SafetyAnswer>
  /** Returns the image of a CronJob if its registry says that it does not have it, and `undefined` in every other case. */
  missingImageOf(cronJob: Resource, signal: AbortSignal): Promise<string | undefined>
  /** Finds the secrets in stores that `findSecretKeys` cannot read yet. It creates temporary objects, so it needs the lock. */
  previewSecretKeys(query: SecretQuery): Promise<SecretPreview>
  /** Ends the adoption of these resources, whose release has succeeded: they can no longer be restored. */
  completeAdoption(options: { readonly ids: ReadonlySet<string>; readonly signal: AbortSignal }): Promise<void>
}

/** The Services of a cluster. */
export interface Services {
  /** Checks that the ports of a Service lead to replicas that listen. */
  probeService(name: string, signal: AbortSignal): Promise<ProbeAnswer>
  /** Returns access to the pods behind a port of a Service. Requests go to the named pod, or else to any ready one. */
  serviceBackend(
    name: string,
    port: number | string,
    pod?: string,
  ): Pick<IngressRoute, 'askReplicas' | 'backendState'> | undefined
  /** Returns the address or host name that a LoadBalancer Service has been given. */
  loadBalancerHost(name: string, signal: AbortSignal): Promise<string | undefined>
}

/** The pods of a cluster that the release need not own. */
export interface OtherPods {
  /** The lasting pods of the namespace, also those of other deployers. */
  runningPods(signal: AbortSignal): Promise<readonly RunningPod[] | 'unknown'>
  /** The names of the pods that others run in the namespace. */
  podsOfOthers(signal: AbortSignal): Promise<readonly string[]>
  /**
   * Reads a page of running pods outside the release, such as the metrics of the ingress controller, in the order of
   * their names.
   */
  askPods(options: {
    readonly pods: PodChoice
    readonly path: string
    readonly signal: AbortSignal
  }): Promise<readonly string[]>
  /** Sends a request for `host` to each of such pods, and returns the statuses of the answers. */
  probePods(options: {
    readonly pods: PodChoice
    readonly host: string
    readonly path: string
    readonly signal: AbortSignal
  }): Promise<readonly number[]>
}

/** Follows the pods that a cluster forgets as soon as they have ended. */
export interface EndingPods {
  /** Lists the pods that have left their workload, but may still be finishing requests. */
  drainingPods(signal: AbortSignal): Promise<readonly string[]>
  /** Yields the names of replicas that are killed because they do not stop in time, if the target forgets that with them. */
  watchKills(signal: AbortSignal): AsyncIterable<string>
  /** Follows the attempts of a migration job. A cluster deletes an evicted one together with its log. */
  followMigration(options: FollowMigrationOptions): Promise<FollowedMigration>
}

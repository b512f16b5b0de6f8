import type { FollowerSpec } from '@windlass/interfaces/follower-spec'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import type { BackupPlace } from './drill.ts'

/** Stages of a release, in the order they run; each must be healthy before the next starts. */
export const phases = ['infrastructure', 'core', 'application', 'support', 'edge'] as const
export type Phase = (typeof phases)[number]

/** An object that a target can create, change and remove. Only its own target reads `body`. */
export interface Resource {
  /** Unique and stable in a release: `processes/node`, `apps/v1/StatefulSet/xai-blockchain-node`. */
  readonly id: string
  readonly component: string
  readonly phase: Phase
  /** Ids of resources that must be ready before this one is applied. */
  readonly needs: readonly string[]
  /** Hash of `body`: two resources with the same id differ exactly if their digests differ. */
  readonly digest: string
  /** Plain JSON, so that a release can be stored and rolled back to. */
  readonly body: unknown
  /** Kept when its release is removed, and then belongs to none, for example a namespace. */
  readonly stays?: true
  /**
   * Takes longer than others to become ready because it waits for volumes, so it is applied first among all that can
   * start.
   */
  readonly isSlow?: true
  /** Comes from files of the user that other tools can apply too, so a target adds as little to it as it can. */
  readonly isGuest?: true
  /** The CronJob takes backups in this way, and Windlass can restore them. */
  readonly backupMethod?: BackupPlace
  /** Its script passes a stop signal on to its programs, which would take a second one as the order to end without saving. */
  readonly passesSignal?: true
  /** Id of the workload whose new version it runs while that is tried. It exists only meanwhile. */
  readonly trialOf?: string
}

/** Annotation of a Secret whose values are no part of the release: the name under which the target stores them. */
export const storedValuesAnnotation = 'windlass.dev/stored-values'

/** Ends the name of the Secret that holds the `--set` values of a chart. No pod reads it. */
export const setValuesSuffix = '-windlass-set'

export function isSetValuesId(id: string): boolean {
  return id.startsWith('v1/Secret/') && id.endsWith(setValuesSuffix)
}

/** A resource as its target knows it, without the fields that only a release defines. */
export type AppliedResource = Pick<Resource, 'id' | 'component' | 'digest' | 'body'>

/** The properties of a component that rollout needs, for any target. */
export interface Workload {
  readonly component: string
  /** Id of the resource that has these replicas. */
  readonly resource: string
  readonly replicas: number
  /** Upper limit of the autoscaler; omitted if there is none. */
  readonly maxReplicas?: number | undefined
  /**
   * How a change reaches the replicas. `together` leaves it to the target. `in-turn` replaces one after another, so that
   * one that is lost meanwhile returns in its own revision. `one-at-a-time` replaces one replica at a time, and only while
   * at least `quorum` others are ready and the gates of the component pass. `once` is a job that must complete within a
   * time limit; components that need it depend on its result.
   */
  readonly rolling:
    | { readonly kind: 'together' }
    | { readonly kind: 'in-turn' }
    | { readonly kind: 'one-at-a-time'; readonly quorum: number }
    | { readonly kind: 'once'; readonly withinMs: number }
  /** Longest time for one replica to stop and its replacement to start, if the description sets it. */
  readonly turnoverMs?: number
  /** Gates that must pass before components that need this one may start. */
  readonly gates: readonly GateSpec[]
  /** A workload has a canary if a new version first runs beside the old one and gets a part of the requests. */
  readonly trial?: Canary
  /** The chain whose blocks it processes. */
  readonly follows?: FollowerSpec | undefined
}

/** How a new version of a workload proves itself before it replaces the old one. */
export interface Canary {
  /** The name that the new version has meanwhile: `api-next`. */
  readonly component: string
  /** Id of the resource that runs it, one of those whose `trialOf` is the workload. */
  readonly resource: string
  readonly replicas: number
  /** The resource that divides the requests, once for each share that the new version gets, in percent. */
  readonly steps: readonly { readonly percent: number; readonly route: Resource }[]
  /** Pods whose metrics count the requests to both versions, with the labels of each; `*` is any text, `#` a number. */
  readonly counters: {
    readonly pods: PodChoice
    readonly old: readonly string[]
    readonly next: readonly string[]
  }
  /** A request that a pod of the controller passes to the new version only once it can serve every step. */
  readonly probe?: { readonly port: number; readonly host: string; readonly path: string } | undefined
  /** Number of requests to the new version that a judgement takes. */
  readonly requests: number
  /** Time limit of a step. */
  readonly stepMs: number
  /** How long the old version stays once the new one gets all requests. */
  readonly keepMs: number
  /** Whether a person decides about every step. */
  readonly confirm: boolean
  /** Port that answers JSON-RPC, the same in both versions. */
  readonly rpcPort?: string | undefined
  /** Prometheus queries for the counters of each version, which count instead of {@link counters} when a step is judged. */
  readonly queries?: Readonly<Record<'old' | 'next', Readonly<Record<string, string>>>> | undefined
  /** Contracts whose calls must not revert more often than before. */
  readonly reverts?: { readonly chain: string; readonly contracts: readonly string[] } | undefined
  /** Component whose critical alerts stop the release. */
  readonly detector?: string | undefined
}

/** Pods outside the release, and the port that they answer on. */
export interface PodChoice {
  /** All namespaces if omitted. */
  readonly namespace?: string
  readonly labels: Readonly<Record<string, string>>
  readonly port: number
}

/** A description rendered for one target: everything a plan needs to know about the wanted state. */
export interface Rendered {
  readonly resources: readonly Resource[]
  readonly workloads: readonly Workload[]
}

/** Annotation of a Secret with random values of a chart. Data may depend on them, so it is deleted only with the volumes. */
export const generatedAnnotation = 'windlass.dev/generated'

/** Annotation that names, for each key of a Secret without its value, the source of the value on the deploying host. */
export const secretSourcesAnnotation = 'windlass.dev/secret-sources'

/** Whether a resource is the workload of a job, in a stack file or a compose project. */
export function isJobWorkload({ workloads }: Rendered, id: string): boolean {
  return workloads.some(({ resource, rolling }) => resource === id && rolling.kind === 'once')
}

/** Returns a text that is equal for two releases if they have the same resources in the same versions. */
export function versionsOf({ resources }: Rendered): string {
  return resources
    .map(({ id, digest }) => `${id} ${digest}`)
    .toSorted()
    .join()
}

import type { LabelSelector } from './label-selector.ts'
import type { ProcessSet } from './process-set.ts'

/* Typed views of the body of a resource. Every field is optional, because the body may be of another kind or target. */

export interface ServicePort {
  readonly name: string
  readonly port: number
  readonly targetPort: string | number
}

export interface Probe {
  readonly initialDelaySeconds?: number
  readonly periodSeconds?: number
  readonly failureThreshold?: number
}

interface Container {
  readonly name: string
  readonly image?: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number; readonly hostPort?: number }[]
  readonly volumeMounts?: readonly { readonly name: string; readonly subPath?: string }[]
  readonly readinessProbe?: object
  readonly startupProbe?: Probe
  readonly livenessProbe?: Probe
}

type Texts = Readonly<Record<string, string>>

interface Metadata {
  readonly name?: string
  readonly namespace?: string
  readonly labels?: Texts
  readonly annotations?: Texts
}

interface PodTemplate {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly containers?: readonly Container[]
    readonly initContainers?: readonly Container[]
    readonly volumes?: readonly { readonly name: string }[]
    readonly hostNetwork?: boolean
  }
}

/** The fields of Kubernetes objects that plans and verdicts read. */
interface ObjectBody {
  readonly kind?: string
  readonly metadata?: Metadata
  readonly data?: Texts
  readonly stringData?: Texts
  readonly binaryData?: Texts
  readonly spec?: {
    readonly paused?: boolean
    readonly minReadySeconds?: number
    readonly progressDeadlineSeconds?: number
    readonly replicas?: number
    readonly strategy?: {
      readonly type?: string
      readonly rollingUpdate?: Readonly<Record<'maxSurge' | 'maxUnavailable', number | string>>
    }
    readonly template?: PodTemplate
    readonly jobTemplate?: { readonly spec?: { readonly template?: PodTemplate } }
    readonly scaleTargetRef?: { readonly kind?: string; readonly name?: string }
    readonly minReplicas?: number
    readonly minReplicaCount?: number
    readonly weighted?: { readonly services?: readonly { readonly nativeLB?: boolean }[] }
    readonly type?: string
    readonly clusterIP?: string
    readonly publishNotReadyAddresses?: boolean
    readonly ports?: readonly ServicePort[]
    readonly selector?: object
    readonly ingressClassName?: string
    readonly gatewayClassName?: string
    readonly parentRefs?: readonly { readonly kind?: string; readonly name: string; readonly namespace?: string }[]
    readonly rules?: { readonly http?: { readonly paths?: object[] } }[]
    readonly routes?: object[]
  }
}

export function objectBody(body: unknown): ObjectBody {
  return body ?? {}
}

/** The `progressDeadlineSeconds` of a Deployment that sets none. */
export const defaultProgressDeadlineSeconds = 600

interface NetworkPolicySpec {
  readonly podSelector?: LabelSelector
  readonly policyTypes?: readonly string[]
  readonly ingress?: readonly { readonly from?: readonly { readonly ipBlock?: object }[] }[]
}

/** Reads a NetworkPolicy. A chart may write an empty field as null, which Kubernetes takes for a missing one. */
export function networkPolicySpec(body: unknown): NetworkPolicySpec {
  return withoutNulls(objectBody(body).spec ?? {}) as NetworkPolicySpec
}

/** A null in a list stands for an empty item. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutNulls(item) ?? {})
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).filter(([, inner]) => inner !== null)
  return Object.fromEntries(fields.map(([name, inner]) => [name, withoutNulls(inner)]))
}

export function processBody(body: unknown): Partial<ProcessSet> {
  return body ?? {}
}

import type { Rendered, Resource } from '@windlass/target/resource'
import type { IDeploymentSpec, IStatefulSetSpec } from 'kubernetes-models/apps/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { ICronJobSpec, IJobSpec } from 'kubernetes-models/batch/v1'
import type { INamespace, IPersistentVolumeClaim, IPodSpec, IPodTemplateSpec } from 'kubernetes-models/v1'

type Release = Pick<Rendered, 'resources'>

/** The body of a resource as an object of these kinds. The API server checks the rest of it. */
function bodyOf<Body>({ body }: Pick<Resource, 'body'>, ...kinds: readonly string[]): Body | undefined {
  return kinds.includes((body as { readonly kind?: string }).kind ?? '') ? (body as Body) : undefined
}

export function bodiesOf<Body>({ resources }: Release, ...kinds: readonly string[]): readonly Body[] {
  return resources.flatMap((resource) => bodyOf<Body>(resource, ...kinds) ?? [])
}

/** The pods of one rendered object. */
export interface PodGroup {
  /** `apps/v1/Deployment/lucid-auth` */
  readonly resource: string
  readonly component: string
  readonly kind: string
  readonly name: string
  readonly template: Pick<IPodTemplateSpec, 'metadata'> & { readonly spec: IPodSpec }
  /** How many pods run at a time; a DaemonSet has one on each node. */
  readonly replicas: number | 'each-machine'
  /** How many more pods may run during an update. */
  readonly surge: number
  /** How many more pods an autoscaler may start. */
  readonly growth: number
  /** Claims of each pod. */
  readonly claims: readonly Claim[]
}

export interface Claim {
  readonly name: string
  /** `undefined` for the default class of the cluster. */
  readonly storageClassName: string | undefined
  readonly size: string
}

interface PodMaker {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec?: Partial<IDeploymentSpec & IStatefulSetSpec & IJobSpec & ICronJobSpec>
}

/** The pods of a release, by the objects that create them. */
export function podGroups({ resources }: Release): readonly PodGroup[] {
  const autoscalers = new Map(
    bodiesOf<IHorizontalPodAutoscaler>({ resources }, 'HorizontalPodAutoscaler').map(({ spec }) => [
      `${spec?.scaleTargetRef.kind}/${spec?.scaleTargetRef.name}`,
      spec,
    ]),
  )
  return resources.flatMap((resource) => {
    const body = bodyOf<PodMaker>(resource, 'Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob')
    const template = body?.spec?.jobTemplate?.spec?.template ?? body?.spec?.template
    if (body?.spec === undefined || template?.spec === undefined) return []
    const { kind, metadata, spec } = body
    const scaled = autoscalers.get(`${kind}/${metadata.name}`)
    // The target of an autoscaler has no number of replicas of its own.
    const least = scaled ? (scaled.minReplicas ?? 1) : (spec.parallelism ?? spec.replicas ?? 1)
    return [
      {
        resource: resource.id,
        component: resource.component,
        kind,
        name: metadata.name,
        template: { ...template, spec: template.spec },
        replicas: kind === 'DaemonSet' ? 'each-machine' : least,
        surge: kind === 'Deployment' ? surgeOf(spec, least) : 0,
        growth: scaled ? scaled.maxReplicas - least : 0,
        claims: (spec.volumeClaimTemplates ?? []).map(claimOf),
      },
    ]
  })
}

/** Labels that the release sets on its namespace. */
export function namespaceLabels(release: Release): Readonly<Record<string, string>> {
  return bodiesOf<INamespace>(release, 'Namespace')[0]?.metadata?.labels ?? {}
}

/** Claims that are objects of the release themselves, except claims that name a volume. */
export function standaloneClaims(release: Release): readonly Claim[] {
  return bodiesOf<IPersistentVolumeClaim>(release, 'PersistentVolumeClaim')
    .filter(({ spec }) => spec?.volumeName === undefined)
    .map(claimOf)
}

export function claimOf({
  metadata,
  spec,
}: Pick<IPersistentVolumeClaim, 'spec'> & { metadata?: { name?: string } }): Claim {
  const size = String(spec?.resources?.requests?.['storage'] ?? 0)
  return { name: metadata?.name ?? '', storageClassName: spec?.storageClassName, size }
}

/** A percentage of the replicas is rounded up. */
function surgeOf({ strategy }: Partial<IDeploymentSpec>, replicas: number): number {
  if (strategy?.type === 'Recreate') return 0
  const { maxSurge = '25%' } = strategy?.rollingUpdate ?? {}
  return typeof maxSurge === 'number' ? maxSurge : Math.ceil((Number.parseFloat(maxSurge) / 100) * replicas)
}

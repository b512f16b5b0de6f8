import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Pod } from '@windlass/stack/pod'
import type {
  IAffinity,
  IContainer,
  INodeSelectorTerm,
  IPodSpec,
  IPodTemplateSpec,
  IToleration,
  IVolumeMount,
} from 'kubernetes-models/v1'
import type { ObjectContext } from '../../object/context.ts'
import {
  containerSecurity,
  type MainContainer,
  mainContainer,
  plainVariables,
  podSecurity,
  preStopSeconds,
  resourcesOf,
  smallResources,
} from './main-container.ts'
import { meshJobAnnotations, meshPodMetadata } from './mesh.ts'
import { type PodVolumes, scratchVolumes } from './pod-volumes.ts'
import { priorityClassName } from './priority-classes.ts'
import { migrationSeconds } from './probes.ts'

const host = 'kubernetes.io/hostname'
const zone = 'topology.kubernetes.io/zone'

export interface PodOptions {
  readonly context: ObjectContext
  readonly pod: Pod
  readonly container: MainContainer
  /** Containers besides the main one and the sidecars of the description. */
  readonly companions?: readonly IContainer[]
  /** The volume with the data of a replica. */
  readonly storage?: { readonly mount: IVolumeMount } | undefined
  /** The volumes that only the main container mounts. */
  readonly volumes: readonly PodVolumes[]
  readonly restartPolicy?: 'Never' | 'OnFailure' | undefined
}

/** The pods of a component, with everything that all kinds have in common. Scratch directories become volumes. */
export function podTemplate(options: PodOptions): IPodTemplateSpec & { readonly spec: IPodSpec } {
  const { context, container, companions = [], storage, volumes, restartPolicy } = options
  const component = context.stack.components[context.name]
  const kind = component?.kind
  const declared = component && 'migrates' in component ? component.migrates : undefined
  const mayMigrate = declared === true || (storage && (kind === 'chain' || kind === 'database'))
  const startupSeconds = mayMigrate ? migrationSeconds : options.pod.startupSeconds
  const pod = {
    ...options.pod,
    startupSeconds,
    preStopSeconds: options.pod.preStopSeconds ?? usualPreStopSeconds(context),
  }
  const mesh = meshPodMetadata(context.stack.mesh)
  const jobAnnotations = restartPolicy && meshJobAnnotations(context.stack.mesh)
  const annotations = {
    'kubectl.kubernetes.io/default-container': container.name,
    ...mesh.annotations,
    ...jobAnnotations,
    ...pod.annotations,
  }
  const scratch = scratchVolumes(pod)
  const mounts = [
    ...(storage === undefined ? [] : [storage.mount]),
    ...[scratch, ...volumes].flatMap((part) => part.mounts),
  ]

  const { affinity, ...apart } = restartPolicy === undefined ? spread(context.selector, pod.spread) : {}
  return {
    metadata: { labels: { ...pod.labels, ...context.labels, ...mesh.labels }, annotations },
    spec: {
      ...omitEmpty<IPodSpec>({
        serviceAccountName: context.objectName,
        automountServiceAccountToken: pod.rights.length > 0,
        enableServiceLinks: false,
        priorityClassName: priorityClassName(context.namespace, pod.priority),
        imagePullSecrets: pod.pullSecrets.map((name) => ({ name })),
        restartPolicy,
        ...nodeChoice(pod, affinity),
        ...apart,
        terminationGracePeriodSeconds: pod.preStopSeconds + pod.drainSeconds,
        securityContext: podSecurity(pod.user),
        initContainers: sidecarContainers(pod),
        containers: [mainContainer(container, pod, mounts), ...companions],
      }),
      volumes: [scratch, ...volumes].flatMap((part) => part.volumes),
    },
  }
}

/** A busy ingress controller keeps sending requests to a pod for much longer than the proxy of a node does. */
function usualPreStopSeconds({ stack: { components, tier }, name }: ObjectContext): number {
  const routes = Object.values(components).flatMap((one) => (one.kind === 'ingress' ? one.routes : []))
  return tier !== 'test' && routes.some(({ component }) => component === name) ? 20 : preStopSeconds
}

/** Sidecars as init containers that keep running: they start before the main container and stop after it. */
function sidecarContainers(pod: Pod): IContainer[] {
  return Object.entries(pod.sidecars).map(([name, sidecar]) => ({
    name,
    image: sidecar.image,
    imagePullPolicy: 'IfNotPresent',
    restartPolicy: 'Always',
    ...omitEmpty<Pick<IContainer, 'args'>>({ args: sidecar.args }),
    env: [...plainVariables(sidecar.env)],
    ports: Object.entries(sidecar.ports).map(([port, containerPort]) => ({ name: port, containerPort })),
    resources: resourcesOf(smallResources),
    securityContext: containerSecurity,
    volumeMounts: [...scratchVolumes(pod).mounts],
  }))
}

/** Spreads replicas over zones if possible, and over nodes if possible or, with `required`, always. */
function spread(
  selector: Readonly<Record<string, string>>,
  kind: Pod['spread'],
): Required<Pick<IPodSpec, 'affinity' | 'topologySpreadConstraints'>> {
  const labelSelector = { matchLabels: { ...selector } }
  const affinity: IAffinity = {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        { weight: 100, podAffinityTerm: { labelSelector, topologyKey: host } },
      ],
    },
  }
  return {
    affinity,
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: 'ScheduleAnyway', labelSelector },
      {
        maxSkew: 1,
        topologyKey: host,
        whenUnsatisfiable: kind === 'required' ? 'DoNotSchedule' : 'ScheduleAnyway',
        labelSelector,
      },
    ],
  }
}

/**
 * Marks of the spot nodes of each provider: a label on all of them, and on some also a taint of the same key and value.
 */
const spotMarks = [
  { key: 'karpenter.sh/capacity-type', value: 'spot' },
  { key: 'eks.amazonaws.com/capacityType', value: 'SPOT' },
  { key: 'cloud.google.com/gke-spot', value: 'true', isTaint: true },
  { key: 'kubernetes.azure.com/scalesetpriority', value: 'spot', isTaint: true },
] as const

type NodeChoice = Pick<IPodSpec, 'nodeSelector' | 'tolerations' | 'affinity'>

/** The nodes on which the description allows the pods. `affinity` keeps the replicas apart. */
function nodeChoice(pod: Pod, affinity: IPodSpec['affinity']): NodeChoice {
  const tolerations = [...pod.tolerations.map(toleration), ...spotTolerations(pod.spot)]
  const podAntiAffinity = joined(
    affinity?.podAntiAffinity && { ...affinity.podAntiAffinity },
    pod.affinity?.podAntiAffinity,
  )
  const all = { ...affinity, nodeAffinity: withSpot(pod), podAffinity: pod.affinity?.podAffinity, podAntiAffinity }
  // An affinity that the description leaves empty stays, because it is part of the revision of the pods.
  const chosen = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
  return omitEmpty({ nodeSelector: pod.nodeSelector, tolerations, affinity: chosen })
}

function toleration({ operator, ...rest }: Pod['tolerations'][number]): IToleration {
  return { operator: operator ?? (rest.value === undefined ? 'Exists' : 'Equal'), ...rest } as IToleration
}

function spotTolerations(spot: Pod['spot']): readonly IToleration[] {
  if (spot === undefined || spot === 'avoid') return []
  return spotMarks.flatMap((mark) =>
    'isTaint' in mark ? [{ key: mark.key, operator: 'Equal', value: mark.value, effect: 'NoSchedule' }] : [],
  )
}

type Affinity = Readonly<Record<string, unknown>>

const required = 'requiredDuringSchedulingIgnoredDuringExecution'
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution'

function withSpot({ affinity, spot }: Pod): Affinity | undefined {
  const written: Affinity | undefined = affinity?.nodeAffinity
  if (spot === undefined) return written
  const isSpot = spotMarks.map(({ key, value }) => ({ key, operator: 'In', values: [value] }))
  if (spot === 'prefer') {
    const preference = isSpot.map((mark) => ({ weight: 100, preference: { matchExpressions: [mark] } }))
    return { ...written, [preferred]: [...listOf(written?.[preferred]), ...preference] }
  }
  const node = (written?.[required] ?? {}) as { readonly nodeSelectorTerms?: readonly INodeSelectorTerm[] }
  // Kubernetes needs one of the terms to match, and within a term every expression.
  const marks =
    spot === 'require' ? isSpot.map((mark) => [mark]) : [isSpot.map((mark) => ({ ...mark, operator: 'NotIn' }))]
  const nodeSelectorTerms = (node.nodeSelectorTerms ?? [{}]).flatMap((term) =>
    marks.map((mark) => ({ ...term, matchExpressions: [...(term.matchExpressions ?? []), ...mark] })),
  )
  return { ...written, [required]: { nodeSelectorTerms } }
}

/** Combines two affinities, so that the lists of both apply. */
function joined(one: Affinity | undefined, other: Affinity | undefined): Affinity | undefined {
  if (one === undefined || other === undefined) return one ?? other
  const keys = [...new Set([...Object.keys(one), ...Object.keys(other)])]
  return Object.fromEntries(keys.map((key) => [key, [...listOf(one[key]), ...listOf(other[key])]]))
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

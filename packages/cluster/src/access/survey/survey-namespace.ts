import { describeError } from '@windlass/errors/describe-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { Amounts, ContainerUse, Machine, Survey, SurveyGap, SurveyPart, VolumeUse } from '@windlass/target/survey'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { IContainer, INode, IPod } from 'kubernetes-models/v1'
import type { ApiReply, ApiRequest } from '../../api/connection.ts'
import { hasEnded, type Live } from '../../api/live/live-object.ts'
import { claimOwnerLabel, componentAnnotation, type NamespaceScope } from '../../api/ownership.ts'
import { claimsPath, type LiveClaim } from '../../change/apply/claim-sizes.ts'
import { takesPods } from '../../checks/preflight/checks/nodes.ts'
import { demandOf, podDemand, sumDemand } from '../../checks/preflight/quota-usage.ts'
import type { PodMetrics } from '../../observe/observe-namespace.ts'
import { isOfRelease, listReplicaPods, type ReplicaPod } from '../../pods/component-pods.ts'
import { claimsOfPods } from '../../pods/referenced.ts'

/** Reads the requested parts of a survey: what a release uses of its cluster. Throws only the reason of `signal`. */
export async function surveyNamespace(
  { scope, now }: { readonly scope: NamespaceScope; readonly now: () => number },
  { parts, signal }: { readonly parts: readonly SurveyPart[]; readonly signal: AbortSignal },
): Promise<Survey> {
  const gaps: SurveyGap[] = []
  const look: PartLook = { scope, signal, gaps }
  const wants = (part: SurveyPart) => parts.includes(part)
  const [pods, metrics, machines] = await Promise.all([
    wants('use') || wants('volumes') ? podsOf(look, parts) : [],
    wants('use') ? readPodMetrics(look) : [],
    wants('machines') ? readMachines(look) : [],
  ])
  return {
    atMs: now(),
    containers: wants('use') ? containerUses(pods, metrics) : [],
    volumes: wants('volumes') ? await readVolumes(look, pods) : [],
    machines,
    gaps,
  }
}

async function podsOf({ scope, signal, gaps }: PartLook, parts: readonly SurveyPart[]): Promise<readonly ReplicaPod[]> {
  try {
    return await listReplicaPods(scope, { foreign: true, signal })
  } catch (error) {
    signal.throwIfAborted()
    const reason = `pods: ${describeError(error).message}`
    gaps.push(...parts.map((part) => ({ part, reason })))
    return []
  }
}

/** The metrics server's measurements of the pods in the namespace. */
async function readPodMetrics(look: PartLook): Promise<readonly PodMetrics[]> {
  const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${look.scope.namespace}/pods`
  const right = '`list` of pods.metrics.k8s.io'
  return itemsOf(await lookAt(look, { part: 'use', what: 'CPU and memory usage', path, right }))
}

/** Usage, requests and limits of every long-running container of the release. Pure. */
export function containerUses(pods: readonly ReplicaPod[], metrics: readonly PodMetrics[]): readonly ContainerUse[] {
  const measured = new Map(metrics.map((pod) => [pod.metadata.name, pod.containers ?? []]))
  return pods
    .filter(({ pod }) => pod.status?.phase === 'Running' || pod.status?.phase === 'Pending')
    .flatMap(({ component, pod }) => {
      const { containers = [], initContainers = [] } = pod.spec ?? {}
      const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')
      return [...containers, ...sidecars].map(({ name, resources = {} }: IContainer) => {
        const usage = measured.get(pod.metadata.name)?.find((container) => container.name === name)?.usage
        return {
          component,
          replica: pod.metadata.name,
          container: name,
          used: amountsOf(usage ?? {}),
          requests: amountsOf({ ...resources.limits, ...resources.requests }),
          limits: amountsOf(resources.limits ?? {}),
        }
      })
    })
}

function amountsOf({ cpu, memory }: Readonly<Record<string, string | number | undefined>>): Amounts {
  const cpuMillis = cpu === undefined ? undefined : Math.round(quantityOf(cpu) * 1_000)
  return omitEmpty({ cpuMillis, memoryBytes: memory === undefined ? undefined : quantityOf(memory) })
}

/** The nodes with the resources that pods outside the release request on them. */
async function readMachines(look: PartLook): Promise<readonly Machine[]> {
  const list = (what: string, path: string, right: string) => lookAt(look, { part: 'machines', what, path, right })
  const [nodes, pods] = await Promise.all([
    list('machines', '/api/v1/nodes', '`list` of nodes'),
    list('other pods on the machines', '/api/v1/pods', '`list` of all pods'),
  ])
  return machinesOf(look.scope, itemsOf<Live<INode>>(nodes), itemsOf<Live<IPod>>(pods))
}

/** Pure. */
export function machinesOf(
  scope: Omit<NamespaceScope, 'connection'>,
  nodes: readonly Live<INode>[],
  pods: readonly Live<IPod>[],
): readonly Machine[] {
  const others = pods.filter((pod) => !hasEnded(pod) && !isOfRelease(scope, pod))
  return nodes.map((node) => {
    const { name } = node.metadata
    const onNode = others.filter((pod) => pod.spec?.nodeName === name)
    return {
      name,
      usable: takesPods(node),
      allocatable: demandOf(node.status?.allocatable ?? {}),
      takenByOthers: sumDemand(onNode.flatMap(({ spec }) => spec ?? []).map(podDemand)),
    }
  })
}

/** Size and free space of the file system behind a claim, in bytes, as reported by the kubelet. */
interface VolumeStats {
  readonly capacityBytes: number
  readonly availableBytes: number
}

interface NodeStats {
  readonly pods?: readonly {
    readonly volume?: readonly (Partial<VolumeStats> & {
      readonly pvcRef?: { readonly name: string; readonly namespace: string }
    })[]
  }[]
}

/** Each kubelet needs a separate request. */
const maxKubelets = 50

/** The claims of the release with their usage. */
async function readVolumes(look: PartLook, pods: readonly ReplicaPod[]): Promise<readonly VolumeUse[]> {
  const path = claimsPath(look.scope.namespace)
  const [body, stats] = await Promise.all([
    lookAt(look, { part: 'volumes', what: 'claims', path, right: '`list` of persistentvolumeclaims' }),
    readVolumeStats(look, pods),
  ])
  const mounted = new Set(claimsOfPods(pods.map(({ pod }) => pod)))
  // A claim that no pod mounts may have been kept from a component that is gone: it needs no volume.
  const claims = itemsOf<LiveClaim>(body).filter(
    (claim) =>
      ownerOf(claim, pods) !== undefined && (mounted.has(claim.metadata.name) || stateOf(claim).state === 'bound'),
  )
  if (claims.length === 0) return []
  const classes = await readClasses(look)
  return claims.map((claim) => volumeUse({ claim, pods, stats: stats.get(claim.metadata.name), classes }))
}

async function readClasses(look: PartLook): Promise<readonly Live<IStorageClass>[]> {
  const path = '/apis/storage.k8s.io/v1/storageclasses'
  const right = '`list` of storageclasses'
  return itemsOf(await lookAt(look, { part: 'volumes', what: 'support for volume expansion', path, right }))
}

/** The component that owns a claim: its pods mount it, or it was created for its StatefulSet. */
function ownerOf(claim: LiveClaim, pods: readonly ReplicaPod[]): string | undefined {
  const { name, labels = {}, annotations = {} } = claim.metadata
  const mounting = pods.find(({ pod }) => claimsOfPods([pod]).includes(name))
  if (mounting !== undefined) return mounting.component
  if (annotations[componentAnnotation] !== undefined) return annotations[componentAnnotation]
  return labels[claimOwnerLabel] === undefined ? undefined : labels['app.kubernetes.io/name']
}

/** Pure. */
export function volumeUse(options: {
  readonly claim: LiveClaim
  readonly pods: readonly ReplicaPod[]
  readonly stats: VolumeStats | undefined
  readonly classes: readonly Live<IStorageClass>[]
}): VolumeUse {
  const { claim, pods, stats, classes } = options
  const { storageClassName, resources } = claim.spec ?? {}
  const found = classes.find(({ metadata }) => metadata.name === storageClassName)
  return {
    name: claim.metadata.name,
    component: ownerOf(claim, pods) ?? '',
    ...stateOf(claim),
    requestedBytes: quantityOf(resources?.requests?.['storage'] ?? 0),
    ...stats,
    class: storageClassName,
    expandable: found && found.allowVolumeExpansion === true,
  }
}

function stateOf({ spec, status }: LiveClaim): Pick<VolumeUse, 'state' | 'detail'> {
  const { phase, conditions = [] } = status ?? {}
  if (phase === 'Lost') return { state: 'lost', detail: `its volume ${spec?.volumeName} no longer exists` }
  if (phase !== 'Bound')
    return { state: 'waiting', detail: `waiting for a volume of class ${spec?.storageClassName ?? 'none'}` }
  const growing = conditions.find(({ type, status: held }) => held === 'True' && /Resiz/.test(type))
  return growing === undefined ? { state: 'bound', detail: '' } : { state: 'growing', detail: growing.message ?? '' }
}

/** Statistics of mounted volumes by claim name. */
async function readVolumeStats(look: PartLook, pods: readonly ReplicaPod[]): Promise<ReadonlyMap<string, VolumeStats>> {
  const mounting = pods.filter(({ pod }) => claimsOfPods([pod]).length > 0 && pod.status?.phase === 'Running')
  const kubelets = [...new Set(mounting.flatMap(({ pod }) => pod.spec?.nodeName ?? []))].slice(0, maxKubelets)
  const bodies = await Promise.all(
    kubelets.map((node) => {
      const path = `/api/v1/nodes/${node}/proxy/stats/summary`
      const what = `volume usage on ${node}`
      return lookAt(look, { part: 'volumes', what, path, right: '`get` of nodes/proxy' })
    }),
  )
  const volumes = bodies
    .flatMap((body) => (body as NodeStats | undefined)?.pods ?? [])
    .flatMap(({ volume = [] }) => volume)
  return new Map(
    volumes.flatMap(({ pvcRef, capacityBytes, availableBytes }) =>
      pvcRef?.namespace === look.scope.namespace && capacityBytes !== undefined && availableBytes !== undefined
        ? [[pvcRef.name, { capacityBytes, availableBytes }] as const]
        : [],
    ),
  )
}

/** The context for reading one part of a survey. Missing data is added to `gaps`. */
interface PartLook {
  readonly scope: NamespaceScope
  readonly signal: AbortSignal
  readonly gaps: SurveyGap[]
}

/** Time limit for each request. The kubelet of a lost node never answers, and the API server waits for it for long. */
const lookMs = 4_000
const pageSize = 5_000
/** Sources besides the API server itself. If one is down, the answer is the same a moment later. */
const measures = /^\/apis\/metrics\.k8s\.io|\/proxy\//

/**
 * Reads one path of the API, including all pages of a list. Returns `undefined` and adds a gap if there is no answer.
 * Throws only the reason of `signal`.
 */
export async function lookAt(
  { scope, signal, gaps }: PartLook,
  options: { readonly part: SurveyPart; readonly what: string; readonly path: string; readonly right: string },
): Promise<unknown> {
  const { part, what, path, right } = options
  const gap = (why: string) => void gaps.push({ part, reason: `${what}: ${why}` })
  let late: AbortSignal | undefined
  const ask = (query: NonNullable<ApiRequest['query']>): Promise<ApiReply> => {
    late = AbortSignal.timeout(lookMs)
    const limited = AbortSignal.any([signal, late])
    const answers = [403, 404, ...(measures.test(path) ? [500, 502, 503, 504] : [])]
    return scope.connection.request({ method: 'GET', path, query, answers, signal: limited })
  }
  let reply: ApiReply
  const items: unknown[] = []
  try {
    reply = await ask({ limit: pageSize })
    for (let next = continuation(reply.body); next !== undefined; next = continuation(reply.body)) {
      items.push(...itemsOf(reply.body))
      reply = await ask({ limit: pageSize, continue: next })
    }
  } catch (error) {
    signal.throwIfAborted()
    return gap(late?.aborted ? `no response within ${lookMs / 1000} s` : describeError(error).message)
  }
  if (reply.status === 403) gap(`not permitted (needs ${right})`)
  if (reply.status === 404) gap('this cluster does not provide it')
  if (reply.status >= 500) gap('the server that measures it does not answer')
  if (reply.status >= 300) return undefined
  return items.length === 0 ? reply.body : { items: [...items, ...itemsOf(reply.body)] }
}

/** The token for the next page of a list; `undefined` after the last page. */
function continuation(body: unknown): string | undefined {
  return (body as { readonly metadata?: { readonly continue?: string } } | undefined)?.metadata?.continue || undefined
}

/** The objects of a list; empty if there is no list. */
export function itemsOf<Kind>(body: unknown): readonly Kind[] {
  return (body as { readonly items?: readonly Kind[] | null } | undefined)?.items ?? []
}

import { quantityOf } from '@windlass/interfaces/quantities'
import type { Rendered } from '@windlass/target/resource'
import type { INode, IPodSpec } from 'kubernetes-models/v1'
import { z } from 'zod'
import { isReady, type Live } from '../../../api/live/live-object.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { podGroups } from '../rendered-pods.ts'

/** The minimum size of the cluster, from the description. */
export interface PreflightThresholds {
  /** Whether the stack file sets none. A deploy accepts a smaller cluster, so the defaults only warn. */
  readonly areDefaults?: boolean | undefined
  readonly minNodes: number
  readonly minNodeCpus: number
  readonly minNodeMemoryGi: number
  /** On each node. */
  readonly minFreeStorageGi: number
}

const id = 'nodes'
const gibibyte = 2 ** 30
/** A node with a nominal 8Gi reports a little less. */
const shownShare = 0.9

/** Checks that the cluster has as many nodes as described, each of the described size, and that all are ready. */
export async function checkNodes(
  facts: ClusterFacts,
  rendered: Rendered,
  thresholds: PreflightThresholds,
): Promise<CheckResult> {
  const nodes = await facts.nodes()
  if (nodes === undefined) {
    const detail = 'Cannot list the machines of the cluster.'
    return checkOf(id, [warns(detail, 'Grant `get` and `list` of nodes.')], '')
  }
  const pods = podGroups(rendered).map(({ template }) => template.spec)
  return judgeNodes({ nodes, pods, freeStorageBytes: await freeStorage(facts, nodes), thresholds })
}

const summarySchema = z.looseObject({ node: z.looseObject({ fs: z.looseObject({ availableBytes: z.number() }) }) })

/** Time limit for a kubelet: if its node was lost a moment ago, it never answers. */
const kubeletMs = 5_000

/** Free bytes by node name, for nodes whose kubelet answers. */
async function freeStorage(
  { scope, signal }: ClusterFacts,
  nodes: readonly Live<INode>[],
): Promise<ReadonlyMap<string, number>> {
  const asked = nodes.filter(isReady).map(async ({ metadata: { name } }) => {
    const late = AbortSignal.timeout(kubeletMs)
    try {
      const { body } = await scope.connection.request({
        method: 'GET',
        path: `/api/v1/nodes/${name}/proxy/stats/summary`,
        query: { only_cpu_and_memory: false },
        answers: [403, 404, 500, 502, 503, 504],
        signal: AbortSignal.any([signal, late]),
      })
      const parsed = summarySchema.safeParse(body)
      return parsed.success ? [[name, parsed.data.node.fs.availableBytes] as const] : []
    } catch (error) {
      signal.throwIfAborted()
      if (late.aborted) return []
      throw error
    }
  })
  return new Map((await Promise.all(asked)).flat())
}

export function judgeNodes(options: {
  readonly nodes: readonly Live<INode>[]
  /** The pods of the release, one of each kind. */
  readonly pods: readonly IPodSpec[]
  readonly freeStorageBytes: ReadonlyMap<string, number>
  readonly thresholds: PreflightThresholds
}): CheckResult {
  const { nodes, pods, freeStorageBytes, thresholds } = options
  const { minNodes, minNodeCpus, minNodeMemoryGi, minFreeStorageGi } = thresholds
  const isOpen = (node: Live<INode>) => isReady(node) && node.spec?.unschedulable !== true
  const usable = nodes.filter((node) => takesPods(node) || (isOpen(node) && pods.some((pod) => mayRunOn(pod, node))))
  const large = usable.filter(
    (node) => sizeOf(node, 'cpu') >= minNodeCpus && sizeOf(node, 'memory') >= minNodeMemoryGi * shownShare * gibibyte,
  )
  const roomy = usable.filter((node) => {
    const bytes = freeStorageBytes.get(node.metadata.name) ?? sizeOf(node, 'ephemeral-storage')
    return bytes / gibibyte >= minFreeStorageGi
  })
  const findings: Problem[] = nodes
    .filter((node) => !isReady(node))
    .map(({ metadata }) => warns(`${metadata.name} is not ready.`, 'Repair it, or remove it from the cluster.'))
  const report = thresholds.areDefaults ? warns : fails
  const wanted = thresholds.areDefaults ? `${minNodes} are recommended` : `the stack needs ${minNodes}`
  const remedy = 'Add machines, or lower `preflight` of the environment if less is enough.'
  if (usable.length < minNodes) findings.push(report(`${usable.length} machines accept pods: ${wanted}.`, remedy))
  else if (large.length < minNodes) {
    const size = `${minNodeCpus} CPUs and ${minNodeMemoryGi}Gi`
    findings.push(report(`${large.length} machines have ${size} or more: ${wanted}.`, remedy))
  }
  if (roomy.length < Math.min(minNodes, usable.length)) {
    const detail = `${roomy.length} machines have ${minFreeStorageGi}Gi of free storage or more: ${wanted}.`
    findings.push(report(detail, remedy))
  }
  return checkOf(id, findings, `${usable.length} machines accept pods, ${large.length} of them large enough.`)
}

/** Whether the scheduler assigns pods without special requirements to a node. */
export function takesPods(node: Live<INode>): boolean {
  const { unschedulable = false, taints = [] } = node.spec ?? {}
  return isReady(node) && !unschedulable && !taints.some(({ effect }) => effect !== 'PreferNoSchedule')
}

/** Whether the node selector and the tolerations of a pod allow a node. */
export function mayRunOn({ nodeSelector = {}, tolerations = [] }: IPodSpec, node: Live<INode>): boolean {
  const labels = node.metadata.labels ?? {}
  if (Object.entries(nodeSelector).some(([name, value]) => labels[name] !== value)) return false
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule')
  return taints.every((taint) =>
    tolerations.some(
      ({ key, operator = 'Equal', value, effect }) =>
        (key === undefined || key === taint.key) &&
        (operator === 'Exists' || value === taint.value) &&
        (effect === undefined || effect === taint.effect),
    ),
  )
}

/** The capacity of the whole node, including what its system processes use: the description does not consider them. */
function sizeOf({ status }: Live<INode>, resource: string): number {
  return quantityOf(status?.capacity?.[resource] ?? 0)
}

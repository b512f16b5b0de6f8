import { CodedError } from '@windlass/errors/coded-error'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import type { StatefulSetChain } from '@windlass/stack/adopted-chain'
import { isStandby, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { lastingKinds } from '@windlass/target/object-claims'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import { adoptedWorkload } from '../adopted-workload.ts'
import { ownPrefix } from '../object/context.ts'
import type { Manifest } from '../object/object.ts'
import { refuseUnknownSigners } from '../unknown-signers.ts'
import { guardingVote } from './last-vote.ts'

/** Annotation: the type of update strategy to which a StatefulSet returns once its pods are replaced. */
const strategyAnnotation = `${ownPrefix}/update-strategy`

/** The ports of the beacon API that the consensus clients have by default. */
const beaconPorts = [5052, 5051, 3500, 9596]

/** Stands for the maximum of a StatefulSet whose files leave the number of replicas to others. */
const anyReplicas = 1_000

interface NodeSet {
  readonly resource: Resource
  readonly set: Manifest<IStatefulSet>
  readonly replicas: number
  readonly maxReplicas: number | undefined
}

type Refuse = (reason: string, hint: string) => CodedError

interface AdoptedChain {
  /** The component whose files have the StatefulSet. */
  readonly owner: string
  readonly name: string
  readonly chain: StatefulSetChain
  readonly refuse: Refuse
}

/**
 * Gives the StatefulSets under `chains` their gates. Each becomes a component of its own name, because rollouts, findings
 * and logs know a replica by its component and its ordinal. Throws `RENDER_CHAIN_UNUSABLE`.
 */
export function withAdoptedChains(stack: Stack, rendered: Rendered): Rendered {
  const workloads = new Map<string, Workload>()
  const guarded = new Map<string, Resource>()
  for (const { owner, name, chain, refuse } of adoptedChainsOf(stack)) {
    const own = rendered.resources.filter((resource) => resource.component === owner)
    const nodes = nodeSetOf(own, name, refuse)
    guarded.set(nodes.resource.id, withGuard(nodes, chain))
    const beacon = chain.beacon && nodeSetOf(rendered.resources, chain.beacon.statefulSet, refuse)
    const gated = beacon ? pairWorkload(chain, { nodes, beacon }, refuse) : singleWorkload(chain, nodes, refuse)
    for (const one of beacon ? [nodes, beacon] : [nodes]) {
      const { id, component } = one.resource
      const { name: setName } = one.set.metadata
      if (workloads.has(id)) throw refuse(`the StatefulSet ${setName} is named twice under \`chains\``, 'Name it once.')
      if (setName !== component && Object.hasOwn(stack.components, setName))
        throw refuse(`another component is named ${setName}, like the StatefulSet`, 'Rename that component.')
      if (one.replicas > 0) workloads.set(id, workloadOf(one, gated))
    }
  }
  if (guarded.size === 0) return rendered
  return {
    resources: rendered.resources.map((resource) =>
      asNodes(guarded.get(resource.id) ?? resource, workloads.get(resource.id)),
    ),
    workloads: [...rendered.workloads, ...workloads.values()],
  }
}

/** Yields the entries under `chains` of all charts and manifests, and refuses those that the stack as a whole rules out. */
function* adoptedChainsOf(stack: Stack): Generator<AdoptedChain> {
  for (const [owner, component] of Object.entries(stack.components)) {
    if (component.kind !== 'manifests' && component.kind !== 'chart') continue
    const { chains, objects } = component
    const lasting = objects?.filter(({ kind }) => lastingKinds.includes(kind)).map(({ metadata }) => metadata.name)
    if (lasting) refuseUnknownSigners(owner, component, lasting)
    for (const [name, chain] of Object.entries(chains ?? {})) {
      const refuse: Refuse = (reason, hint) =>
        new CodedError('RENDER_CHAIN_UNUSABLE', `\`chains.${name}\` of \`${owner}\`: ${reason}.`, { hint })
      if (isStandby(stack) && moves(stack, owner))
        throw refuse(
          `a failover cannot move adopted nodes, which would start in ${stack.cluster} without their data`,
          `List \`${owner}\` under \`failover.everywhere\` and give each cluster its own keys, or disable it in the \`overrides\` of ${stack.cluster}.`,
        )
      yield { owner, name, chain, refuse }
    }
  }
}

function workloadOf({ resource, set, maxReplicas }: NodeSet, gated: ReturnType<typeof singleWorkload>): Workload {
  const workload = { ...gated, component: set.metadata.name, resource: resource.id, turnoverMs: turnoverMsOf(set) }
  return maxReplicas ? { ...workload, maxReplicas } : workload
}

function withGuard({ resource, set }: NodeSet, { lastVote: path }: StatefulSetChain): Resource {
  if (!path) return resource
  const body = guardingVote(set, { name: set.metadata.name, path, commandSetting: 'a `command` in its container' })
  return { ...resource, body, digest: digestOf(body) }
}

function asNodes(resource: Resource, workload: Workload | undefined): Resource {
  if (workload === undefined) return resource
  const set = resource.body as Manifest<IStatefulSet>
  const strategy = set.spec?.updateStrategy?.type ?? 'RollingUpdate'
  const annotations = { ...set.metadata.annotations, [strategyAnnotation]: strategy }
  const body = { ...set, metadata: { ...set.metadata, annotations } }
  return { ...resource, component: workload.component, body, digest: digestOf(body) }
}

function nodeSetOf(resources: readonly Resource[], name: string, refuse: Refuse): NodeSet {
  const prefix = 'apps/v1/StatefulSet/'
  const resource = resources.find(({ id }) => id === prefix + name)
  if (resource === undefined) {
    const names = resources.flatMap(({ id }) => (id.startsWith(prefix) ? id.slice(prefix.length) : []))
    if (resources.some(({ id }) => id === `apps/v1/Deployment/${name}`))
      throw refuse(`${name} is a Deployment`, 'Only the pods of a StatefulSet can be replaced one at a time.')
    const hint = names.length === 0 ? 'The files have no StatefulSet.' : `Use one of: ${names.join(', ')}.`
    throw refuse(`there is no StatefulSet ${name}`, hint)
  }
  const set = resource.body as Manifest<IStatefulSet>
  if (set.spec?.ordinals?.start)
    throw refuse(`the pods of ${name} are not numbered from 0`, 'Remove `spec.ordinals`, or the entry.')
  const scaled = resources
    .filter(({ id }) => id.includes('/HorizontalPodAutoscaler/'))
    .map(({ body }) => (body as IHorizontalPodAutoscaler).spec)
    .find((spec) => spec?.scaleTargetRef.kind === 'StatefulSet' && spec.scaleTargetRef.name === name)
  const written = set.spec?.replicas
  if (scaled) return { resource, set, replicas: scaled.minReplicas ?? 1, maxReplicas: scaled.maxReplicas }
  return { resource, set, replicas: written ?? 1, maxReplicas: written === undefined ? anyReplicas : undefined }
}

function singleWorkload(chain: StatefulSetChain, nodes: NodeSet, refuse: Refuse) {
  return adoptedWorkload(chain, nodes.replicas, (port) => callPortOf(nodes, port, refuse))
}

/** The pods with the same number form a node, which is judged as a whole whichever of them is replaced. */
function pairWorkload(chain: StatefulSetChain, pair: Record<'nodes' | 'beacon', NodeSet>, refuse: Refuse) {
  const { nodes, beacon } = pair
  if (chain.facts !== 'evm') throw refuse('a consensus client needs `facts: evm`', 'Set that, or remove `beacon`.')
  if (nodes.replicas !== beacon.replicas)
    throw refuse(
      `it has ${nodes.replicas} replicas, and its consensus client has ${beacon.replicas}`,
      'Pods with the same number form a node. Give both as many, or remove `beacon`.',
    )
  const usual = portsOf(beacon.set).find(({ containerPort }) => beaconPorts.includes(containerPort))
  const port = chain.beacon?.port ?? usual?.containerPort
  if (port === undefined) throw refuse('the port of the beacon API is unknown', 'Set `beacon.port`.')
  const beaconPort = callPortOf(beacon, port, refuse)
  const workload = singleWorkload(chain, nodes, refuse)
  const gates = workload.gates.map((gate): GateSpec => {
    if (gate.kind !== 'chain') return gate
    const { custom: _, ...common } = gate
    return { ...common, source: 'ethereum', beaconPort }
  })
  return { ...workload, gates }
}

/** `geth/8545`: the target finds the pod by the name of its StatefulSet. A port by number need not be declared. */
function callPortOf({ set }: NodeSet, port: string | number, refuse: Refuse): string {
  const names = portsOf(set).flatMap(({ name }) => name ?? [])
  if (/^\d+$/.test(String(port)) || names.includes(String(port))) return `${set.metadata.name}/${port}`
  const hint = names.length === 0 ? 'Set its number.' : `Set a number, or one of: ${names.join(', ')}.`
  throw refuse(`the pods of ${set.metadata.name} have no port named ${port}`, hint)
}

function portsOf({ spec }: IStatefulSet) {
  const { containers = [], initContainers = [] } = spec?.template?.spec ?? {}
  return [...containers, ...initContainers].flatMap(({ ports = [] }) => ports)
}

/** The time that the pod may take to stop, and that its slowest startup probe allows. */
function turnoverMsOf({ spec }: IStatefulSet): number {
  const { terminationGracePeriodSeconds = 30, containers = [] } = spec?.template?.spec ?? {}
  const startups = containers.map(({ startupProbe, readinessProbe }) => {
    const { initialDelaySeconds = 0, failureThreshold = 3, periodSeconds = 10 } = startupProbe ?? readinessProbe ?? {}
    return initialDelaySeconds + failureThreshold * periodSeconds
  })
  return (terminationGracePeriodSeconds + Math.max(1, ...startups)) * 1_000
}

import { callReplica } from '@windlass/facts/replica-call'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { type Finding, findingFor } from '../finding.ts'

/** A connection between components that the description declares. */
export interface Edge {
  readonly from: string
  readonly to: string
  readonly port: number
}

/** Endpoints of ready replicas that do not answer. A component is unhealthy if none of its endpoints answers. */
export function endpointFindings({ asked }: EndpointsSeen): readonly Finding[] {
  const [unseen, ...others] = asked.filter(({ isUnseen }) => isUnseen)
  const also = others.length === 0 ? '' : ` and ${others.length} more`
  const silent = asked
    .filter(({ answers, isUnseen }) => !answers && !isUnseen)
    .map(
      ({ component, replica, port, path, detail }): Finding => ({
        cause: 'endpoint-silent',
        state: asked.some((other) => other.component === component && other.answers) ? 'degraded' : 'unhealthy',
        component,
        replica,
        facts: `${replica} is ready, but ${path} on its port ${port} does not answer: ${detail}`,
      }),
    )
  if (unseen === undefined) return silent
  const facts = `the endpoints of ${unseen.replica}${also} could not be asked: ${unseen.detail}`
  return [...silent, { cause: 'not-seen', state: 'unknown', facts }]
}

/**
 * Blocked connections. A network policy leaves no readable trace, so they are inferred: a replica reports that it cannot
 * reach a component that is declared and ready.
 */
export function edgeFindings(edges: readonly Edge[], { resources }: Observation): readonly Finding[] {
  const replicasOf = (component: string) =>
    resources.filter((resource) => resource.component === component).flatMap(({ replicas }) => replicas)
  const pairs = [...Map.groupBy(edges, ({ from, to }) => `${from} ${to}`).values()]
  return pairs.flatMap(([edge]): readonly Finding[] => {
    if (edge === undefined || !replicasOf(edge.to).some(serves)) return []
    const { from: component, to: subject } = edge
    const named = new RegExp(`\\b${subject}\\b`)
    const cut = replicasOf(component).find((one) => one.unreachableHosts?.some((host) => named.test(host)))
    if (cut === undefined) return []
    const facts = `${cut.name} does not reach ${subject}, which is ready: ${cut.readiness.detail}`
    return [findingFor('edge-cut', { component, replica: cut.name, subject, facts })]
  })
}

/** The answer of one endpoint of a ready replica. */
interface EndpointFinding {
  readonly component: string
  readonly replica: string
  readonly port: string
  readonly path: string
  readonly answers: boolean
  /** Whether the replica was not reached, so that its endpoint may well answer. */
  readonly isUnseen?: true | undefined
  /** `status 200`, or why there was no answer. */
  readonly detail: string
}

export interface EndpointsSeen {
  readonly asked: readonly EndpointFinding[]
  /** Number of endpoints of ready replicas that were not queried, to keep the check short. */
  readonly leftOut: number
}

/**
 * Maximum number of endpoints queried in one check. If there are more, the first replicas of each component take
 * precedence.
 */
const maxAsked = 120

/** A release whose replicas are asked. */
export interface AskedRelease extends TargetContext {
  readonly rendered: Rendered
  readonly observation: Observation
  /** Time limit for each request, if it differs from the default. */
  readonly callMs?: number
}

/** Queries the endpoints of the release's gates on all ready replicas. Other replicas already have a health reason. */
export async function askEndpoints(options: AskedRelease): Promise<EndpointsSeen> {
  const { target, clock, signal, rendered, observation, callMs } = options
  const endpoints = rendered.workloads.flatMap(({ component, resource, gates }) => {
    const replicas = observation.resources.find(({ id }) => id === resource)?.replicas ?? []
    const ready = replicas.filter(serves)
    return gates.flatMap((gate) =>
      gate.kind === 'endpoint-answers' ? ready.map((replica) => ({ component, gate, replica })) : [],
    )
  })
  const inTurn = endpoints.toSorted((a, b) => a.replica.ordinal - b.replica.ordinal)
  const asked = await Promise.all(
    inTurn.slice(0, maxAsked).map(async ({ component, gate: { port, path }, replica }): Promise<EndpointFinding> => {
      const { name, ordinal } = replica
      const request = { method: 'GET', path } as const
      const reply = await callReplica({ target, clock, signal, component, ordinal, port, request, callMs })
      const found = { component, replica: name, port, path }
      if (reply.state === 'silent') return { ...found, answers: false, detail: reply.reason, isUnseen: reply.isUnseen }
      return { ...found, answers: reply.reply.status < 400, detail: `status ${reply.reply.status}` }
    }),
  )
  return { asked, leftOut: endpoints.length - asked.length }
}

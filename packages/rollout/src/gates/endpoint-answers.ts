import { type GateReport, worstVerdict } from '@windlass/facts/gate-state'
import type { ReplicaReply } from '@windlass/facts/replica-call'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { type Gate, type GateContext, requestFromEach, scopedOrdinals } from './gate.ts'
import { judgeReplicas } from './replicas-ready.ts'

type Spec = Extract<GateSpec, { kind: 'endpoint-answers' }>

const intervalMs = 500

/** Passes once every replica in scope is ready on the wanted revision and answers the path with a status below 400. */
export const endpointAnswers: Gate<Spec> = async function* (context) {
  const { clock, signal, operation } = context
  const { component, gate } = operation
  const ordinals = scopedOrdinals(context)
  while (!signal.aborted) {
    yield* untilReady(context, ordinals)
    if (signal.aborted) return
    const replies = await requestFromEach(context, gate.path)
    yield judgeEndpoint({ component, gate, ordinals, replies })
    await clock.sleep({ ms: intervalMs, signal })
  }
}

/**
 * Waits until all replicas in scope are ready: earlier answers would come from an older revision, and requests would
 * slow down replicas that are starting. Fails if a replica has failed since it was ready.
 */
async function* untilReady(context: GateContext<Spec>, ordinals: readonly number[]): AsyncGenerator<GateReport> {
  const { target, signal, operation, rendered } = context
  const { resource: id, component } = operation
  const resource = rendered.resources.find((candidate) => candidate.id === id)
  if (resource === undefined) return
  for await (const { resources } of target.watch({ signal })) {
    const observed = resources.find((candidate) => candidate.id === id)
    const current = (observed?.replicas ?? []).filter(({ digest }) => digest === resource.digest)
    const ready = new Set(current.filter(({ readiness }) => readiness.state === 'ready').map(({ ordinal }) => ordinal))
    if (ordinals.every((ordinal) => ready.has(ordinal))) return
    const facts = { kind: 'endpoint', ready: ready.size, answering: 0, wanted: ordinals.length } as const
    const judged = judgeReplicas({ resource, observed, ordinals, wanted: undefined })
    if (judged.state === 'fail') yield { ...judged, facts }
    else yield { state: 'waiting', reason: `no replica of ${component} is ready yet`, facts }
  }
}

export function judgeEndpoint(options: {
  readonly component: string
  readonly gate: Spec
  readonly ordinals: readonly number[]
  readonly replies: readonly ReplicaReply[]
}): GateReport {
  const { component, gate, ordinals, replies } = options
  const answers = (reply: ReplicaReply) => reply.state === 'answered' && reply.reply.status < 400
  const verdicts = replies.map((reply, index) => {
    const name = `${component} ${ordinals[index]}`
    if (reply.state === 'silent')
      return { state: 'waiting' as const, reason: `${name} does not answer ${gate.path}: ${reply.reason}` }
    if (!answers(reply))
      return { state: 'waiting' as const, reason: `${name} answers ${gate.path} with status ${reply.reply.status}` }
    return { state: 'pass' as const, reason: `${gate.path} answers on ${ordinals.length} of ${ordinals.length}` }
  })
  return {
    ...worstVerdict(verdicts),
    facts: {
      kind: 'endpoint',
      ready: ordinals.length,
      answering: replies.filter(answers).length,
      wanted: ordinals.length,
    },
  }
}

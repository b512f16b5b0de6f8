import type { GateReport } from '@windlass/facts/gate-state'
import { jsonBody, type ReplicaReply } from '@windlass/facts/replica-call'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import { type Gate, requestFromEach } from './gate.ts'

type Spec = Extract<GateSpec, { kind: 'detector-scores' }>

const intervalMs = 500

/** Passes once the replicas of the detector have together scored at least the requested number of transactions. */
export const detectorScores: Gate<Spec> = async function* (context) {
  const { clock, signal, operation } = context
  const { component, gate } = operation
  while (!signal.aborted) {
    yield judgeDetector(component, gate, await requestFromEach(context, streamStatusPath))
    await clock.sleep({ ms: intervalMs, signal })
  }
}

export function judgeDetector(component: string, gate: Spec, replies: readonly ReplicaReply[]): GateReport {
  const statuses = replies.flatMap((reply) => {
    const status = reply.state === 'answered' ? streamStatusSchema.safeParse(jsonBody(reply.reply)) : undefined
    return status?.success ? [status.data] : []
  })
  const scoredTransactions = statuses.reduce((sum, status) => sum + status.transactionsScored, 0)
  const wanted = gate.minTransactions
  const facts = { kind: 'detector' as const, scoredTransactions, wanted }
  if (statuses.length === 0)
    return { state: 'unknown', reason: `${component} does not report how many transactions it scored`, facts }
  const reason = `${component} scored ${scoredTransactions} of ${wanted} transactions`
  const troubles = statuses.flatMap((status) => [
    ...(status.model === null ? ['it has no model yet'] : []),
    ...status.sources
      .filter((source) => source.phase === 'away' || source.phase === 'failed')
      .map(
        (source) =>
          `source ${source.name} is ${source.phase}${source.lastError ? `: ${source.lastError.message}` : ''}`,
      ),
  ])
  if (scoredTransactions < wanted) return { state: 'waiting', reason: [reason, ...new Set(troubles)].join('; '), facts }
  const unverified = [...new Set(troubles)].map((trouble) => ({
    what: `${component}: ${trouble}`,
    command: 'windlass verify',
    kind: 'detector' as const,
  }))
  return {
    state: 'pass',
    reason: `${component} scored ${scoredTransactions} transactions`,
    facts,
    unverified: unverified.length > 0 ? unverified : undefined,
  }
}

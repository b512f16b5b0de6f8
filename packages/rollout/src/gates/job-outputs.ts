import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { parseOutputs } from '@windlass/interfaces/job-outputs'
import type { Gate } from './gate.ts'
import { replicasReady } from './replicas-ready.ts'

/** Passes once a job has completed, and has written all outputs that it declares. */
export const jobOutputs: Gate<Extract<GateSpec, { kind: 'job-outputs' }>> = async function* (context) {
  const { target, signal, operation } = context
  const { component, gate } = operation
  for await (const report of replicasReady({
    ...context,
    operation: { ...operation, gate: { kind: 'replicas-ready' } },
  })) {
    if (report.state === 'pass') break
    // If the job fails, its readiness gate reports the cause.
    yield { state: 'waiting', reason: `${component} has not completed yet` }
  }
  signal.throwIfAborted()
  const text = await target.readOutputs({ component, resource: operation.resource, signal })
  // A rollback has put the job back, or a cluster has deleted its pod. The release has its outputs.
  if (text === null) return yield { state: 'pass', reason: 'its outputs are on record' }
  const parsed = parseOutputs(text, gate.names)
  yield 'problem' in parsed
    ? { state: 'fail', reason: `${component} ${parsed.problem}` }
    : { state: 'pass', reason: `wrote ${gate.names.join(', ')}` }
}

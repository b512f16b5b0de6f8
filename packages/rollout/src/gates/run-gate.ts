import type { GateReport } from '@windlass/facts/gate-state'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { chain } from './chain.ts'
import { detectorScores } from './detector-scores.ts'
import { endpointAnswers } from './endpoint-answers.ts'
import type { GateContext } from './gate.ts'
import { jobOutputs } from './job-outputs.ts'
import { replicasReady } from './replicas-ready.ts'
import { validatorDuties } from './validator-duties.ts'

/** Runs the gate of an operation and yields its reports. */
export function runGate(context: GateContext): AsyncIterable<GateReport> {
  const { gate } = context.operation
  switch (gate.kind) {
    case 'replicas-ready':
      return replicasReady(narrow(context, gate))
    case 'endpoint-answers':
      return endpointAnswers(narrow(context, gate))
    case 'chain':
      return chain(narrow(context, gate))
    case 'validator-duties':
      return validatorDuties(narrow(context, gate))
    case 'job-outputs':
      return jobOutputs(narrow(context, gate))
    case 'detector-scores':
      return detectorScores(narrow(context, gate))
  }
}

function narrow<Spec extends GateSpec>(context: GateContext, gate: Spec): GateContext<Spec> {
  return { ...context, operation: { ...context.operation, gate } }
}

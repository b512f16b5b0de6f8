import type { RunnablePlan } from '../src/plan/action-operation.ts'
import type { CheckedPlan } from '../src/plan/clearance.ts'
import { checkPlan } from '../src/safety/check-plan.ts'

/** Checks a plan whose workloads claim nothing, so that a test can run it. */
export function checked(plan: RunnablePlan): CheckedPlan {
  const observation = { atMs: 0, resources: [], warnings: [] }
  const holders = { wanted: [], present: [], absent: [], latest: [], signers: [], strangers: [], pods: [] }
  return checkPlan(plan, {
    ...holders,
    deployed: [],
    wantsNothing: false,
    chains: new Map(),
    data: new Map(),
    observation,
    warnings: [],
  })
}

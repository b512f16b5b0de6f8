import type { Unverified } from '@windlass/facts/gate-state'
import type { ObservedResource } from '@windlass/target/observation'
import { crashFindings } from '../../findings/subjects/crash-findings.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { serves } from '../../plan/replica-state.ts'
import type { ObservedChange } from './check-row.ts'

/* Decides whether a change is the cause of a state that is found after it. In doubt, it is not. */

/** Whether a component was sound or new, and the change has touched it or something that it needs. */
export function causedCrashes({ subject }: Unverified, change: ObservedChange): boolean {
  const { rendered, before } = change
  const wasFailing =
    crashFindings(before).some(({ component }) => component === subject) ||
    before.resources.some(({ component, readiness }) => component === subject && readiness.state === 'failed')
  const own = rendered.resources.filter(({ component }) => component === subject)
  return !wasFailing && own.flatMap(({ id, needs }) => [id, ...needs]).some((id) => touches(change, id))
}

/** Whether the change has touched a running chain that a job needs. What a stopped chain has lost is older than its start. */
export function causedLostContract({ subject }: Unverified, change: ObservedChange): boolean {
  const { rendered, before } = change
  const needs = rendered.resources.flatMap(({ component, needs }) => (component === subject ? needs : []))
  const isNeededChain = ({ id }: ObservedResource) =>
    needs.includes(id) && rendered.workloads.some((one) => one.resource === id && chainGateOf(one))
  return before.resources.some((one) => isNeededChain(one) && one.replicas.some(serves) && touches(change, one.id))
}

function touches({ operations }: ObservedChange, id: string): boolean {
  return operations.some(({ kind, resource }) => kind !== 'gate' && resource === id)
}

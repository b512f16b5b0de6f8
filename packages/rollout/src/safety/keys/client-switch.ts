import { CodedError } from '@windlass/errors/coded-error'
import { dutiesGateOf, findBeacon } from '@windlass/facts/beacon'
import type { NodeContext } from '@windlass/facts/replica-call'
import { elapsedText } from '@windlass/interfaces/duration-text'
import type { Holder } from '@windlass/target/claim'
import type { RunnablePlan } from '../../plan/action-operation.ts'
import type { ClientSwitch } from '../../plan/plan.ts'
import type { Release } from '../../records/release.ts'
import type { Situation } from '../situation.ts'

/**
 * The doppelganger checks of these clients cover time before their start: Prysm queries the current and the previous epoch, and
 * Teku begins with the current one. Lodestar and Lighthouse watch only later epochs.
 */
const backwardLookingClients = ['prysm', 'teku']
export const quietEpochs = 2
const mainnetEpochMs = 384_000

/** Finds the validators that could mistake the last signer of their keys for a doppelganger. Pure. */
export function findClientSwitches(situation: Situation, releases: readonly Release[]): readonly ClientSwitch[] {
  return situation.wanted.flatMap(({ id, resource, component, keys, signs, slashingHistory }) => {
    const client = slashingHistory?.client ?? ''
    if (signs !== 'yes' || !backwardLookingClients.includes(client)) return []
    const lastSigners = keys.flatMap((key) => situation.signers.findLast((one) => one.keys.includes(key)) ?? [])
    const predecessors = [...new Set(lastSigners)].filter(
      (one) => one.id !== id || one.slashingHistory?.client !== client,
    )
    if (predecessors.length === 0) return []
    const ends = predecessors.map((one) => endOf(one, situation, releases))
    return {
      resource,
      component,
      client,
      endedAtMs: ends.every((ms) => ms !== undefined) ? Math.max(...ends) : undefined,
    }
  })
}

/** Returns a time by which a signer had ended. One that no longer exists was ended by the last release at the latest. */
function endOf(signer: Holder, { present, observation }: Situation, releases: readonly Release[]): number | undefined {
  if (!present.some(({ id, signs }) => id === signer.id && signs === 'yes')) return releases.at(-1)?.finishedAtMs
  return observation.resources.find(({ id }) => id === signer.resource)?.stopped?.[0]?.readiness.sinceMs
}

/** Lists the switches that would have to wait if a running predecessor ended now. */
export async function pendingWaits(context: NodeContext, { clientSwitches = [], rendered, operations }: RunnablePlan) {
  const waits = clientSwitches.map(async (one) => {
    const workload = rendered.workloads.find(({ resource }) => resource === one.resource)
    const spec = workload && dutiesGateOf(workload)
    if (!spec || !operations.some(({ kind, resource }) => kind === 'apply' && resource === one.resource)) return []
    const beacon = await findBeacon({ ...context, spec })
    const epochMs = typeof beacon === 'string' ? mainnetEpochMs : beacon.epochMs
    const passedMs = one.endedAtMs === undefined ? 0 : context.clock.nowMs() - one.endedAtMs
    const ms = quietEpochs * epochMs - passedMs
    return ms > 0 ? [{ ...one, spec, ms }] : []
  })
  return (await Promise.all(waits)).flat()
}

/** Refuses a switch that would end the old client, and then run out of time before the new one may start. */
export async function switchOutlasts(
  context: NodeContext,
  plan: RunnablePlan,
  timeoutMs: number | undefined,
): Promise<CodedError | undefined> {
  if (timeoutMs === undefined) return undefined
  const wait = (await pendingWaits(context, plan)).find(({ ms }) => ms >= timeoutMs)
  if (wait === undefined) return undefined
  const message = `${wait.component} must wait ${elapsedText(wait.ms)} before ${wait.client} starts, which exceeds the time limit.`
  return new CodedError('ROLLOUT_TIMEOUT_TOO_SHORT', message, { hint: 'Nothing was changed. Raise or omit --timeout.' })
}

import type { NodeContext } from '@windlass/facts/replica-call'
import { spanInWords } from '@windlass/facts/validator-key'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { pendingWaits, quietEpochs } from '../safety/keys/client-switch.ts'
import { findTimedBeacon } from './between-duties.ts'

type AwaitMoment = NonNullable<RunPlanOptions['awaitMoment']>

/** Returns a warning for each switch of validator client, stating how long its keys will be idle. */
export async function switchWarnings(context: NodeContext, plan: RunnablePlan): Promise<readonly string[]> {
  return (await pendingWaits(context, plan)).map(
    ({ component, client, ms }) =>
      `${component} waits ${spanInWords(ms)}, until ${quietEpochs} epochs after its previous client has ended, because ${client} would mistake that for a doppelganger. Its keys miss all duties meanwhile.`,
  )
}

/** Returns a hook that delays a new client until its predecessor's attestations are too old to look like a doppelganger's. */
export function awaitingPredecessors(context: NodeContext, plan: RunnablePlan): AwaitMoment {
  const { clock } = context
  return async (operation, report, signal) => {
    const [wait] = await pendingWaits({ ...context, signal }, { ...plan, operations: [operation] })
    if (wait === undefined) return
    report(`waiting ${spanInWords(wait.ms)}, so that ${wait.client} cannot mistake its predecessor for a doppelganger`)
    await clock.sleep({ ms: wait.ms, signal })

    // A client may take the current epoch from the newest block, and the first slots of an epoch can be empty.
    const query = () => findTimedBeacon({ ...context, signal }, wait.spec)
    const beacon = await query()
    if (beacon === undefined) return
    let { headEpoch } = beacon
    for (let slot = 0; slot < beacon.slotsPerEpoch && headEpoch < beacon.presentEpoch; slot++) {
      await clock.sleep({ ms: beacon.epochMs / beacon.slotsPerEpoch, signal })
      headEpoch = (await query())?.headEpoch ?? headEpoch
    }
  }
}

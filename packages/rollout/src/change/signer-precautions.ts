import { describeError } from '@windlass/errors/describe-error'
import type { Unverified } from '@windlass/facts/gate-state'
import type { NodeContext } from '@windlass/facts/replica-call'
import type { KeyedNode } from '@windlass/facts/shared-keys'
import { elapsedText } from '@windlass/interfaces/duration-text'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { pendingWaits, quietEpochs } from '../safety/keys/client-switch.ts'
import { LateWitnesses } from '../safety/keys/late-witnesses.ts'
import type { Consents } from '../store/consent.ts'
import { awaitingProposals, dutyWarnings, findTimedBeacon, interruptionsOf } from './between-duties.ts'
import type { ChangeContext, HeldChangeContext } from './change-context.ts'
import type { Intent, Proposal } from './intent.ts'
import { secondSignersIntent, stopByHand } from './second-signers.ts'
import type { RunSettings } from './trace-run.ts'
import { warnUnstored } from './warn-unstored.ts'

/** What a change does for validators while its plan runs. */
export interface SignerPrecautions {
  /** Delays an operation until it costs no proposal, and no other node signs with the keys that it starts. */
  readonly awaitMoment: NonNullable<RunPlanOptions['awaitMoment']>
  /** Stops the nodes that have started with another node's key, and returns a hint for the user. */
  onSharedKey(sharers: readonly KeyedNode[]): Promise<string>
  /** Ends the precautions, and returns the open checks with those of the keys that did start unchecked. */
  finish(unverified: readonly Unverified[]): Promise<readonly Unverified[]>
}

/** Runs an intent as a part of the change whose lock `context` holds. */
type RunPart = <Result>(
  context: ChangeContext,
  intent: Intent<RunnablePlan, Result>,
  options: { readonly consents: Consents },
) => Promise<Result>

/** Warns of the duties that validators will miss during a plan. */
export async function signerWarnings(
  context: ChangeContext,
  { plan, situation, consents }: Pick<Proposal, 'plan' | 'situation' | 'consents'>,
): Promise<readonly string[]> {
  const interruptions = interruptionsOf(plan, situation.observation)
  return [
    ...(await dutyWarnings(context, interruptions, !consents.has('missed-proposal'))),
    ...(await switchWarnings(context, plan)),
  ]
}

export function signerPrecautions(
  held: HeldChangeContext,
  { plan, situation, consents, report, checkedAtMs }: Proposal,
  { release, timeoutMs, runPart }: Pick<RunSettings, 'release' | 'timeoutMs'> & { readonly runPart: RunPart },
): SignerPrecautions {
  const before = situation.observation
  // A wait must not use up the time limit of the change.
  const mostWaitMs = (timeoutMs ?? Number.POSITIVE_INFINITY) / 2
  const planned = { ...report, atMs: checkedAtMs, isAccepted: consents.has('double-signing') }
  const witnesses = new LateWitnesses({ changeContext: held, plan, situation }, planned, mostWaitMs)
  const interruptions = consents.has('missed-proposal') ? [] : interruptionsOf(plan, before)
  const awaitProposals = awaitingProposals(held, interruptions, mostWaitMs)
  const awaitPredecessors = awaitingPredecessors(held, plan)
  return {
    async awaitMoment(operation, say, signal) {
      await awaitProposals(operation, say, signal)
      await awaitPredecessors(operation, say, signal)
      // Query the witnesses last, so that their information is as recent as possible.
      await witnesses.check(operation, say, signal)
    },
    async onSharedKey(sharers) {
      // The stop ignores the quorum and Ctrl-C, because double signing is worse than a halted chain.
      const part = { ...held.locked, hold: held.hold, emit: () => undefined }
      try {
        const intent = secondSignersIntent({ rendered: plan.rendered, release, before, sharers })
        return (await runPart(part, intent, { consents: new Set(['quorum-loss']) })).hint
      } catch (error) {
        return `${describeError(error).message} ${stopByHand}`
      }
    },
    async finish(unverified) {
      await witnesses.finish(held.lost).catch(warnUnstored(held, 'the checks of the signing keys'))
      return witnesses.remaining(unverified)
    },
  }
}

type AwaitMoment = NonNullable<RunPlanOptions['awaitMoment']>

/** Returns a warning for each switch of validator client, stating how long its keys will be idle. */
async function switchWarnings(context: NodeContext, plan: RunnablePlan): Promise<readonly string[]> {
  return (await pendingWaits(context, plan)).map(
    ({ component, client, ms }) =>
      `${component} waits ${elapsedText(ms)}, until ${quietEpochs} epochs after its previous client has ended, because ${client} would mistake that for a doppelganger. Its keys miss all duties meanwhile.`,
  )
}

/** Returns a hook that delays a new client until its predecessor's attestations are too old to look like a doppelganger's. */
function awaitingPredecessors(context: NodeContext, plan: RunnablePlan): AwaitMoment {
  const { clock } = context
  return async (operation, report, signal) => {
    const [wait] = await pendingWaits({ ...context, signal }, { ...plan, operations: [operation] })
    if (wait === undefined) return
    report(`waiting ${elapsedText(wait.ms)}, so that ${wait.client} cannot mistake its predecessor for a doppelganger`)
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

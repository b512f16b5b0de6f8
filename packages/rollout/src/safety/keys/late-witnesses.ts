import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Holder } from '@windlass/target/claim'
import { consentMs, settleVotes } from '../../gates/own-votes.ts'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { TargetContext } from '../../store/target-context.ts'
import type { ChangeFacts, RuleReport } from '../apply-rules.ts'
import { startsReplicas } from '../plan-effects.ts'
import { mayHaveVoted, replicasOf } from '../situation.ts'
import { isDown, startingReplicas } from './key-start.ts'
import { awaitPowerCutChecks } from './power-cut-wait.ts'
import { refusalOfStarts, reportOfStarts } from './signs-elsewhere.ts'
import { awaitCatchUp, awaitedSentries } from './starting-sentries.ts'
import { recordKeyChecks } from './unchecked-keys.ts'
import { askVoterStarts, hasKnownKey } from './voter-starts.ts'

const longestCatchUpMs = 600_000

/** A spare may have started since an older answer, as during the download of a resync. */
const freshMs = 60_000

interface PlannedCheck extends RuleReport {
  /** When the witnesses gave their answers. */
  readonly atMs: number
  /** Whether the user has accepted the risk, so that no witness was asked. */
  readonly isAccepted: boolean
}

type Report = (reason: string) => void

/** Completes the check for a second signer while a plan runs: asks the sentries that it starts, and records the result. */
export class LateWitnesses {
  readonly #facts: ChangeFacts
  readonly #planned: PlannedCheck
  readonly #mostWaitMs: number
  readonly #checks = new Map<Holder, Promise<void>>()
  readonly #unchecked: Unverified[] = []
  readonly #accepted: string[] = []
  #recorded: Promise<unknown> = Promise.resolve()

  constructor(facts: ChangeFacts, planned: PlannedCheck, mostWaitMs: number) {
    this.#facts = facts
    this.#planned = planned
    this.#mostWaitMs = Math.min(mostWaitMs, longestCatchUpMs)
  }

  /** Delays an operation until the keys that it starts are checked. Throws `WINDLASS_KEY_SIGNS` or `WINDLASS_KEY_UNCHECKED`. */
  async check(operation: AnyOperation, report: Report, signal: AbortSignal): Promise<void> {
    // A chain may need the waiting signer, so its gate must not count that time as a stall.
    if (operation.kind === 'gate' && operation.gate.kind === 'chain') await Promise.allSettled(this.#checks.values())
    await this.#awaitGuard(operation, report, signal)
    if (!startsReplicas[operation.kind]) return
    for (const holder of this.#facts.situation.wanted.filter(({ resource }) => resource === operation.resource)) {
      if (!this.#checks.has(holder)) this.#checks.set(holder, this.#checkHolder(holder, report, signal))
      await this.#checks.get(holder)
    }
  }

  /** Ends the consent of this command, so that the guard judges later votes again. */
  async finish(signal: AbortSignal): Promise<void> {
    const { changeContext } = this.#facts
    await settleVotes({ ...changeContext, signal }, this.#accepted, changeContext.clock.nowMs())
  }

  /** Replaces the plan's entries about keys with those of the keys that did start unchecked. */
  remaining(unverified: readonly Unverified[]): readonly Unverified[] {
    return [...this.#unchecked, ...unverified.filter(({ kind }) => kind !== 'unchecked-key')]
  }

  async #checkHolder(holder: Holder, report: Report, signal: AbortSignal): Promise<void> {
    const facts = { ...this.#facts, changeContext: { ...this.#facts.changeContext, signal } }
    const names = [holder, ...startingReplicas(facts, holder)].map(({ name }) => name)
    const planned = {
      unverified: this.#planned.unverified.filter(({ replica }) => replica !== undefined && names.includes(replica)),
      checkedReplicas: this.#planned.checkedReplicas?.filter((name) => names.includes(name)) ?? [],
    }
    if (this.#planned.isAccepted) return this.#accept(facts, holder)
    const { clock } = facts.changeContext
    if (clock.nowMs() - this.#planned.atMs > freshMs) await refuseNewVotes(facts, holder)
    if (planned.unverified.length + planned.checkedReplicas.length === 0) return
    const asked = await this.#askSentries({ ...facts, holder }, planned, report)
    // After a power cut, the guard of the target starts no key unchecked.
    const { unclearedKeys = [] } = facts.situation.observation
    const result = {
      ...asked,
      unverified: asked.unverified.filter(({ replica = '' }) => !unclearedKeys.includes(replica)),
    }
    const checkedAtMs = asked === planned ? this.#planned.atMs : clock.nowMs()
    // The records precede the start, so that they survive a killed command.
    await this.#record(async () => {
      await recordKeyChecks(facts.changeContext, result)
      if (!holder.slashingHistory) await settleVotes(facts.changeContext, result.checkedReplicas ?? [], checkedAtMs)
    })
    this.#unchecked.push(...result.unverified)
  }

  /** Passes the user's consent to the guard of the target. */
  async #accept(facts: ChangeFacts, holder: Holder): Promise<void> {
    const { changeContext, plan } = facts
    if (!holdsVotingKeys(chainGateOf(plan.rendered.workloads.find(({ resource }) => resource === holder.resource))))
      return
    await this.#passConsent(
      changeContext,
      startingReplicas(facts, holder).map(({ name }) => name),
    )
  }

  #passConsent(context: TargetContext, replicas: readonly string[]): Promise<void> {
    this.#accepted.push(...replicas)
    return this.#record(() => settleVotes(context, replicas, context.clock.nowMs() + consentMs))
  }

  /** After a power cut, the guard of the target checks the keys, and the gates wait for its result. */
  #awaitGuard(operation: AnyOperation, report: Report, signal: AbortSignal): Promise<void> {
    const changeContext = { ...this.#facts.changeContext, signal }
    const { atMs, isAccepted } = this.#planned
    return awaitPowerCutChecks({ ...this.#facts, changeContext }, operation, {
      sinceMs: atMs,
      untilMs: atMs + this.#mostWaitMs,
      report,
      accept: isAccepted ? (replicas) => this.#passConsent(changeContext, replicas) : undefined,
    })
  }

  /** Runs the writes of several holders one after the other. */
  #record(write: () => Promise<void>): Promise<void> {
    const recorded = this.#recorded.then(write)
    this.#recorded = recorded.catch(mayFail())
    return recorded
  }

  /** Asks again only about unchecked keys, and only if the plan brings a new witness. */
  async #askSentries(
    facts: ChangeFacts & { readonly holder: Holder },
    planned: RuleReport,
    report: Report,
  ): Promise<RuleReport> {
    const { holder, changeContext } = facts
    const { target, clock, signal } = changeContext
    const open = planned.unverified.flatMap(({ replica }) =>
      replica && hasKnownKey(facts, holder, replica) ? replica : [],
    )
    const sentries = awaitedSentries(facts, holder)
    if (open.length === 0 || sentries.length === 0) return planned

    report(`waiting for ${sentries.map(({ name }) => name).join(', ')} to catch up, to check for a second signer`)
    const hasCaughtUp = await awaitCatchUp(facts, sentries, clock.nowMs() + this.#mostWaitMs)
    const observation = await target.observe({ isQuick: true, signal })
    // Commits do not show which machine has voted, so only an idle replica can be checked.
    const running = replicasOf({ observation }, holder)
      .filter((replica) => !isDown(replica))
      .flatMap(({ name }) => [name, holder.name])
    const replicas = open.filter((name) => !running.includes(name))
    const starts = await askVoterStarts(facts, holder, { replicas, observation, hasCaughtUp })
    const refusal = refusalOfStarts(starts)
    if (refusal) throw refusal
    const { unverified, checkedReplicas } = reportOfStarts(facts, holder, starts)
    const unasked = planned.unverified.filter(({ replica }) => !starts.some(({ name }) => name === replica))
    return {
      unverified: [...unasked, ...unverified],
      checkedReplicas: [...(planned.checkedReplicas ?? []), ...checkedReplicas],
    }
  }
}

/** Asks again just before a start, unless the target does that itself. Only a foreign vote counts. */
async function refuseNewVotes(facts: ChangeFacts, holder: Holder): Promise<void> {
  const { target, signal } = facts.changeContext
  if (target.keys?.guardsStarts || !holder.isChain || !mayHaveVoted(holder)) return
  const situation = { ...facts.situation, observation: await target.observe({ isQuick: true, signal }) }
  const starts = await askVoterStarts({ ...facts, situation }, holder)
  const refusal = refusalOfStarts(starts.filter(({ answer }) => answer.state === 'yes'))
  if (refusal) throw refusal
}

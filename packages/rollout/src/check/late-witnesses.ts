import type { Unverified } from '@windlass/facts/gate-state'
import type { Holder } from '@windlass/target/claim'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { ChangeFacts, RuleReport } from './apply-rules.ts'
import { startingReplicas } from './key-start.ts'
import { startsReplicas } from './plan-effects.ts'
import { refusalOfStarts, reportOfStarts } from './signs-elsewhere.ts'
import { replicasOf } from './situation.ts'
import { awaitCatchUp, awaitedSentries } from './starting-sentries.ts'
import { recordKeyChecks } from './unchecked-keys.ts'
import { askVoterStarts, hasKnownKey } from './voter-starts.ts'

const longestCatchUpMs = 600_000

type Report = (reason: string) => void

/** Completes the check for a second signer while a plan runs: asks the sentries that it starts, and records the result. */
export class LateWitnesses {
  readonly #facts: ChangeFacts
  readonly #planned: RuleReport
  readonly #mostWaitMs: number
  readonly #checks = new Map<Holder, Promise<void>>()
  readonly #unchecked: Unverified[] = []
  #recorded: Promise<unknown> = Promise.resolve()

  constructor(facts: ChangeFacts, planned: RuleReport, mostWaitMs: number) {
    this.#facts = facts
    this.#planned = planned
    this.#mostWaitMs = Math.min(mostWaitMs, longestCatchUpMs)
  }

  /** Delays an operation until the keys that it starts are checked. Throws `WINDLASS_KEY_SIGNS` or `WINDLASS_KEY_UNCHECKED`. */
  async check(operation: AnyOperation, report: Report, signal: AbortSignal): Promise<void> {
    // A chain may need the waiting signer, so its gate must not count that time as a stall.
    if (operation.kind === 'gate' && operation.gate.kind === 'chain') await Promise.allSettled(this.#checks.values())
    if (!startsReplicas[operation.kind]) return
    for (const holder of this.#facts.situation.wanted.filter(({ resource }) => resource === operation.resource)) {
      if (!this.#checks.has(holder)) this.#checks.set(holder, this.#checkHolder(holder, report, signal))
      await this.#checks.get(holder)
    }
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
    if (planned.unverified.length + planned.checkedReplicas.length === 0) return
    const result = await this.#askSentries({ ...facts, holder }, planned, report)
    // The record precedes the start, so that it survives a killed command.
    const recorded = this.#recorded.then(() => recordKeyChecks(facts.changeContext, result))
    this.#recorded = recorded.catch(() => undefined)
    await recorded
    this.#unchecked.push(...result.unverified)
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
    const running = replicasOf({ observation }, holder).flatMap(({ name }) => [name, holder.name])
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

import type { Address } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import type { Holdings } from '../history/holdings.ts'
import type { Movement } from '../history/movement.ts'
import type { Repetition } from '../history/repetitions.ts'
import type { Amount } from './words.ts'

/** Evidence of an attack. */
export interface Evidence {
  /** The address that acts. Repetitions by the same address raise no further alert. */
  readonly actor: Address
  /** -log10 of the share of ordinary transactions that look at least as suspicious. */
  readonly suspicion: number
  /**
   * Damage: 0 for a nuisance, 1 for a suspicion or a small loss, 2 for a theft, 3 for one that a person should be woken
   * for. 0 if omitted.
   */
  readonly harm?: number | undefined
  /** The addresses involved, by their role. */
  readonly roles?: Readonly<Record<string, Address | undefined>> | undefined
  /** What was taken or sent. */
  readonly movement?: Amount | undefined
  /** Returns the explanation, in one sentence. */
  readonly explain: (amountText: (amount: Amount) => string) => string
}

export interface Surroundings {
  /** The history before this transaction. */
  readonly history: History
  readonly holdings: Holdings
  /** Returns for how long the chain has been observed. */
  readonly observedSeconds: () => number
  /** Counts another action of `address`, separately for each detector and kind. */
  readonly repeat: (address: Address, kind?: number) => Repetition
}

/** Detects one known kind of attack. */
export interface Detector {
  /** Must not change, because users filter alerts by it. */
  readonly name: string
  /** What to do about an alert, in one sentence. */
  readonly nextStep: string
  readonly inspect: (event: ChainEvent, surroundings: Surroundings) => Evidence | undefined
}

/** Inspects the movements of a transaction in order, and returns the first evidence. */
export function inspectEach(
  event: ChainEvent,
  surroundings: Surroundings,
  inspect: (movement: Movement, event: ChainEvent, surroundings: Surroundings) => Evidence | undefined,
): Evidence | undefined {
  for (const movement of event.movements) {
    const evidence = inspect(movement, event, surroundings)
    if (evidence !== undefined) return evidence
  }
  return undefined
}

/** A loss of as many users is one level of damage worse. */
export const manyVictims = 10

/** Returns the damage of losing coins: 2 for the largest of 200 payments, 1 for the largest of 20. */
export function harmOf(history: History, coins: number): number {
  const share = history.shareOfLarger(coins)
  return share <= 0.005 ? 2 : Number(share <= 0.05)
}

import { isService } from '../history/account.ts'
import type { Address } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import type { Holdings } from '../history/holdings.ts'
import type { Movement } from '../history/movement.ts'
import type { Recipient } from '../history/recipients.ts'
import type { Repetition } from '../history/repetitions.ts'
import type { Thefts } from '../history/thefts.ts'
import type { Trust } from '../history/trust.ts'
import type { RuleName } from './rule-numbers.ts'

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
  /** Rough value of what was stolen, in dollars. A large theft raises an alert whatever was spent. */
  readonly lossUsd?: number | undefined
  /** The addresses involved, by their role. */
  readonly roles?: Readonly<Record<string, Address | undefined>> | undefined
  /** The recipients of a divided loss besides the one in `roles`, largest first. */
  readonly otherRecipients?: readonly Recipient[] | undefined
  /** What was taken or sent. */
  readonly movement?: Amount | undefined
  /** An address that only the history shows to be new, and the least damage if a node confirms that. */
  readonly assumedNew?: { readonly address: Address; readonly harm?: number } | undefined
  /** Returns the explanation, in one sentence. */
  readonly explain: (amountText: (amount: Amount) => string) => string
}

export interface Surroundings {
  /** The history before this transaction. */
  readonly history: History
  readonly holdings: Holdings
  readonly thefts: Thefts
  readonly trust: Trust
  readonly assets: Assets
  /** Returns whether an address is monitored, or listed under `ownAddresses`. */
  readonly isOwn: (address: Address) => boolean
  readonly isListed: (address: Address) => boolean
  /** Returns whether an address of the user loses anything. Signs of ordinary business then excuse nothing. */
  readonly hasOwnLoss: (event: ChainEvent) => boolean
  /** Returns for how long the chain has been observed. */
  readonly observedSeconds: () => number
  /** Counts another action of `address`, separately for each detector and kind. */
  readonly repeat: (address: Address, kind?: number) => Repetition
}

/** Detects one known kind of attack. */
export interface Detector {
  /** Must not change, because users filter alerts by it. */
  readonly name: RuleName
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

/** Returns whether the user pays an address that has not earned its trust, however well known that address looks. */
export function isToStranger(payment: Movement, { isOwn, trust, assets }: Surroundings): boolean {
  return isOwn(payment.from) && !trust.covers(payment, assets)
}

/** A loss of as many users is one level of damage worse. */
export const manyVictims = 10

/** Returns the damage of losing coins: 2 for the largest of 200 payments, 1 for the largest of 20. */
export function harmOf(history: History, coins: number): number {
  const share = history.shareOfLarger(coins)
  return share <= 0.005 ? 2 : Number(share <= 0.05)
}

/** Dollars from which a loss is worth a look, is a theft, is never withheld, and wakes a person. */
export const lossLevels = { small: 100, theft: 1_000, large: 10_000, fortune: 1_000_000 } as const

/** Returns the damage of a theft by its value. With many victims, a tenth of a fortune wakes a person. */
export function harmOfUsd(usd: number, hasManyVictims = false): number {
  if (usd >= lossLevels.fortune / (hasManyVictims ? 10 : 1)) return 3
  return Number(usd >= lossLevels.small) + Number(usd >= lossLevels.theft)
}

/** Returns how many transactions the sender had sent before, as far as this is known. */
export function sentBefore({ subject, sender }: ChainEvent, history: History): number {
  const { earlierSent, sentWithoutNonce } = history.accountOf(sender)
  return Math.max(Number(subject.transaction.nonce ?? sentWithoutNonce), earlierSent)
}

/** Returns whether the sender probably is an exchange or a bot, even if this is its first transaction in the history. */
export function isSentByService(event: ChainEvent, history: History): boolean {
  return isService({ earlierSent: sentBefore(event, history) })
}

/** Returns whether evidence is of a large theft: by its value, or without one, by its victims. */
export function isLarge({ harm = 0, lossUsd = 0 }: Evidence): boolean {
  return harm === 3 || (harm === 2 && lossUsd >= lossLevels.large)
}

/** Orders the evidence in one transaction: by its damage, then by whether it is certain to be reported, then by strength. */
export function weightOf(evidence: Evidence): number {
  return evidence.suspicion + 20 * (2 * (evidence.harm ?? 0) + Number(isLarge(evidence)))
}

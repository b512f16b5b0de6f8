import { type Address, isSameAddress, shortAddress } from '../history/address.ts'
import { type ChainEvent, mayTrade } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import type { Detector, Surroundings } from './detector.ts'

/** Maximum number of trades between the two trades of the attacker. */
const maxVictims = 10
/** Tolerated difference between the amounts bought and sold, for fees. */
const tolerance = 0.02
/** Below 1, because the attacker may keep a part as profit. */
const minSoldShare = 0.8

/** Detects sandwich attacks: an address trades right before and right after others in the same block. */
export const sandwich: Detector = {
  name: 'sandwich',
  nextStep: 'Trade with a lower price tolerance, or through a private relay.',
  inspect(event, surroundings) {
    const { sender, target, subject, movements } = event
    if (target === undefined || !mayTrade(event)) return undefined
    // A trade always transfers something.
    if (subject.transaction.logs !== undefined && movements.length === 0) return undefined
    const found = callsAround(event, surroundings.history, target) ?? tradesAround(event, surroundings)
    if (found === undefined) return undefined
    const { place, victims } = found
    return {
      actor: sender,
      suspicion: 4.5,
      roles: { attacker: sender, exchange: place },
      explain: () =>
        `${shortAddress(sender)} used ${shortAddress(place)} right before and right after ${victims === 1 ? 'another one' : `${victims} others`} in the same block, as a sandwich attack does.`,
    }
  },
}

interface Sandwiched {
  readonly place: Address
  readonly victims: number
}

/** Finds two calls of the same exchange. */
function callsAround(
  { sender, block, subject }: ChainEvent,
  history: History,
  target: Address,
): Sandwiched | undefined {
  // Who pays again buys twice.
  if (subject.transaction.valueWei > 0n) return undefined
  const relation = history.relationOf(sender, target)
  if (relation === undefined || relation.calledInBlock !== block) return undefined
  const victims = history.accountOf(target).calls - relation.callsBefore
  return victims >= 1 && victims <= maxVictims ? { place: target, victims } : undefined
}

/**
 * Both halves go through a program of the attacker: logs show that it returns to a pool what it just bought there, or
 * all that it just bought in several pools.
 */
function tradesAround(
  { movements, atSeconds }: ChainEvent,
  { history, holdings }: Surroundings,
): Sandwiched | undefined {
  for (const { token, from, to, amount } of movements) {
    if (token === undefined || isSameAddress(from, to)) continue
    const bought = history.relationOf(to, from)
    if (bought === undefined || bought.paidAt !== atSeconds) continue
    const held = holdings.holdingOf(from, token)
    const isAllThatWasBought =
      held.receivedAt === atSeconds && amount >= minSoldShare * held.balance && amount <= (1 + tolerance) * held.balance
    if (!isAllThatWasBought && Math.abs(bought.amount - amount) > tolerance * amount) continue
    const victims = history.accountOf(to).payments - bought.paymentsBefore
    if (victims >= 1 && victims <= maxVictims) return { place: to, victims }
  }
  return undefined
}

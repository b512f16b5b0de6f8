import { isUnused } from '../../history/account.ts'
import { type Address, isSameAddress, shortAddress } from '../../history/address.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import type { History } from '../../history/history.ts'
import { isVoid, partyIn } from '../../history/ledger.ts'
import type { Movement } from '../../history/movement.ts'
import {
  type Detector,
  type Evidence,
  harmOfUsd,
  inspectEach,
  isSentByService,
  isToStranger,
  manyVictims,
  type Surroundings,
} from '../detector.ts'
import { agoText, dollarsText } from '../words.ts'

/** A contract with more calls is a service such as an exchange, which moves the tokens of its users. */
const maxUsers = 20

/** Kind and minimum number of transfers that would be normal alone, such as one that a relayer sends for a user. */
const unclear = 1
const minUnclear = 3

/** Why a transfer of another's tokens looks like a theft. An `unclear` one does so only if it is repeated. */
type Taking = { readonly kind: 'approved'; readonly approvedAt: number } | { readonly kind: 'unpaid' | 'unclear' }

/** Detects token drains: an address takes tokens from a wallet that had approved it or its contract. */
export const tokenDrain: Detector = {
  name: 'token-drain',
  nextStep: 'Revoke the approvals of the thief and of the contract that it used, and warn others who gave them.',
  inspect(event, surroundings) {
    // This rule compares the owner with the sender, so it needs the real one.
    if (event.subject.transaction.isSenderAssumed || isSentByService(event, surroundings.history)) return undefined
    return inspectEach(event, surroundings, inspectTransfer)
  },
}

function inspectTransfer(movement: Movement, event: ChainEvent, surroundings: Surroundings): Evidence | undefined {
  const { history, repeat } = surroundings
  const { sender } = event
  if (!movesTokensOfAnother(movement, event)) return undefined
  const taking = takingOf(movement, event, history)
  if (taking === undefined) return undefined
  if (isByAcquaintance(movement, event, surroundings) || isTradedOrPassedOn(movement, event)) return undefined
  const { count } = taking.kind === 'unclear' ? repeat(sender, unclear) : repeat(sender)
  if (taking.kind === 'unclear' && count < minUnclear - 0.5) return undefined
  const loot = lootOf(movement, event, surroundings)
  return {
    actor: sender,
    suspicion: (taking.kind === 'approved' ? 3 : 2.5) + count / 2,
    harm: taking.kind === 'unclear' ? 0 : harmOfLoot(loot, count),
    lossUsd: loot.usd,
    roles: { victim: movement.from, thief: sender, contract: event.target, token: movement.token },
    movement,
    explain: (amountText) =>
      `${shortAddress(sender)} took ${amountText(movement)} from ${shortAddress(movement.from)}, ${takingText(taking, count, event)}${lootText(loot)}.`,
  }
}

/** Returns whether tokens change hands whose owner is not the sender. Mints and burns do not count. */
function movesTokensOfAnother({ from, to, token, amount }: Movement, { sender }: ChainEvent): boolean {
  if (token === undefined || amount === 0 || isVoid(from) || isVoid(to)) return false
  return !isSameAddress(from, sender) && !isSameAddress(from, to)
}

function takingOf(movement: Movement, event: ChainEvent, history: History): Taking | undefined {
  const approvedAt = approvalOf(movement.from, event, history)
  if (approvedAt !== undefined) return { kind: 'approved', approvedAt }
  if (isTakenForNothing(movement, event, history)) return { kind: 'unpaid' }
  return mayBeTaken(movement, event, history) ? { kind: 'unclear' } : undefined
}

/** Returns whether the sender has dealt with the owner before. That does not excuse a loss of the user to a stranger. */
function isByAcquaintance(movement: Movement, { sender }: ChainEvent, surroundings: Surroundings): boolean {
  const { history } = surroundings
  if (history.relationOf(sender, movement.from) === undefined) return false
  return !(history.accountOf(movement.from).isWallet && isToStranger(movement, surroundings))
}

/** Returns whether the owner gets something, as in a trade, or loses nothing, like a router. */
function isTradedOrPassedOn({ from }: Movement, { ledger }: ChainEvent): boolean {
  const changes = partyIn(ledger, from)?.changes ?? []
  return changes.length === 0 || changes.some(({ amount }) => amount > 0)
}

/** All that the recipient of a transfer gets in its transaction. */
interface Loot {
  readonly payers: number
  /** The value of the assets that have a price. */
  readonly usd: number
  readonly hasUnpriced: boolean
}

function lootOf({ to }: Movement, { movements }: ChainEvent, { assets }: Surroundings): Loot {
  const received = movements.filter((one) => isSameAddress(one.to, to))
  const values = received.map((one) => assets.usdOf(one))
  return {
    payers: new Set(received.map(({ from }) => from.tail)).size,
    usd: values.reduce<number>((sum, usd = 0) => sum + usd, 0),
    hasUnpriced: values.includes(undefined),
  }
}

/** Returns the damage. `takings` counts the sender's recent transactions of this kind, including this one. */
function harmOfLoot({ payers, usd, hasUnpriced }: Loot, takings: number): number {
  const hasManyVictims = takings - 1 + payers >= manyVictims - 0.5
  // Tokens without a price may be worth anything.
  if (hasUnpriced) return Math.max(harmOfUsd(usd), hasManyVictims ? 3 : 2)
  return Math.max(harmOfUsd(usd, hasManyVictims), hasManyVictims ? 2 : 0)
}

function takingText(taking: Taking, takings: number, { atSeconds }: ChainEvent): string {
  if (taking.kind === 'approved') return `which had approved it ${agoText({ from: taking.approvedAt, to: atSeconds })}`
  const repeated = taking.kind === 'unclear' ? `, as from ${Math.round(takings)} wallets` : ''
  return `which received no tokens in return and did not send the transaction${repeated}`
}

function lootText({ payers, usd }: Loot): string {
  return payers > 1 && usd > 0 ? `; ${payers} addresses lost ${dollarsText(usd)} in all` : ''
}

/** Returns whether logs show that the sender gets tokens of a wallet for nothing, as with a signed permit or order. */
function isTakenForNothing({ from, to }: Movement, event: ChainEvent, history: History): boolean {
  const { subject, sender, target, movements } = event
  if (subject.transaction.logs === undefined || !history.accountOf(from).isWallet) return false
  const isOwnProgram = isSameAddress(to, target) && history.accountOf(to).calls <= maxUsers
  if (!isSameAddress(to, sender) && !isOwnProgram) return false
  // Logs do not show coins that contracts pay to the owner, so ignore transactions that move coins.
  return movements.every((other) => other.token !== undefined && !isSameAddress(other.to, from))
}

/** Returns whether someone else sends tokens of a wallet to an unused address, for which it gets nothing visible. */
function mayBeTaken({ from, to }: Movement, { movements }: ChainEvent, history: History): boolean {
  if (!history.accountOf(from).isWallet || !isUnused(history.accountOf(to))) return false
  return movements.every((other) => other.token !== undefined && !isSameAddress(other.to, from))
}

/** Returns the time at which the owner approved the sender or the called contract, possibly in the same call. */
function approvalOf(owner: Address, event: ChainEvent, history: History): number | undefined {
  const { sender, target, approvals, atSeconds } = event
  // The history stores the control of a contract like an approval, but there is nothing to revoke.
  const isControlled = approvals.some((one) => one.control !== undefined && isSameAddress(one.owner, owner))
  if (isControlled || isSameAddress(owner, target) || history.hasNewControl(owner, event)) return undefined
  const isProgram = target !== undefined && history.accountOf(target).calls <= maxUsers
  const spenders = isProgram ? [sender, target] : [sender]
  if (approvals.some((one) => isSameAddress(one.owner, owner) && spenders.some((by) => isSameAddress(one.spender, by))))
    return atSeconds
  return spenders.map((spender) => history.relationOf(owner, spender)?.approvedAt ?? 0).find((at) => at > 0)
}

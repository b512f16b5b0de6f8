import { isUnused } from '../history/account.ts'
import { type Address, isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import { isVoid, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { type Detector, harmOfUsd, isSentByService, isToStranger, manyVictims } from './detector.ts'
import { agoText, dollarsText } from './words.ts'

/** A contract with more calls is a service such as an exchange, which moves the tokens of its users. */
const maxUsers = 20

/** Kind and minimum number of transfers that would be normal alone, such as one that a relayer sends for a user. */
const unclear = 1
const minUnclear = 3

/** Detects token drains: an address takes tokens from a wallet that had approved it or its contract. */
export const tokenDrain: Detector = {
  name: 'token-drain',
  nextStep: 'Revoke the approvals of the thief and of the contract that it used, and warn others who gave them.',
  inspect(event, surroundings) {
    const { history, repeat, assets } = surroundings
    const { sender, movements, ledger, atSeconds } = event
    // This rule compares the owner with the sender, so it needs the real one.
    if (event.subject.transaction.isSenderAssumed || isSentByService(event, history)) return undefined
    for (const movement of movements) {
      const { from: owner, to, token, amount } = movement
      if (token === undefined || amount === 0 || isSameAddress(owner, sender) || isSameAddress(owner, to)) continue
      if (isVoid(owner) || isVoid(to)) continue
      const approvedAt = approvalOf(owner, event, history)
      const isClear = approvedAt !== undefined || isTakenForNothing(movement, event, history)
      if (!isClear && !mayBeTaken(movement, event, history)) continue
      const isUntrusted = history.accountOf(owner).isWallet && isToStranger(movement, surroundings)
      if (history.relationOf(sender, owner) !== undefined && !isUntrusted) continue
      // An owner that gets something has traded, and a router only passes tokens on.
      const changes = partyIn(ledger, owner)?.changes ?? []
      if (changes.length === 0 || changes.some((change) => change.amount > 0)) continue
      const { count } = isClear ? repeat(sender) : repeat(sender, unclear)
      if (!isClear && count < minUnclear - 0.5) continue
      const loot = movements.filter((one) => isSameAddress(one.to, to))
      const payers = new Set(loot.map(({ from }) => from.tail)).size
      const hasManyVictims = count - 1 + payers >= manyVictims - 0.5
      const values = loot.map((one) => assets.usdOf(one))
      const lossUsd = values.reduce<number>((sum, usd = 0) => sum + usd, 0)
      const byValue = Math.max(harmOfUsd(lossUsd, hasManyVictims), hasManyVictims ? 2 : 0)
      const harm = values.includes(undefined) ? Math.max(byValue, 2 + Number(hasManyVictims)) : byValue
      return {
        actor: sender,
        suspicion: (approvedAt === undefined ? 2.5 : 3) + count / 2,
        harm: isClear ? harm : 0,
        lossUsd,
        roles: { victim: owner, thief: sender, contract: event.target, token },
        movement,
        explain: (amountText) => {
          const taken = `${shortAddress(sender)} took ${amountText(movement)} from ${shortAddress(owner)}`
          const inAll = payers > 1 && lossUsd > 0 ? `; ${payers} addresses lost ${dollarsText(lossUsd)} in all` : ''
          return approvedAt === undefined
            ? `${taken}, which received no tokens in return and did not send the transaction${isClear ? '' : `, as from ${Math.round(count)} wallets`}${inAll}.`
            : `${taken}, which had approved it ${agoText({ from: approvedAt, to: atSeconds })}${inAll}.`
        },
      }
    }
    return undefined
  },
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
  const isProgram = target !== undefined && !isSameAddress(target, owner) && history.accountOf(target).calls <= maxUsers
  const spenders = isProgram ? [sender, target] : [sender]
  if (approvals.some((one) => isSameAddress(one.owner, owner) && spenders.some((by) => isSameAddress(one.spender, by))))
    return atSeconds
  return spenders.map((spender) => history.relationOf(owner, spender)?.approvedAt ?? 0).find((at) => at > 0)
}

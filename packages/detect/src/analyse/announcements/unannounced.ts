import { ruleNumbers } from '../detectors/rule-numbers.ts'
import { ownerAmountText, recipientsText } from '../detectors/words.ts'
import type { Finding } from '../finding.ts'
import { approvalText, ownApprovalsIn } from '../habits/large-approvals.ts'
import { endowmentOf } from '../habits/payments.ts'
import { shortAddress } from '../history/address.ts'
import { type ChainEvent, mayTrade } from '../history/chain-event.ts'
import { isVoid, largestOf } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import type { PartyContext } from '../losses/own-movements.ts'
import type { OwnPayments } from '../losses/own-payments.ts'

const critical = 3
const reasons = {
  missing: 'that was not announced',
  unreadable: 'whose announcement could not be looked up, because Redis does not answer',
}

/** Returns a finding if a transaction without an announcement may have given anything away. */
export function unannounced(event: ChainEvent, paid: OwnPayments, context: PartyContext): Finding | undefined {
  const { sender, subject } = event
  const { announcement, transaction } = subject
  if (announcement === undefined) return undefined
  const { own, assets } = context
  const losses = paid.payments.length > 0 ? paid.payments : otherOutflowsIn(event, context)
  const approvals = ownApprovalsIn(event, context)
  const controls = event.approvals.filter(({ control, spender }) => control !== undefined && !own.isListed(spender))
  const acts = [
    ...losses.map(
      (loss) => `sent ${ownerAmountText(loss, assets)}${isVoid(loss.to) ? '' : ` to ${shortAddress(loss.to)}`}`,
    ),
    ...approvals.map((approval) => approvalText(approval, context)),
    ...controls.map(({ owner, spender }) => `gave ${shortAddress(spender)} control of ${shortAddress(owner)}`),
  ]
  const used = acts.length === 0 ? usedRights(event, context) : undefined
  if (used !== undefined) acts.push(used.act)
  if (acts.length === 0) return undefined
  const movement = used?.movement ?? largestOf(losses, (loss) => assets.usdOf(loss) ?? Number.MIN_VALUE)
  const thief = movement?.to ?? [...approvals, ...controls][0]?.spender
  return {
    detector: 'unannounced',
    attackKind: ruleNumbers.unannounced,
    actor: sender,
    suspicion: 0,
    harm: critical,
    roles: { victim: sender, thief: thief && isVoid(thief) ? undefined : thief, token: movement?.token },
    movement,
    explain: () =>
      `${shortAddress(sender)} ${recipientsText(acts)}, in a transaction with nonce ${transaction.nonce} ${reasons[announcement]}.`,
  }
}

/** Returns what leaves without being a payment: a trade that is fair at the fixed prices, or the coins of a new contract. */
function otherOutflowsIn(event: ChainEvent, { own }: PartyContext): Movement[] {
  const endowment = endowmentOf(event)
  return [...event.movements, ...(endowment ? [endowment] : [])].filter(
    ({ from, to, amount }) => amount > 0 && own.isListed(from) && !own.isListed(to),
  )
}

/** Describes a call that may spend what another contract holds for the sender, such as a deposit or a customer's allowance. */
function usedRights(
  event: ChainEvent,
  { own, assets }: PartyContext,
): { act: string; movement?: Movement } | undefined {
  const { target, movements, wraps, subject } = event
  if (subject.transaction.isFailed || target === undefined || own.isListed(target)) return undefined
  const moved = movements.filter(({ amount }) => amount > 0)
  const toOthers = moved.filter(({ to }) => !own.isListed(to))
  const movement = largestOf(toOthers, (one) => assets.usdOf(one) ?? Number.MIN_VALUE)
  if (movement !== undefined) {
    const act = `moved ${ownerAmountText(movement, assets)} from ${shortAddress(movement.from)} to ${shortAddress(movement.to)}`
    return { act, movement }
  }
  // Without traces, coins that a contract pays out are not seen.
  const isExplained = moved.length + wraps.length > 0
  return mayTrade(event) && !isExplained ? { act: `called ${shortAddress(target)}` } : undefined
}

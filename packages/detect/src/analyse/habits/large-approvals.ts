import { limitText } from '@windlass/interfaces/limit-text'
import type { State } from '../../store/state.ts'
import { ruleNumbers } from '../detectors/rule-numbers.ts'
import { ownerAmountText } from '../detectors/words.ts'
import type { Finding } from '../finding.ts'
import { shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Approval } from '../history/movement.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'
import { isKnownToOwner, isOwnAct, type PartyContext } from '../losses/own-movements.ts'
import { type LimitContext, limitJson, limitsOf } from './daily-limits.ts'

const records = 8_192
/** No token has so many units, so a larger approval is meant to be unlimited. */
const unlimitedUnits = 2 ** 128

/** Returns the rights to their tokens that own addresses give to others in a transaction. */
export function ownApprovalsIn(event: ChainEvent, context: PartyContext): Approval[] {
  const { own } = context
  // A payment of dust must not make an approval in the same batch pass for what is left of an earlier one.
  const besidePayments = event.allowancesLeft.filter(({ owner, token }) =>
    isOwnAct({ from: owner, token }, event, context),
  )
  return [...event.approvals, ...besidePayments].filter(
    ({ owner, spender, token, amount, control }) =>
      amount > 0 &&
      control === undefined &&
      own.isListed(owner) &&
      !own.isListed(spender) &&
      isKnownToOwner(owner, token, event, context),
  )
}

/** Describes an approval, as the continuation of its owner's name. */
export function approvalText({ spender, token, amount }: Approval, { assets }: PartyContext): string {
  const name = assets.named({ token, amount }).name ?? `tokens of ${shortAddress(token)}`
  const what = amount >= unlimitedUnits ? `all its ${name}` : ownerAmountText({ token, amount }, assets)
  return `allowed ${shortAddress(spender)} to take ${what}`
}

/** Remembers which spenders each payer has allowed to take more than its daily limit. */
export class LargeApprovals {
  readonly #spenders: RecordTable

  constructor(state: State) {
    const name = 'large-approvals'
    this.#spenders = new RecordTable({ state, name, records, fields: firstField, groupOfKey: groupByLast })
  }

  /** Adds the approvals of a transaction, and returns a finding for each that is its spender's first above a limit. */
  add(event: ChainEvent, context: LimitContext & PartyContext): Finding[] {
    const { outflows, payers, assets } = context
    const { atSeconds } = event
    return ownApprovalsIn(event, context).flatMap((approval): Finding | Finding[] => {
      const { owner, spender, token, amount } = approval
      const unitUsd = assets.usdOf({ token, amount: 1 })
      const balance = outflows.balanceOf({ payer: owner, asset: token, atSeconds })
      const [limit] = limitsOf({ from: owner, asset: token, atSeconds }, { balance, unitUsd }, context)
      if (limit === undefined || limit.perUnit * amount <= limit.size) return []
      const { id } = payers.of(owner)
      const key = [id.head, id.tail, spender.head, spender.tail] as const
      const isKnown = this.#spenders.find(groupByLast(...key), ...key) >= 0
      this.#spenders.numbers[this.#spenders.open(groupByLast(...key), atSeconds, ...key) + seenAtField] = atSeconds
      if (isKnown) return []
      const limitWords = limitText(limitJson(limit, assets))
      return {
        detector: 'large-approval',
        attackKind: ruleNumbers['large-approval'],
        actor: owner,
        suspicion: 0,
        harm: 1,
        roles: { victim: owner, thief: spender, token },
        pricedAssets: limit.perUnit !== 1 && limit.size > 0 && amount < unlimitedUnits ? [token] : [],
        explain: () =>
          `${shortAddress(owner)} ${approvalText(approval, context)}. It is the first approval of this spender above its daily limit of ${limitWords}.`,
      }
    })
  }
}

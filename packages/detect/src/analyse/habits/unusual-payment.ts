import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { habitWords, isScoreOfHabit } from '../../models/explain.ts'
import type { Model } from '../../models/model.ts'
import { paymentScore, unusualScore } from '../../models/payment-score.ts'
import type { Payment } from '../../read/features/payment.ts'
import { severityOf } from '../../store/severity.ts'
import { lossLevels, type Surroundings } from '../detectors/detector.ts'
import { ruleNumbers } from '../detectors/rule-numbers.ts'
import type { Finding } from '../finding.ts'
import { parseAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid, partyIn } from '../history/ledger.ts'

/** Below that of the rules, which explain the same loss better. */
const suspicion = 2

/** Returns a finding if one of the user's listed addresses makes a payment of some value that is far beyond its habits. */
export function unusualPayment(
  { model, payment }: { readonly model: Model; readonly payment: Payment | undefined },
  event: ChainEvent,
  { isListed }: Surroundings,
): Finding | undefined {
  const score = payment?.habit === undefined ? 0 : paymentScore(payment)
  if (score < unusualScore || !isScoreOfHabit(model, score, payment)) return undefined
  const { amount, habit, usd = Number.POSITIVE_INFINITY } = payment
  const from = parseAddress(payment.payer)
  const to = parseAddress(payment.recipient)
  const token = payment.token === undefined ? undefined : parseAddress(payment.token)
  const movement = { from, to, token, amount }
  if (!isListed(from) || usd < lossLevels.theft) return undefined
  // The daily limit judges trades, because it knows the real balance.
  if (partyIn(event.ledger, from)?.changes.some((change) => change.amount > 0)) return undefined
  return {
    detector: model.id,
    attackKind: ruleNumbers.model,
    actor: from,
    suspicion,
    harm: Number(usd >= lossLevels.large && isAtLeast(severityOf(score), 'high')),
    lossUsd: payment.usd,
    roles: { victim: from, thief: isVoid(to) ? undefined : to, token },
    movement,
    explain: (amountText) =>
      `${shortAddress(from)} sent ${amountText(movement)} to ${shortAddress(to)}: ${habitWords(habit)}.`,
  }
}

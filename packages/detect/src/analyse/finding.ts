import { contributionWords, explain, habitWords, isScoreOfHabit } from '../models/explain.ts'
import type { Model, Scored } from '../models/model.ts'
import { unusualScore } from '../models/payment-score.ts'
import type { Payment as ScoredPayment } from '../read/features/payment.ts'
import { isSystemType } from '../read/transactions/system-transactions.ts'
import type { Evidence } from './detectors/detector.ts'
import { ruleNumbers } from './detectors/rule-numbers.ts'
import { type Address, isSameAddress, parseAddress, shortAddress } from './history/address.ts'
import type { ChainEvent } from './history/chain-event.ts'
import type { History } from './history/history.ts'
import { isSameRoute, type Payment } from './history/movement.ts'
import type { RankSketch } from './rank-sketch.ts'

/** The strongest evidence for an alert in one transaction. */
export interface Finding extends Evidence {
  readonly detector: string
  /** The number of its rule; `undefined` for an outlier, which is no known attack. */
  readonly attackKind: number | undefined
  /** Whether the sender only repeats a call or pays as usual, which may be rare on the chain but is nothing new. */
  readonly isHabit?: boolean
  /** Set for a payment of a confirmed attacker, which only repeats other such payments. */
  readonly isRepeat?: boolean
  /** Whether it is much worse than the earlier alerts, so that nothing may delay it. */
  readonly isWorse?: boolean
  /** Whether a daily limit is crossed, which no label and no earlier alert excuses. */
  readonly isOverLimit?: boolean
  /** Who lost what to whom, if the finding is about a loss. */
  readonly losses?: readonly Payment[]
  /** The assets on whose prices it rests, if these are not those of its loss. `undefined` stands for the coin. */
  readonly pricedAssets?: readonly (Address | undefined)[]
  /** The finding that counts if this one is withheld. */
  readonly fallback?: Finding
}

/** Joins a payment of a confirmed attacker with what a rule found in the same transaction, so that neither hides the other. */
export function withAttackerPayment(found: Finding | undefined, payment: Finding): Finding {
  if (found === undefined) return payment
  if (payment.isRepeat) return { ...found, fallback: payment }
  const victim = found.roles?.['victim']
  // An attacker that has another wallet collect its tokens is no victim.
  if (victim !== undefined && isSameAddress(victim, payment.roles?.['attacker'])) return { ...payment, fallback: found }
  const extraHarm = (found.harm ?? 0) - (payment.harm ?? 0)
  if (extraHarm > 0 || (extraHarm === 0 && victim !== undefined)) return { ...found, fallback: payment }
  return {
    ...payment,
    explain: (amountText) => `${payment.explain(amountText)} ${found.explain(amountText)}`,
    fallback: found,
  }
}

/** Appends a fallback to those of a finding, unless its rule is among them. */
export function withFallback(finding: Finding | undefined, last: Finding): Finding {
  if (finding === undefined) return last
  return finding.detector === last.detector ? finding : { ...finding, fallback: withFallback(finding.fallback, last) }
}

export function withFallbacks(finding: Finding): Finding[] {
  return finding.fallback === undefined ? [finding] : [finding, ...withFallbacks(finding.fallback)]
}

/** Returns the losses of a finding and its fallbacks, each once. */
export function allLossesOf({ losses = [], fallback }: Finding): readonly Payment[] {
  if (fallback === undefined) return losses
  return [...losses, ...allLossesOf(fallback).filter((other) => !losses.some((loss) => isSameRoute(loss, other)))]
}

export interface ScoredByModel extends Scored {
  readonly model: Model
  readonly ranks: RankSketch
}

/** Returns the finding of the model that ranks the transaction as most unusual. */
export function modelFinding(
  { sender, target, selector, subject }: ChainEvent,
  history: History,
  {
    scored,
    row,
    payment,
  }: { readonly scored: readonly ScoredByModel[]; readonly row: number; readonly payment: ScoredPayment | undefined },
): Finding {
  let lowestTail = Number.POSITIVE_INFINITY
  let best = scored[0] as ScoredByModel
  for (let index = 0; index < scored.length; index++) {
    const { scores, ranks } = scored[index] as ScoredByModel
    const score = scores[row] as number
    if (Number.isNaN(score)) continue
    const tail = ranks.add(score)
    if (tail >= lowestTail) continue
    lowestTail = tail
    best = scored[index] as ScoredByModel
  }
  const { model, rows } = best
  const score = best.scores[row] as number
  const ofHabit = isScoreOfHabit(model, score, payment) ? payment : undefined
  // The model learned from labels what an attack is.
  const isLearned = model.kind === 'boosted-trees' && score > 0.5
  const isCall = target !== undefined && selector !== '0x' && subject.transaction.valueWei === 0n
  return {
    detector: model.id,
    actor: sender,
    suspicion: -Math.log10(lowestTail),
    attackKind: isLearned ? ruleNumbers.model : undefined,
    isHabit:
      isSystemType(subject.transaction.type) ||
      (ofHabit ? score < unusualScore : !isLearned && isCall && history.relationOf(sender, target) !== undefined),
    roles: selector === '0x' ? { payer: sender, recipient: target } : { caller: sender, recipient: target },
    explain() {
      if (ofHabit) {
        const [payer, recipient] = [ofHabit.payer, ofHabit.recipient].map((one) => shortAddress(parseAddress(one)))
        return `${payer} paid ${recipient}: ${habitWords(ofHabit.habit)}.`
      }
      const reason = contributionWords(explain({ model, rows, row }))
      return `One in ${Math.round(1 / lowestTail)} transactions is as unusual, mostly because of ${reason}.`
    },
  }
}

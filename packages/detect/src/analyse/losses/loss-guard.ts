import type { State } from '../../store/state.ts'
import { lossLevels, type Surroundings } from '../detectors/detector.ts'
import type { Finding } from '../finding.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import { isForgeable } from '../history/trust.ts'
import type { Lessons } from '../lessons.ts'
import { anyRecipient, farLarger, LossTotals } from './loss-totals.ts'

/** What is known when a finding is judged. */
export interface LossContext extends Pick<Surroundings, 'history' | 'assets' | 'isOwn'> {
  readonly event: ChainEvent
  readonly lessons: Lessons
}

export interface LossVerdict {
  /**
   * `raise` if nothing may suppress the finding, `label` or `repeat` if it is withheld for that reason, and `undefined` if it
   * competes for the budget like any other.
   */
  readonly decision: 'raise' | 'label' | 'repeat' | undefined
  /** Whether the payer has now lost much more than its earlier alerts said. */
  readonly isWorse?: boolean
  /** Must be called if the finding raises an alert. */
  readonly markReported?: () => void
}

/**
 * Ensures that nothing hides a worse event. A loss of the user's address that a rule has found raises an alert, unless:
 *
 * - a benign label has its payer, recipient and asset, and their total of the day is within the label's allowance, or
 * - an alert of that day had its payer, recipient and asset, and this loss neither doubles their total, nor is far larger,
 *   nor does more damage.
 */
export class LossGuard {
  readonly #losses: LossTotals
  /** The payments of patterns that are no loss by themselves, such as many payments to new addresses. */
  readonly #patterns: LossTotals

  constructor(state: State) {
    this.#losses = new LossTotals(state, 'loss-totals')
    this.#patterns = new LossTotals(state, 'pattern-totals')
  }

  /** Counts the losses of a transaction, and decides what becomes of their finding. Call it once for a transaction. */
  judgeLosses(losses: readonly Movement[], harm: number, context: LossContext): LossVerdict {
    const { event, lessons, assets } = context
    const { atSeconds } = event
    const decisions = losses.map((loss) => {
      const allowance = lessons.allowanceOf(loss, assets)
      const isOwn = isOwnLoss(loss, context)
      if (!isOwn && allowance === 0) return undefined
      const { total, rank } = this.#losses.add(loss, harm, atSeconds)
      if (allowance > 0 && total <= allowance) return 'label'
      if (!isOwn) return undefined
      return rank === 'repeat' ? 'repeat' : 'raise'
    })
    const uncovered = losses.filter((_, index) => decisions[index] === 'raise' || decisions[index] === 'repeat')
    const ofPayers = uncovered.map((loss) => ({ ...loss, to: anyRecipient }))
    const ranks = ofPayers.map((loss) => this.#losses.add(loss, harm, atSeconds).rank)
    const reported = [...uncovered, ...ofPayers.filter((_, index) => ranks[index] !== 'repeat')]
    return {
      decision: (['raise', undefined, 'repeat', 'label'] as const).find((one) => decisions.includes(one)),
      isWorse: ranks.includes('worse'),
      markReported: () => {
        for (const loss of reported) this.#losses.markReported(loss, harm, atSeconds)
      },
    }
  }

  /**
   * Judges a pattern in the payments of the user's address. A new recipient is no news there, since a hot wallet has them all
   * day, but a valuable payment that is far larger than those which were reported or dismissed is.
   */
  judgePattern({ actor: from, movement }: Finding, { event, lessons, assets, isOwn }: LossContext): LossVerdict {
    if (movement === undefined || !isOwn(from)) return { decision: undefined }
    const payment = { from, to: anyRecipient, token: movement.token, amount: movement.amount }
    const { largestReported } = this.#patterns.add(payment, 0, event.atSeconds)
    const known = Math.max(largestReported, lessons.largestDismissed(payment, assets))
    const isNews = (assets.usdOf(payment) ?? 0) >= lossLevels.theft && payment.amount >= farLarger * known
    return {
      decision: isNews ? 'raise' : undefined,
      markReported: () => this.#patterns.markReported(payment, 0, event.atSeconds),
    }
  }
}

/** Returns whether the user has certainly lost something. Forged logs must not be able to raise alerts without limit. */
export function isOwnLoss(loss: Movement, context: LossContext): boolean {
  return context.isOwn(loss.from) && !isForgeable(loss, loss.from, context)
}

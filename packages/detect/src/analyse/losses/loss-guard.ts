import type { State } from '../../store/state.ts'
import { lossLevels, type Surroundings } from '../detectors/detector.ts'
import type { Finding } from '../finding.ts'
import type { Address } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'
import { isForgeable } from '../history/trust.ts'
import type { Lessons } from '../lessons.ts'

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

const periodSeconds = 86_400
/** A single loss that is this many times the largest reported one is no repeat, even in a long flood. */
const farLarger = 5

const startedAt = seenAtField
const total = firstField
/** The total at the latest alert. */
const reportedTotal = firstField + 1
const largestReported = firstField + 2
/** The highest damage that was reported, plus 1; 0 before the first alert. */
const reportedLevel = firstField + 3

/** Stands for all recipients of a payer. */
const anyRecipient: Address = { head: -1, tail: -1 }

/** How a loss compares with the others of its day. */
interface Standing {
  /** The day's total, including this loss. */
  readonly total: number
  readonly largestReported: number
  /** It is `worse` if it doubles the reported total, is far larger than the reported losses, or does more damage. */
  readonly rank: 'first' | 'worse' | 'repeat'
}

/** Sums up losses by payer, recipient and asset, for a day from the first one. A forgotten loss raises another alert. */
class LossTotals {
  readonly #table: RecordTable

  constructor(state: State, name: string) {
    this.#table = new RecordTable({ state, name, records: 4_096, fields: reportedLevel + 1 })
  }

  add(loss: Movement, harm: number, atSeconds: number): Standing {
    const { numbers } = this.#table
    const at = this.#open(loss, atSeconds)
    const sum = (numbers[at + total] as number) + loss.amount
    const largest = numbers[at + largestReported] as number
    const level = numbers[at + reportedLevel] as number
    numbers[at + total] = sum
    const hasGrown = sum >= 2 * (numbers[at + reportedTotal] as number) || loss.amount >= farLarger * largest
    const isWorse = harm >= level || (loss.amount > 0 && hasGrown)
    return { total: sum, largestReported: largest, rank: level === 0 ? 'first' : isWorse ? 'worse' : 'repeat' }
  }

  /** Notes that a loss which was added has raised an alert. */
  markReported(loss: Movement, harm: number, atSeconds: number): void {
    const { numbers } = this.#table
    const at = this.#open(loss, atSeconds)
    numbers[at + reportedTotal] = numbers[at + total] as number
    numbers[at + largestReported] = Math.max(numbers[at + largestReported] as number, loss.amount)
    numbers[at + reportedLevel] = Math.max(numbers[at + reportedLevel] as number, harm + 1)
  }

  #open({ from, to, token }: Movement, atSeconds: number): number {
    const { numbers } = this.#table
    const asset = token?.tail ?? 0
    const at = this.#table.open(hashOf(from.tail, to.tail, asset), atSeconds, from.tail, to.tail, asset, to.head)
    if (Math.abs(atSeconds - (numbers[at + startedAt] as number)) >= periodSeconds) {
      numbers.fill(0, at + firstField, at + reportedLevel + 1)
      numbers[at + startedAt] = atSeconds
    }
    return at
  }
}

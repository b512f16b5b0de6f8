import type { Region, State } from '../store/state.ts'
import { rankHalfLifeSeconds } from './history/incidents.ts'
import { RankSketch } from './rank-sketch.ts'

/** Suspicion is -log10 of a probability. */
const maxSuspicion = 16
const secondsPerDay = 86_400

/** Half-life of the transaction rate. */
const rateHalfLifeSeconds = 3_600

/** For each unspent alert, the threshold admits anomalies that are this many times more common. */
const eagerness = 4

/** A transaction is never an anomaly if a larger share of all transactions is as suspicious. */
const maxAnomalyShare = 0.025
/** The same limit for the candidate's own estimate: among few transactions, even the most suspicious may be common. */
const minAnomalySuspicion = -Math.log10(maxAnomalyShare)

/** Known attacks may overdraw the budget by this many times the accrued alerts, plus this share of a day's budget. */
const overdraftFactor = 4
const initialOverdraft = 0.2
/** From this damage on, evidence raises an alert whatever was spent, and this many times as many alerts are accepted. */
const leastTheft = 1
const theftFactor = 10
/** Number of due alerts that anomalies leave for known attacks. */
const reserve = 1

/**
 * If matches of a kind at least as strong would use up the budget alone, they raise alerts only as statistical anomalies.
 * After the warm-up, this number of additional matches is tolerated as a coincidence.
 */
const coincidences = 2
/** Share of the budget for each kind of attack that is routine on the chain. */
const routineShare = 0.5
/**
 * A chain is busy if the budget covers less than this share of its transactions. Matches of a rare kind grow with the
 * traffic, so their share grows with its square root, but never beyond that of thefts, which matter more.
 */
const quietShare = 0.001

/**
 * At the start, every address is new to the detector and evidence is unreliable. The suspicion required to overdraw the
 * budget starts at this value and decreases to 0 during the warm-up.
 */
const initialMinSuspicion = 4
const warmUpSeconds = 1_800

/** Longer gaps between timestamps count as this: they come from a wrong timestamp or an interruption. */
const maxGapSeconds = 3_600

const observedSeconds = 0
const lastAt = 1
const spent = 2
const recentSeconds = 3
const recentTransactions = 4
const transactions = 5
const counters = 6
/** The size of their region in a snapshot, of which the rest is unused. */
const storedCounters = 38

export interface Candidate {
  /** -log10 of the share of transactions that are at least as suspicious. */
  readonly suspicion: number
  /** Rank of the evidence among that of the same known attack, from 1; `undefined` for a statistical anomaly. */
  readonly rank: number | undefined
  /** Rank among conclusive evidence; `undefined` for weaker evidence. */
  readonly conclusiveRank?: number | undefined
  /** Whether matches of this kind are routine on the chain. */
  readonly isRoutine?: boolean
  /** Damage from 0 to 3, as in the evidence of a detector. */
  readonly harm?: number
  /** Whether the loss is so large that it raises an alert whatever matched before, also during the warm-up. */
  readonly isLargeLoss?: boolean
  /** Whether it belongs to an incident that has already raised an alert. */
  readonly isReported: () => boolean
  readonly atSeconds: number
}

export interface Decision {
  /** The share of recent transactions that were at least as suspicious. */
  readonly tail: number
  readonly isAlert: boolean
  /** Whether this is weak evidence of a known attack soon after the start, when it rather shows what is normal. */
  readonly isWeak: boolean
}

/**
 * Decides which transactions raise an alert, so that the number of alerts stays within a daily budget in chain time.
 *
 * The budget accrues with time, and each alert spends one. A statistical anomaly raises an alert only if it is rare
 * enough; the more of the budget is unspent, the lower this threshold. A known attack may overdraw the budget, which
 * suppresses later alerts.
 */
export class AlertBudget {
  readonly #counters: Region
  /** Number of alerts on thefts, which are part of those spent. */
  readonly #thefts: Region
  readonly #alertsPerDay: number
  readonly #ranks: RankSketch

  constructor({ state, alertsPerDay }: { readonly state: State; readonly alertsPerDay: number }) {
    this.#alertsPerDay = alertsPerDay
    this.#counters = state.region('alert-budget', storedCounters)
    this.#thefts = state.region('theft-alerts', 1)
    this.#ranks = new RankSketch(state, 'suspicion', maxSuspicion)
  }

  /** Chain time since the first transaction, without long gaps. */
  get observedSeconds(): number {
    return this.#counters.numbers[observedSeconds] as number
  }

  decide(candidate: Candidate): Decision {
    const {
      suspicion,
      rank,
      conclusiveRank,
      isRoutine = false,
      harm = 0,
      isLargeLoss = false,
      isReported,
      atSeconds,
    } = candidate
    const { numbers, saveOld } = this.#counters
    saveOld(0, counters)
    this.#observe(atSeconds)
    const tail = this.#ranks.add(suspicion)
    const accrued = ((numbers[observedSeconds] as number) * this.#alertsPerDay) / secondsPerDay
    // The first alert is free, so that a detector can raise one right after its start.
    const due = 1 + accrued - (numbers[spent] as number)
    const maxOverdraft = this.#maxOverdraft(accrued)
    const tolerated = coincidences * this.#warmUpProgress()
    // The more of the overdraft is used, the stronger routine evidence must be.
    const unused = Math.min(1, Math.max(0, 1 - (1 - due) / maxOverdraft))
    const isTheft = harm >= leastTheft
    const share = this.#budgetedShare()
    const rareShare = Math.min(theftFactor, Math.sqrt(Math.max(1, quietShare / share)))
    // Ranks decay, so they are compared with a budget that decays in the same way.
    const lifetime = (this.#alertsPerDay * rankHalfLifeSeconds) / (Math.LN2 * secondsPerDay)
    const recent = lifetime && lifetime * (1 - Math.exp(-accrued / lifetime))
    const accepted = tolerated + (isTheft ? theftFactor : isRoutine ? routineShare : rareShare) * recent
    const lowestRank = 1 + (isRoutine && !isTheft ? unused * accepted : accepted)
    // Weak matches grow with the traffic and use up the budget. Conclusive evidence competes only with its like.
    const isConclusive = isLargeLoss || (conclusiveRank !== undefined && conclusiveRank <= routineShare * recent)
    const isKnownAttack = isConclusive || (rank !== undefined && rank <= lowestRank)
    const isWeak = !isLargeLoss && rank !== undefined && suspicion < initialMinSuspicion * (1 - this.#warmUpProgress())
    const thefts = this.#thefts.numbers[0] as number
    // Suspected thefts grow with the traffic. They displace what is routine or merely unusual, but no rare attack.
    const allowed = isTheft || isConclusive ? Number.POSITIVE_INFINITY : maxOverdraft + (isRoutine ? 0 : thefts)
    const overdraft = isKnownAttack && !isWeak ? allowed : 0
    const isRare =
      isKnownAttack ||
      (due >= 1 + reserve &&
        suspicion >= minAnomalySuspicion &&
        tail <= Math.min(maxAnomalyShare, share * eagerness ** (due - 1 - reserve)))
    if (due + overdraft < 1 || !isRare || isReported()) return { tail, isAlert: false, isWeak }
    numbers[spent] = (numbers[spent] as number) + 1
    this.#thefts.saveOld(0, 1)
    this.#thefts.numbers[0] = thefts + Number(isTheft)
    return { tail, isAlert: true, isWeak }
  }

  #maxOverdraft(accrued: number): number {
    return Math.min(this.#alertsPerDay, overdraftFactor * accrued + initialOverdraft * this.#alertsPerDay)
  }

  /** Returns the progress of the warm-up, from 0 to 1. */
  #warmUpProgress(): number {
    return Math.min(1, (this.#counters.numbers[observedSeconds] as number) / warmUpSeconds)
  }

  #observe(atSeconds: number): void {
    const { numbers } = this.#counters
    const gap = atSeconds - ((numbers[lastAt] as number) || atSeconds)
    const elapsed = Math.min(maxGapSeconds, Math.max(0, gap))
    const decay = 2 ** (-elapsed / rateHalfLifeSeconds)
    // Transactions may be slightly out of order. A large step back means that the previous timestamp was wrong.
    if (gap >= 0 || gap < -maxGapSeconds) numbers[lastAt] = atSeconds
    numbers[observedSeconds] = (numbers[observedSeconds] as number) + elapsed
    numbers[recentSeconds] = (numbers[recentSeconds] as number) * decay + elapsed
    numbers[transactions] = (numbers[transactions] as number) + 1
    numbers[recentTransactions] = (numbers[recentTransactions] as number) * decay + 1
  }

  /** Returns the share of transactions that may raise an alert. */
  #budgetedShare(): number {
    const { numbers } = this.#counters
    const perSecond = (numbers[recentTransactions] as number) / Math.max(1, numbers[recentSeconds] as number)
    return this.#alertsPerDay / (perSecond * secondsPerDay)
  }
}

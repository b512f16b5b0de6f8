import { severities } from '../store/severity.ts'
import type { State } from '../store/state.ts'
import type { Outcome, Withheld } from './alert.ts'
import { AlertBudget } from './alert-budget.ts'
import { detailsOf, storedPayments } from './alert-details.ts'
import { defaultPricesText } from './default-prices.ts'
import { type Detector, type Evidence, isLarge, type Surroundings, weightOf } from './detectors/detector.ts'
import { detectors } from './detectors/detectors.ts'
import { ruleNumbers } from './detectors/rule-numbers.ts'
import { amountText } from './detectors/words.ts'
import { allLossesOf, type Finding, withAttackerPayment, withFallback, withFallbacks } from './finding.ts'
import { type Address, fullAddress } from './history/address.ts'
import type { Assets } from './history/assets.ts'
import { AttackerPayments } from './history/attacker-payments.ts'
import type { ChainEvent } from './history/chain-event.ts'
import type { History } from './history/history.ts'
import { Holdings } from './history/holdings.ts'
import { Incidents } from './history/incidents.ts'
import { largestOf } from './history/ledger.ts'
import { isSameRoute, type Movement } from './history/movement.ts'
import { Repetitions } from './history/repetitions.ts'
import { type Report, Reports } from './history/reports.ts'
import { type Theft, Thefts } from './history/thefts.ts'
import { isForgeable, Trust } from './history/trust.ts'
import { Lessons } from './lessons.ts'
import { addArrivals } from './losses/add-arrivals.ts'
import { Arrivals } from './losses/arrivals.ts'
import { lossesOf } from './losses/finding-losses.ts'
import { isOwnLoss, type LossContext, LossGuard, type LossVerdict } from './losses/loss-guard.ts'
import type { PartyContext } from './losses/own-movements.ts'
import { ownPaymentsIn } from './losses/own-payments.ts'
import { paymentsOf } from './losses/payments.ts'
import { nextStepOf, withExpectedRecipients } from './next-steps.ts'
import type { OwnAddresses } from './own-addresses.ts'
import { needsRoom, rulingOn, type Standing } from './precedence.ts'

/** If this many other addresses did the same, the alert says so. */
const routineAddresses = 10

interface RulesOptions {
  readonly state: State
  readonly history: History
  /** The number of active addresses to remember. */
  readonly records: number
  readonly alertsPerDay: number
  readonly own: OwnAddresses
  readonly assets: Assets
}

/** `tail` is the share of recent transactions that were at least as suspicious. */
type Decided = Outcome & { readonly tail: number }

/** A finding with the facts that decide whether it raises an alert. */
interface Candidate {
  readonly finding: Finding
  readonly event: ChainEvent
  /** What the guard of the user's money says about it. */
  readonly verdict: LossVerdict | undefined
  readonly report: Report
  /** The report that a later finding must match to be a repeat. */
  readonly incident: Report
  readonly theft: Theft | undefined
  /** Whether it continues a theft that has raised an alert. */
  readonly isFurtherTheft: boolean
  readonly isLargeLoss: boolean
  /** Whether it concerns the user, or a label has confirmed its kind. It then takes the first rank. */
  readonly isUrgent: boolean
  /** Whether most alerts of its kind were dismissed. */
  readonly isOrdinary: boolean
}

/** Applies the built-in rules and the labels to a transaction, and decides whether a finding raises an alert. */
export class Rules {
  lessons = Lessons.from([])
  readonly #own: OwnAddresses
  /** Absent without listed addresses. */
  readonly #arrivals: Arrivals | undefined
  readonly #budget: AlertBudget
  readonly #incidents: Incidents
  readonly #reports: Reports
  readonly #attackerPayments: AttackerPayments
  readonly #guard: LossGuard
  /** One for each detector. */
  #surroundings: readonly Surroundings[]
  /** Timestamp of the current transaction. */
  #atSeconds = 0

  constructor({ state, history, records, alertsPerDay, own, assets }: RulesOptions) {
    this.#own = own
    this.#arrivals = own.listed.length > 0 ? new Arrivals(state, own) : undefined
    this.#budget = new AlertBudget({ state, alertsPerDay })
    this.#incidents = new Incidents({ state })
    this.#reports = new Reports({ state, name: 'reports' })
    this.#attackerPayments = new AttackerPayments(state)
    this.#guard = new LossGuard(state)
    const repetitions = new Repetitions({ state, records: 2 * records })
    const holdings = new Holdings({ state, records })
    const thefts = new Thefts(state)
    const isOwn = own.has.bind(own)
    const trust = new Trust({
      state,
      records: records / 4,
      history,
      isOwn,
      isAttacker: (one) => this.lessons.tracks(one),
    })
    this.#surroundings = detectors.map(({ name }) => ({
      history,
      holdings,
      thefts,
      trust,
      assets,
      isOwn,
      isListed: (address) => own.isListed(address),
      hasOwnLoss: (event) => own.hasLoss(event),
      observedSeconds: () => this.#budget.observedSeconds,
      repeat: (address, kind = 0) =>
        repetitions.add({ address, topic: ruleNumbers[name], kind, atSeconds: this.#atSeconds }),
    }))
  }

  /** What is known before the current transaction. */
  get surroundings(): Surroundings {
    return this.#surroundings[0] as Surroundings
  }

  /** What decides which transfers of the own addresses are payments. */
  get party(): PartyContext {
    const { assets, history } = this.surroundings
    return { own: this.#own, assets, history, arrivals: this.#arrivals }
  }

  useAssets(assets: Assets): void {
    if (assets === this.surroundings.assets) return
    this.#surroundings = this.#surroundings.map((surroundings) => ({ ...surroundings, assets }))
  }

  /** Returns the strongest finding, which may be one of `ofHabits`. The user's other losses follow as its fallbacks. */
  find(event: ChainEvent, ofHabits: readonly (Finding | undefined)[] = []): Finding | undefined {
    this.#atSeconds = event.atSeconds
    const found: Finding[] = []
    for (let index = 0; index < detectors.length; index++) {
      const { name: detector, inspect } = detectors[index] as Detector
      const evidence = inspect(event, this.#surroundings[index] as Surroundings)
      const finding = evidence && this.#withLosses({ ...evidence, detector, attackKind: ruleNumbers[detector] }, event)
      if (finding !== undefined) found.push(finding)
    }
    for (const finding of ofHabits) {
      const unusual = finding && this.#withLosses(finding, event)
      if (unusual !== undefined) found.push(unusual)
    }
    const strongest = this.#withLessons(largestOf(found, weightOf), event)
    if (strongest === undefined || found.length < 2) return strongest
    return found
      .filter(({ losses }) => losses?.some((loss) => isOwnLoss(loss, this.#contextOf(event))))
      .sort((one, other) => weightOf(other) - weightOf(one))
      .reduce(withFallback, strongest)
  }

  /** Adds its losses to a finding. Returns `undefined` if it is only about funds that stay with the user. */
  #withLosses(finding: Finding, event: ChainEvent): Finding | undefined {
    const losses = lossesOf(finding, event, this.party)
    if (losses !== undefined) return losses.length === 0 ? undefined : { ...finding, losses }
    const isInternal = event.movements.length > 0 && event.movements.every((one) => this.#own.isInternal(one))
    return isInternal && !finding.harm ? undefined : finding
  }

  #withLessons(ofRule: Finding | undefined, event: ChainEvent): Finding | undefined {
    const known = this.lessons.recognise(event, this.surroundings)
    if (known === undefined) return ofRule
    const { actor, harm = 0, movement } = known
    const { atSeconds } = event
    const recognised = { ...known, attackKind: ruleNumbers[known.detector] }
    // A confirmed attacker is reported even if a monitor still expects payments to it.
    const learned = this.#withLosses(recognised, event) ?? recognised
    if (movement !== undefined) {
      const usd = this.surroundings.assets.usdOf(movement)
      return withAttackerPayment(ofRule, {
        ...learned,
        ...this.#attackerPayments.add({ payer: actor, harm, usd, atSeconds }),
      })
    }
    if (ofRule === undefined) return learned
    // A similar call that was reported must not hide a new incident in the same transaction.
    const isReported = this.#reports.includes({ actor, harm, kind: recognised.attackKind, atSeconds })
    return isReported || weightOf(ofRule) >= weightOf(learned) ? ofRule : { ...learned, fallback: ofRule }
  }

  /**
   * Adds a transaction to the history. An attack does not show what its victim usually pays, and neither an attack nor a
   * suspected loss of the user makes its recipient trusted.
   */
  learn(event: ChainEvent, finding?: Finding, isAttack = this.lessons.isAttack(event.subject.transaction.hash)): void {
    const { history, holdings, trust, assets, isOwn } = this.surroundings
    const context = { event, history, assets }
    const suspected = finding === undefined ? [] : allLossesOf(finding).filter(({ from }) => isOwn(from))
    const isForged = (one: Movement) =>
      (isOwn(one.from) && isForgeable(one, one.from, context)) || (isOwn(one.to) && isForgeable(one, one.to, context))
    const isTrusting = (one: Movement) =>
      !isAttack && !isForged(one) && !suspected.some((loss) => isSameRoute(loss, one))
    addArrivals(event, this.party)
    trust.add(event.movements.filter(isTrusting), event, assets)
    history.add(event, { isAttack, isForged })
    holdings.add(event, isAttack)
  }

  /** Decides whether a finding, or else one of its fallbacks, raises an alert. */
  decide(finding: Finding, event: ChainEvent): Decided {
    const losses = allLossesOf(finding)
    if (losses.length === 0) return this.#decide(finding, event)
    const harm = Math.max(...withFallbacks(finding).map((one) => (one.losses && one.harm) ?? 0))
    const verdict = this.#guard.judgeLosses(losses, harm, this.#contextOf(event))
    const isOverLimit = withFallbacks(finding).some((one) => one.isOverLimit)
    const decided = this.#decide(finding, event, verdict, isOverLimit)
    if (decided.alert !== undefined) verdict.markReported?.()
    return decided
  }

  /** Applies the table of precedence and the budget to a finding. If it raises no alert, its fallback gets its turn. */
  #decide(finding: Finding, event: ChainEvent, ofLosses?: LossVerdict, isOverLimit = false): Decided {
    const candidate = this.#candidateOf(finding, event, ofLosses)
    const { report, isUrgent, isLargeLoss, isOrdinary } = candidate
    const standing = this.#standingOf(candidate, isOverLimit)
    const { suspicion, attackKind, fallback } = finding
    const isOfRule = attackKind !== undefined
    // Large losses do not compete, so they take no rank from others.
    const competes = isOfRule && !isOrdinary && !isLargeLoss
    const ranked = competes ? this.#incidents.add({ ...report, suspicion }) : undefined
    const { tail, isAlert, isWeak } = this.#budget.decide({
      suspicion,
      rank: isUrgent ? 1 : ranked?.rank,
      conclusiveRank: ranked?.conclusiveRank,
      isRoutine: ranked?.isRoutine ?? false,
      harm: isUrgent ? Math.max(report.harm, 2) : report.harm,
      isLargeLoss: isLargeLoss || needsRoom(standing),
      isReported: () => rulingOn(standing).outcome === 'withhold',
      atSeconds: event.atSeconds,
    })
    if (isAlert) return { tail, ...this.#raise(candidate, ranked?.addresses) }
    // Every transaction has a finding of a model, and most of them mean nothing.
    if (!isOfRule) return { tail, alert: undefined }
    const withheld = this.#withheld(candidate, standing)
    if (isWeak) this.#reports.ignore(report)
    return fallback === undefined
      ? { tail, alert: undefined, withheld }
      : this.#decide(fallback, event, ofLosses, isOverLimit)
  }

  #candidateOf(finding: Finding, event: ChainEvent, ofLosses: LossVerdict | undefined): Candidate {
    const { actor, detector, attackKind, losses } = finding
    const { atSeconds } = event
    const isOfRule = attackKind !== undefined
    const ofPattern = isOfRule && !losses ? this.#guard.judgePattern(finding, this.#contextOf(event)) : undefined
    const { isConfirmed, isOrdinary } = this.lessons.verdictOn(detector, actor)
    const isOwn = this.#own.involvedNames(finding, event).length > 0
    const isTheftThroughOwn = (finding.harm ?? 0) >= 2 && this.#own.exploitedNames(finding, event).length > 0
    const report = { actor, kind: attackKind ?? ruleNumbers.model, harm: raisedHarm(finding, isOwn), atSeconds }
    const theft = theftOf(finding, atSeconds)
    const isFurtherTheft = theft !== undefined && this.surroundings.thefts.isFurther(theft)
    const isLargeLoss = isLarge(finding) || isFurtherTheft
    return {
      finding,
      event,
      verdict: losses ? ofLosses : ofPattern,
      report,
      incident: isLargeLoss ? largeLossOf(report, finding) : report,
      theft,
      isFurtherTheft,
      isLargeLoss,
      isUrgent: isOfRule && (isConfirmed || isOwn || isTheftThroughOwn),
      isOrdinary,
    }
  }

  #standingOf({ finding, event, verdict, incident, isFurtherTheft }: Candidate, isOverLimit: boolean): Standing {
    return {
      isOverLimit: isOverLimit && finding.losses !== undefined,
      isGuarded: verdict?.decision === 'raise',
      isFurtherTheft,
      isHabit: finding.isHabit === true,
      isLabelled: () => this.#isLabelled(finding, event, verdict),
      isRepeat: () => finding.isRepeat ?? (verdict?.decision === 'repeat' || this.#reports.includes(incident)),
    }
  }

  /** Returns whether a benign label covers a finding. The guard of the user's money has the first word. */
  #isLabelled(finding: Finding, event: ChainEvent, verdict: LossVerdict | undefined): boolean {
    return verdict?.decision === undefined ? this.#isMuted(finding, event) : verdict.decision === 'label'
  }

  #withheld({ finding, verdict, report, isOrdinary }: Candidate, standing: Standing): Withheld {
    // Labels also take the rank of a kind whose alerts were mostly dismissed.
    const reason = isOrdinary && verdict?.decision === undefined ? 'label' : rulingOn(standing).reason
    return { detector: finding.detector, severity: severities[report.harm] ?? 'low', reason }
  }

  /** Returns the alert, and remembers it so that its repeats are recognised. */
  #raise(candidate: Candidate, addresses: number | undefined): Outcome {
    const { finding, event, verdict, report, incident, theft, isLargeLoss } = candidate
    // `decide` marks losses, because a finding shares them with its fallbacks.
    if (!finding.losses) verdict?.markReported?.()
    // Who pays a known attacker is a victim, whose other money may be stolen next.
    if (finding.detector !== 'known-attacker') this.#reports.add(report)
    if (theft !== undefined) this.surroundings.thefts.add(theft)
    if (isLargeLoss) this.#reports.add(incident)
    else if (finding.attackKind !== undefined) this.#incidents.addAlert(finding.attackKind, report.harm)
    const alert = this.alertOf(verdict?.isWorse ? { ...finding, isWorse: true } : finding, event, addresses)
    const { address, harm = 0 } = finding.assumedNew ?? {}
    return { alert, assumedNew: address && { address: fullAddress(address), harm } }
  }

  /** Returns whether a label mutes this kind of alert for the actor. For the user's money, only an allowance does. */
  #isMuted({ detector, actor, losses, attackKind = ruleNumbers.model }: Finding, event: ChainEvent): boolean {
    const { isOwn, assets } = this.surroundings
    if (!this.lessons.verdictOn(detector, actor).isMuted) return false
    if (losses !== undefined) return !losses.some(({ from }) => isOwn(from))
    if (attackKind !== ruleNumbers.model || !isOwn(actor)) return true
    return this.#paymentsOf(actor, event).every((one) => one.amount <= this.lessons.allowanceOf(one, assets))
  }

  /** Returns whether benign labels cover a finding. Its losses count towards the day's total, as in {@link decide}. */
  isDismissed(finding: Finding, event: ChainEvent): boolean {
    const context = this.#contextOf(event)
    const losses = allLossesOf(finding)
    const ofLosses = this.#guard.judgeLosses(losses, finding.harm ?? 0, context)
    return withFallbacks(finding).every((one) =>
      this.#isLabelled(one, event, one.losses ? ofLosses : this.#guard.judgePattern(one, context)),
    )
  }

  /** Describes a finding as an alert. `addresses` is the number of addresses that have raised the same suspicion. */
  alertOf(finding: Finding, event: ChainEvent, addresses = 1): NonNullable<Outcome['alert']> {
    const { actor, detector, explain, roles } = finding
    const { assets } = this.surroundings
    const facts = [explain((amount) => amountText(amount, assets)).replace(/\.$/, '')]
    if (addresses > routineAddresses) facts.push(`${addresses - 1} other addresses raised the same suspicion before`)
    const prices = defaultPricesText(finding, event, assets)
    const own = this.#own.involvedNames(finding, event)
    const affected = own.length > 0 ? own : this.#own.monitoredNames(finding)
    const concerned = [...new Set([...affected, ...this.#own.exploitedNames(finding, event)])]
    // For strangers, a price matters only where the alert states a value.
    if (prices && (concerned.length > 0 || facts[0]?.includes('dollars'))) facts.push(prices)
    for (const name of concerned)
      facts.push(affected.includes(name) ? `this concerns your ${name}` : `your ${name} was involved`)
    const losses = allLossesOf(finding)
    const payments = losses.length > 0 ? losses : this.#paymentsOf(actor, event)
    const isOfMonitor = detector === 'drained-contract' && own.length === 0 && affected.length > 0
    return {
      severity: severities[raisedHarm(finding, own.length > 0)] ?? 'low',
      detector,
      explanation: `${facts.join('; ')}.`,
      nextStep: isOfMonitor ? withExpectedRecipients(nextStepOf(detector)) : nextStepOf(detector),
      own: concerned.length > 0 ? concerned : undefined,
      isWorse: finding.isWorse || undefined,
      // A forecast has no roles, and is not about its transaction.
      payments: roles && storedPayments(payments, event, this.party),
      ...detailsOf(finding, assets),
    }
  }

  #paymentsOf(payer: Address, event: ChainEvent): readonly Movement[] {
    return this.#own.isListed(payer) ? ownPaymentsIn(event, this.party).payments : paymentsOf(payer, event)
  }

  #contextOf(event: ChainEvent): LossContext {
    const { history, assets, isOwn } = this.surroundings
    return { history, assets, isOwn, event, lessons: this.lessons }
  }
}

/** Returns the damage of a finding, one level higher if it concerns one of the user's listed addresses. */
function raisedHarm({ harm = 0 }: Finding, isOwn: boolean): number {
  return Math.min(severities.length - 1, harm + Number(isOwn))
}

/** A large loss only repeats an alert about the same actor and victim, and not if it is ten times as large. */
function largeLossOf(report: Report, { roles, lossUsd = 0 }: Evidence): Report {
  const actor = { head: report.actor.head, tail: roles?.['victim']?.tail ?? report.actor.tail }
  return { ...report, actor, harm: Math.max(report.harm, Math.min(9, Math.floor(Math.log10(lossUsd)) - 2)) }
}

/** Returns who lost what to whom, if a finding is a theft from a contract. */
function theftOf({ roles, harm = 0 }: Evidence, atSeconds: number): Theft | undefined {
  if (harm < 2) return undefined
  const { victim, recipient, token } = roles ?? {}
  return victim && recipient && { victim, recipient, token, atSeconds }
}

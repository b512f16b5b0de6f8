import { severities } from '../store/severity.ts'
import type { State } from '../store/state.ts'
import type { Outcome, Withheld } from './alert.ts'
import { AlertBudget } from './alert-budget.ts'
import { detailsOf, paymentsJson } from './alert-details.ts'
import { type Evidence, isLarge, type Surroundings, weightOf } from './detectors/detector.ts'
import { detectors } from './detectors/detectors.ts'
import { amountText } from './detectors/words.ts'
import { type Finding, lessonKinds, modelKind, withAttackerPayment } from './finding.ts'
import { type Address, addressZero, fullAddress, isSameAddress } from './history/address.ts'
import type { Assets } from './history/assets.ts'
import { AttackerPayments } from './history/attacker-payments.ts'
import type { ChainEvent } from './history/chain-event.ts'
import type { History } from './history/history.ts'
import { Holdings } from './history/holdings.ts'
import { Incidents } from './history/incidents.ts'
import { largestOf } from './history/ledger.ts'
import type { Movement } from './history/movement.ts'
import { Repetitions } from './history/repetitions.ts'
import { type Report, Reports } from './history/reports.ts'
import { type Theft, Thefts } from './history/thefts.ts'
import { isForgeable, Trust } from './history/trust.ts'
import { Lessons } from './lessons.ts'
import { lossesOf } from './losses/finding-losses.ts'
import { isOwnLoss, type LossContext, LossGuard, type LossVerdict } from './losses/loss-guard.ts'
import { hidesRecipients, ownPaymentsIn, type PartyContext } from './losses/own-payments.ts'
import { paymentsOf } from './losses/payments.ts'
import { nextStepOf } from './next-steps.ts'
import type { OwnAddresses } from './own-addresses.ts'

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

/** Applies the built-in rules and the labels to a transaction, and decides whether a finding raises an alert. */
export class Rules {
  lessons = Lessons.from([])
  readonly #own: OwnAddresses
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
    this.#surroundings = detectors.map((_, topic) => ({
      history,
      holdings,
      thefts,
      trust,
      assets,
      isOwn,
      isListed: (address) => own.isListed(address),
      hasOwnLoss: (event) => own.hasLoss(event),
      observedSeconds: () => this.#budget.observedSeconds,
      repeat: (address, kind = 0) => repetitions.add({ address, topic, kind, atSeconds: this.#atSeconds }),
    }))
  }

  /** What is known before the current transaction. */
  get surroundings(): Surroundings {
    return this.#surroundings[0] as Surroundings
  }

  /** What decides which transfers of the own addresses are payments. */
  get party(): PartyContext {
    const { assets, history, holdings } = this.surroundings
    return { own: this.#own, assets, history, holdings }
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
      const evidence = detectors[index]?.inspect(event, this.#surroundings[index] as Surroundings)
      const finding =
        evidence && this.#withLosses({ ...evidence, detector: detectors[index]?.name ?? '', attackKind: index }, event)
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
    const recognised = { ...known, attackKind: lessonKinds[known.detector] }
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
    const decided = this.#decide(finding, event, isOverLimit ? { ...verdict, decision: 'raise' } : verdict)
    if (decided.alert !== undefined) verdict.markReported?.()
    return decided
  }

  #decide(finding: Finding, event: ChainEvent, ofLosses?: LossVerdict): Decided {
    const { actor, detector, suspicion, attackKind, losses } = finding
    const { atSeconds } = event
    const { thefts } = this.surroundings
    const ofPattern =
      losses || attackKind === undefined ? undefined : this.#guard.judgePattern(finding, this.#contextOf(event))
    const { decision, isWorse } = (losses ? ofLosses : ofPattern) ?? {}
    const { isConfirmed, isOrdinary } = this.lessons.verdictOn(detector, actor)
    const isMuted = () => decision === 'label' || (decision === undefined && this.#isMuted(finding, event))
    const isOwn = this.#own.involvedNames(finding, event).length > 0
    // Every transaction has a finding of a model, and most of them mean nothing.
    const isTheftThroughOwn = (finding.harm ?? 0) >= 2 && this.#own.exploitedNames(finding, event).length > 0
    const isUrgent = attackKind !== undefined && (isConfirmed || isOwn || isTheftThroughOwn)
    const harm = raisedHarm(finding, isOwn)
    const report = { actor, kind: attackKind ?? modelKind, harm, atSeconds }
    const theft = theftOf(finding, atSeconds)
    const isFurther = theft !== undefined && thefts.isFurther(theft)
    const isLargeLoss = isLarge(finding) || isFurther
    const incident = isLargeLoss ? largeLossOf(report, finding) : report
    const isRepeat = () => finding.isRepeat ?? (decision === 'repeat' || this.#reports.includes(incident))
    // Large losses do not compete, so they take no rank from others.
    const ranked =
      attackKind === undefined || isOrdinary || isLargeLoss ? undefined : this.#incidents.add({ ...report, suspicion })
    const { isRoutine = false, addresses = 1, conclusiveRank } = ranked ?? {}
    const { tail, isAlert, isWeak } = this.#budget.decide({
      suspicion,
      rank: isUrgent ? 1 : ranked?.rank,
      conclusiveRank,
      isRoutine,
      harm: isUrgent ? Math.max(harm, 2) : harm,
      isLargeLoss: isLargeLoss || decision === 'raise',
      isReported: () => decision !== 'raise' && (isMuted() || finding.isHabit === true || (!isFurther && isRepeat())),
      atSeconds,
    })
    if (!isAlert) {
      if (attackKind === undefined) return { tail, alert: undefined }
      const isDismissed = isMuted() || (isOrdinary && decision === undefined)
      const reason: Withheld['reason'] = isDismissed ? 'label' : isRepeat() ? 'repeat' : 'budget'
      if (isWeak) this.#reports.ignore(report)
      if (finding.fallback !== undefined) return this.#decide(finding.fallback, event, ofLosses)
      return { tail, alert: undefined, withheld: { detector, severity: severities[harm] ?? 'low', reason } }
    }
    ofPattern?.markReported?.()
    // Who pays a known attacker is a victim, whose other money may be stolen next.
    if (detector !== 'known-attacker') this.#reports.add(report)
    if (theft !== undefined) thefts.add(theft)
    if (isLargeLoss) this.#reports.add(incident)
    else if (attackKind !== undefined) this.#incidents.addAlert(attackKind, harm)
    const alert = this.alertOf(isWorse ? { ...finding, isWorse } : finding, event, addresses)
    const { address, harm: harmIfNew = 0 } = finding.assumedNew ?? {}
    return { tail, alert, assumedNew: address && { address: fullAddress(address), harm: harmIfNew } }
  }

  /** Returns whether a label mutes this kind of alert for the actor. For the user's money, only an allowance does. */
  #isMuted({ detector, actor, losses, attackKind = modelKind }: Finding, event: ChainEvent): boolean {
    const { isOwn, assets } = this.surroundings
    if (!this.lessons.verdictOn(detector, actor).isMuted) return false
    if (losses !== undefined) return !losses.some(({ from }) => isOwn(from))
    if (attackKind !== modelKind || !isOwn(actor)) return true
    return this.#paymentsOf(actor, event).every((one) => one.amount <= this.lessons.allowanceOf(one, assets))
  }

  /** Returns whether benign labels cover a finding. Its losses count towards the day's total, as in {@link decide}. */
  isDismissed(finding: Finding, event: ChainEvent): boolean {
    const context = this.#contextOf(event)
    const losses = allLossesOf(finding)
    const ofLosses = this.#guard.judgeLosses(losses, finding.harm ?? 0, context)
    return withFallbacks(finding).every((one) => {
      const { decision } = one.losses ? ofLosses : this.#guard.judgePattern(one, context)
      return decision === 'label' || (decision === undefined && this.#isMuted(one, event))
    })
  }

  /** Describes a finding as an alert. `addresses` is the number of addresses that have raised the same suspicion. */
  alertOf(finding: Finding, event: ChainEvent, addresses = 1): NonNullable<Outcome['alert']> {
    const { actor, detector, explain, roles } = finding
    const { assets } = this.surroundings
    const facts = [explain((amount) => amountText(amount, assets)).replace(/\.$/, '')]
    if (addresses > routineAddresses) facts.push(`${addresses - 1} other addresses raised the same suspicion before`)
    const own = this.#own.involvedNames(finding, event)
    const affected = own.length > 0 ? own : this.#own.monitoredNames(finding)
    const concerned = [...new Set([...affected, ...this.#own.exploitedNames(finding, event)])]
    for (const name of concerned)
      facts.push(affected.includes(name) ? `this concerns your ${name}` : `your ${name} was involved`)
    const losses = allLossesOf(finding)
    // A label covers the stored recipient, which must not be a contract that anyone can be paid through.
    const payments = (losses.length > 0 ? losses : this.#paymentsOf(actor, event)).map((one) =>
      this.#own.isListed(one.from) && hidesRecipients(one, event) ? { ...one, to: addressZero } : one,
    )
    return {
      severity: severities[raisedHarm(finding, own.length > 0)] ?? 'low',
      detector,
      explanation: `${facts.join('; ')}.`,
      nextStep: nextStepOf(detector),
      own: concerned.length > 0 ? concerned : undefined,
      isWorse: finding.isWorse || undefined,
      // A forecast has no roles, and is not about its transaction.
      payments: roles && paymentsJson(payments, assets),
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

/** Appends a fallback to those of a finding, unless its rule is among them. */
function withFallback(finding: Finding | undefined, last: Finding): Finding {
  if (finding === undefined) return last
  return finding.detector === last.detector ? finding : { ...finding, fallback: withFallback(finding.fallback, last) }
}

function withFallbacks(finding: Finding): Finding[] {
  return finding.fallback === undefined ? [finding] : [finding, ...withFallbacks(finding.fallback)]
}

/** Returns the losses of a finding and its fallbacks, each once. */
function allLossesOf({ losses = [], fallback }: Finding): readonly Movement[] {
  if (fallback === undefined) return losses
  return [...losses, ...allLossesOf(fallback).filter((other) => !losses.some((loss) => isSameRoute(loss, other)))]
}

function isSameRoute(one: Movement, other: Movement): boolean {
  return isSameAddress(one.from, other.from) && isSameAddress(one.to, other.to) && isSameAddress(one.token, other.token)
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

import type { Forecast } from '@windlass/interfaces/stream-status'
import { type Model, scoreTransactions } from '../models/model.ts'
import type { BlockSubject, FeatureSubject } from '../read/features/feature-subject.ts'
import { typedShare } from '../read/features/typed-payment.ts'
import { isBookkeeping } from '../read/transactions/system-transactions.ts'
import type { Label } from '../store/label.ts'
import { severities } from '../store/severity.ts'
import { State } from '../store/state.ts'
import type { Outcome } from './alert.ts'
import { AlertBudget } from './alert-budget.ts'
import { detailsOf } from './alert-details.ts'
import { ChainForecast } from './chain-forecast.ts'
import { type Evidence, isLarge, type Surroundings, weightOf } from './detectors/detector.ts'
import { detectors } from './detectors/detectors.ts'
import { amountText } from './detectors/words.ts'
import {
  type Finding,
  forecastKind,
  lessonKinds,
  modelFinding,
  modelKind,
  type ScoredByModel,
  withAttackerPayment,
} from './finding.ts'
import { isService } from './history/account.ts'
import { fullAddress } from './history/address.ts'
import { type Assets, type AssetsOfChain, assetsByChain, type Token } from './history/assets.ts'
import { AttackerPayments } from './history/attacker-payments.ts'
import { type ChainEvent, chainEventOf } from './history/chain-event.ts'
import { History } from './history/history.ts'
import { Holdings } from './history/holdings.ts'
import { Incidents } from './history/incidents.ts'
import { Repetitions } from './history/repetitions.ts'
import { type Report, Reports } from './history/reports.ts'
import { SeenTransactions } from './history/seen-transactions.ts'
import { type Theft, Thefts } from './history/thefts.ts'
import { beneficiaryOf, Lessons } from './lessons.ts'
import { withMatches } from './monitors/monitor-alert.ts'
import { type Match, Monitors, type Recovery } from './monitors/monitors.ts'
import type { Watch } from './monitors/watches.ts'
import { nextStepOf } from './next-steps.ts'
import { type NamedAddress, OwnAddresses } from './own-addresses.ts'
import { RankSketch } from './rank-sketch.ts'

export interface Analysis extends Outcome {
  /**
   * Share of recent transactions that were less suspicious, from 0 to 1. A first payment that a person entered manually
   * has a higher score, because victims of fraud make such payments; they are too frequent to raise alerts.
   */
  readonly score: number
  /** Score of the first model. */
  readonly modelScore: number
  /** The address that gained, if that is not the recipient of the transaction. A label names this address as the attacker. */
  readonly beneficiary?: string | undefined
}

export interface PipelineOptions {
  /** Alert budget for one day of chain time. */
  readonly alertsPerDay: number
  /** A pipeline has at most four models. Each scores every transaction, and the most suspicious result counts. */
  readonly models: readonly Model[]
  /** Maximum number of accounts in the history. */
  readonly accounts?: number | undefined
  /** Returns the present labels, and the same array as long as nothing changed. */
  readonly labels?: (() => readonly Label[]) | undefined
  /** Addresses of the user, whose alerts come first. */
  readonly ownAddresses?: readonly NamedAddress[] | undefined
  /** Tokens that alerts name and value, besides the common ones. */
  readonly tokens?: readonly Token[] | undefined
  /** The monitors of the user's contracts. */
  readonly watches?: readonly Watch[] | undefined
  /** Whether no block will leave the chain, so that none has to be undone. */
  readonly isFinal?: boolean
  /** Whether another consumer group stores the scores. */
  readonly isRulesOnly?: boolean
  /** Whether only monitors raise alerts. The other rules would misjudge a history that lacks most blocks. */
  readonly hasOnlyMonitors?: boolean
}

const defaultAccounts = 131_072

const maxModels = 4

const noAlert: Outcome & { readonly tail: number } = { alert: undefined, tail: 1 }

/** Suspicion that the score assigns to a first payment that was certainly entered manually, on a log10 scale. */
const suspicionOfTypedPayment = 4
const maxScoredSuspicion = 20

/** If this many other addresses did the same, the alert says so. */
const routineAddresses = 10

/**
 * Analyses the transactions of a chain in order, based on the history of each address.
 *
 * The pipeline is deterministic: the same transactions in the same order give the same results, in batches of any size.
 * It is synchronous and reads no clock.
 */
export class Pipeline {
  readonly #state: State
  readonly #history: History
  readonly #holdings: Holdings
  readonly #budget: AlertBudget
  readonly #forecast: ChainForecast
  readonly #ranks: readonly RankSketch[]
  readonly #incidents: Incidents
  readonly #reports: Reports
  readonly #thefts: Thefts
  readonly #attackerPayments: AttackerPayments
  #surroundings: readonly Surroundings[]
  readonly #seen: SeenTransactions
  readonly #scoreRanks: RankSketch
  readonly #labels: PipelineOptions['labels']
  readonly #ownAddresses: OwnAddresses
  readonly #assetsOf: AssetsOfChain
  /** The assets of the chain of the current transaction. */
  #assets: Assets
  readonly #monitors: Monitors | undefined
  readonly #multiSends: ReadonlySet<string>
  readonly #hasOnlyMonitors: boolean
  #lessons = Lessons.from([])
  #models: readonly Model[] = []
  /** Timestamp of the current transaction. */
  #atSeconds = 0

  constructor(options: PipelineOptions) {
    const { alertsPerDay, models, accounts = defaultAccounts, labels } = options
    const state = new State({ isFinal: options.isFinal ?? false })
    this.#state = state
    this.useModels(models)
    this.#labels = labels
    this.#hasOnlyMonitors = options.hasOnlyMonitors ?? false
    this.#ownAddresses = new OwnAddresses(options.ownAddresses, options.watches)
    this.#assetsOf = assetsByChain(options.tokens)
    this.#assets = this.#assetsOf(undefined)
    // Relations, holdings and counts take most of the memory. Beyond the default they grow with the square root.
    const active = Math.min(accounts, Math.ceil(Math.sqrt(accounts * defaultAccounts)))
    this.#history = new History(state, accounts, 2 * active)
    const repetitions = new Repetitions({ state, records: 2 * active })
    this.#budget = new AlertBudget({ state, alertsPerDay })
    this.#forecast = new ChainForecast({ state, alertsPerDay })
    this.#ranks = Array.from({ length: maxModels }, (_, index) => new RankSketch(state, `model-ranks-${index}`, 1))
    this.#incidents = new Incidents({ state })
    this.#reports = new Reports({ state, name: 'reports' })
    this.#seen = new SeenTransactions({ state, isRulesOnly: options.isRulesOnly })
    this.#holdings = new Holdings({ state, records: active })
    this.#scoreRanks = new RankSketch(state, 'score-ranks', maxScoredSuspicion)
    this.#monitors = options.watches?.length ? new Monitors(state, options.watches) : undefined
    this.#multiSends = new Set(
      options.watches?.flatMap(({ multiSend = [] }) => multiSend.map((one) => one.toLowerCase())),
    )
    this.#thefts = new Thefts(state)
    this.#attackerPayments = new AttackerPayments(state)
    this.#surroundings = detectors.map((_, topic) => ({
      history: this.#history,
      holdings: this.#holdings,
      thefts: this.#thefts,
      assets: this.#assets,
      hasOwnLoss: (event) => this.#ownAddresses.hasLoss(event),
      observedSeconds: () => this.#budget.observedSeconds,
      repeat: (address, kind = 0) => repetitions.add({ address, topic, kind, atSeconds: this.#atSeconds }),
    }))
  }

  /** Replaces the models from the next transaction on. */
  useModels(models: readonly Model[]): void {
    if (models.length > maxModels) throw new RangeError(`at most ${maxModels} models can be active`)
    this.#models = models
  }

  /**
   * Returns an analysis for each transaction. Blocks must be in chain order, also across calls.
   *
   * The analysis is `undefined` for a transaction that was analysed recently: producers deliver some twice.
   */
  analyze(subjects: readonly FeatureSubject[]): (Analysis | undefined)[] {
    if (this.#models.length === 0) throw new TypeError('the pipeline has no model')
    if (this.#labels !== undefined) this.#lessons = Lessons.from(this.#labels())
    const scored: ScoredByModel[] = this.#models.map((model, index) => ({
      model,
      ranks: this.#ranks[index] as RankSketch,
      ...scoreTransactions(model, subjects),
    }))
    return subjects.map((subject, row) => {
      const event = this.#eventOf(subject)
      this.#state.enter(event.block)
      if (!this.#seen.add(subject.transaction)) return undefined
      const unusual = this.#forecast.add(event)
      const deviation = unusual && { ...unusual, attackKind: forecastKind + unusual.kind }
      const attack = isBookkeeping(subject.transaction) ? undefined : this.#findAttack(event)
      const typed = this.#isFirstPayment(event) ? typedShare(subject.transaction) : 0
      const modelScore = scored[0]?.scores[row] as number
      const finding = attack ?? deviation ?? modelFinding(event, this.#history, { scored, row })
      const matches = this.#monitors?.inspect(event, this.#surroundings[0] as Surroundings) ?? []
      this.#history.add(event)
      this.#holdings.add(event)
      const outcome = this.#hasOnlyMonitors ? noAlert : this.#decide(finding, event)
      const { alert, withheld, assumedNew, folded } =
        matches.length === 0 ? outcome : withMatches(outcome, matches, this.#assets)
      const rank = 1 - this.#scoreRanks.add(Math.max(finding.suspicion, suspicionOfTypedPayment * typed))
      const score = alert === undefined ? rank : Math.max(rank, 1 - outcome.tail)
      return { score, alert, modelScore, withheld, assumedNew, folded, beneficiary: beneficiaryOf(event) }
    })
  }

  /** Applies the rules and monitors to a transaction, and leaves no trace of it. The pipeline must have analysed no block. */
  preview(subject: FeatureSubject): Pick<Outcome, 'alert'> & { readonly matches: readonly Match[] } {
    const event = this.#eventOf(subject)
    try {
      const attack = isBookkeeping(subject.transaction) ? undefined : this.#findAttack(event)
      const matches = this.#monitors?.inspect(event, this.#surroundings[0] as Surroundings) ?? []
      return { alert: attack && this.#decide(attack, event).alert, matches }
    } finally {
      this.#state.discardChanges()
    }
  }

  /** Returns the alert of monitors about a block as a whole. Must follow the analysis of its transactions. */
  analyzeBlock(subject: BlockSubject): Outcome & { readonly recoveries: readonly Recovery[] } {
    const event = this.#eventOf(subject)
    this.#state.enter(event.block)
    const matches = this.#monitors?.inspectBlock(event, this.#surroundings[0] as Surroundings, subject.isComplete)
    return {
      ...withMatches(noAlert, matches ?? [], this.#assets),
      recoveries: this.#monitors?.recoveriesIn(subject) ?? [],
    }
  }

  /** Makes a transaction the current one, and returns its effects. */
  #eventOf(subject: FeatureSubject): ChainEvent {
    this.#useAssets(this.#assetsOf(subject.transaction.chainId))
    const event = chainEventOf(subject, this.#assets, this.#multiSends)
    this.#atSeconds = event.atSeconds
    return event
  }

  #useAssets(assets: Assets): void {
    if (assets === this.#assets) return
    this.#assets = assets
    this.#surroundings = this.#surroundings.map((surroundings) => ({ ...surroundings, assets }))
  }

  /** Returns whether this is the first payment of the sender to this address, which is not a service. */
  #isFirstPayment({ sender, target, selector }: ChainEvent): boolean {
    if (target === undefined || selector !== '0x' || isService(this.#history.accountOf(target))) return false
    return (this.#history.relationOf(sender, target)?.paid ?? 0) === 0
  }

  #findAttack(event: ChainEvent): Finding | undefined {
    let found: Evidence | undefined
    let kind = 0
    for (let index = 0; index < detectors.length; index++) {
      const evidence = detectors[index]?.inspect(event, this.#surroundings[index] as Surroundings)
      if (evidence === undefined || weightOf(evidence) <= (found === undefined ? 0 : weightOf(found))) continue
      found = evidence
      kind = index
    }
    const ofRule = found && { ...found, detector: detectors[kind]?.name ?? '', attackKind: kind }
    const known = this.#lessons.recognise(event, this.#history, this.#assets)
    if (known === undefined) return ofRule
    const { actor, harm = 0, movement } = known
    const { atSeconds } = event
    const learned = { ...known, attackKind: lessonKinds[known.detector] }
    if (movement !== undefined) {
      const ranking = this.#attackerPayments.add({ payer: actor, harm, usd: this.#assets.usdOf(movement), atSeconds })
      return withAttackerPayment(ofRule, { ...learned, ...ranking })
    }
    if (ofRule === undefined) return learned
    // A similar call that was reported must not hide a new incident in the same transaction.
    const isReported = this.#reports.includes({ actor, harm, kind: learned.attackKind, atSeconds })
    return isReported || weightOf(ofRule) >= weightOf(learned) ? ofRule : learned
  }

  #decide(finding: Finding, event: ChainEvent): Outcome & { readonly tail: number } {
    const { actor, detector, suspicion, attackKind, explain } = finding
    const { atSeconds } = event
    const { isMuted, isConfirmed, isOrdinary } = this.#lessons.verdictOn(detector, actor)
    const own = this.#ownAddresses.involvedNames(finding, event)
    // Every transaction has a finding of a model, and most of them mean nothing.
    const isUrgent = attackKind !== undefined && (isConfirmed || own.length > 0)
    const harm = Math.min(severities.length - 1, (finding.harm ?? 0) + Number(own.length > 0))
    const report = { actor, kind: attackKind ?? modelKind, harm, atSeconds }
    const severity = severities[harm] ?? 'low'
    const theft = theftOf(finding, atSeconds)
    const isFurther = theft !== undefined && this.#thefts.isFurther(theft)
    const isLargeLoss = isLarge(finding) || isFurther
    const incident = isLargeLoss ? largeLossOf(report, finding) : report
    const isRepeat = () => finding.isRepeat ?? this.#reports.includes(incident)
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
      isLargeLoss,
      isReported: () => isMuted || finding.isHabit === true || (!isFurther && isRepeat()),
      atSeconds,
    })
    if (!isAlert) {
      if (attackKind === undefined) return { tail, alert: undefined }
      const reason = isMuted || isOrdinary ? 'label' : isRepeat() ? 'repeat' : 'budget'
      if (isWeak) this.#reports.ignore(report)
      if (finding.fallback !== undefined) return this.#decide(finding.fallback, event)
      return { tail, alert: undefined, withheld: { detector, severity, reason } }
    }
    // Who pays a known attacker is a victim, whose other money may be stolen next.
    if (detector !== 'known-attacker') this.#reports.add(report)
    if (theft !== undefined) this.#thefts.add(theft)
    if (isLargeLoss) this.#reports.add(incident)
    else if (attackKind !== undefined) this.#incidents.addAlert(attackKind, harm)
    const facts = [explain((amount) => amountText(amount, this.#assets)).replace(/\.$/, '')]
    if (addresses > routineAddresses) facts.push(`${addresses - 1} other addresses raised the same suspicion before`)
    const concerned = own.length > 0 ? own : this.#ownAddresses.monitoredNames(finding)
    for (const name of concerned) facts.push(`this concerns your ${name}`)
    const alert = {
      severity,
      detector,
      explanation: `${facts.join('; ')}.`,
      nextStep: nextStepOf(detector),
      own: concerned.length > 0 ? concerned : undefined,
      isWorse: finding.isWorse || undefined,
      ...detailsOf(finding, this.#assets),
    }
    const { address, harm: harmIfNew = 0 } = finding.assumedNew ?? {}
    return { tail, alert, assumedNew: address && { address: fullAddress(address), harm: harmIfNew } }
  }

  /** Latest forecasts and values for the whole chain. */
  get forecasts(): readonly Forecast[] {
    return this.#forecast.latest
  }

  /**
   * Undoes all blocks above `block`, after a reorganisation.
   *
   * @throws CodedError `DETECT_REVERT_TOO_DEEP`; nothing is undone then.
   */
  revertTo(block: bigint): void {
    this.#state.revertTo(Number(block))
  }

  /** Returns the complete state. Store it together with the corresponding position in the source. */
  snapshot(): Uint8Array {
    return this.#state.snapshot()
  }

  /**
   * Restores the state of a snapshot.
   *
   * @throws CodedError `DETECT_SNAPSHOT_INVALID`; the pipeline is unchanged then.
   */
  restore(snapshot: Uint8Array): void {
    this.#state.restore(snapshot)
  }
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

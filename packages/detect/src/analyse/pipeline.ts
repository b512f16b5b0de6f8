import { isAtLeast } from '@windlass/interfaces/alert-choice'
import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import type { Forecast } from '@windlass/interfaces/stream-status'
import { type Model, scoreTransactions } from '../models/model.ts'
import { type BlockSubject, type FeatureSubject, runsOfBlocks } from '../read/features/feature-subject.ts'
import { typedShare } from '../read/features/typed-payment.ts'
import { isBookkeeping } from '../read/transactions/system-transactions.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import type { Label } from '../store/label.ts'
import type { AlertDetails } from '../store/scored-transaction.ts'
import { readSnapshot } from '../store/snapshot.ts'
import { State } from '../store/state.ts'
import type { Outcome } from './alert.ts'
import { storedPayments } from './alert-details.ts'
import { ChainForecast } from './chain-forecast.ts'
import { currentSnapshot } from './conversions/current-snapshot.ts'
import { isLarge } from './detectors/detector.ts'
import { ruleNumbers } from './detectors/rule-numbers.ts'
import { type Finding, modelFinding, type ScoredByModel } from './finding.ts'
import { Habits } from './habits/habits.ts'
import { aboutRecipient, withLimit } from './habits/limit-alert.ts'
import { withPayment } from './habits/payments.ts'
import { unspendableTransfer } from './habits/unspendable-transfer.ts'
import type { Outflow } from './habits/unusual-outflow.ts'
import { unusualPayment } from './habits/unusual-payment.ts'
import { isService } from './history/account.ts'
import type { Address } from './history/address.ts'
import type { Assets, IsStackChain, Token } from './history/assets.ts'
import { type ChainEvent, chainEventOf } from './history/chain-event.ts'
import { ChainPrices } from './history/chain-prices.ts'
import { History } from './history/history.ts'
import { SeenTransactions } from './history/seen-transactions.ts'
import { beneficiaryOf, Lessons } from './lessons.ts'
import { ownPaymentsIn } from './losses/own-payments.ts'
import { withMatches } from './monitors/monitor-alert.ts'
import { type Match, Monitors, type Recovery } from './monitors/monitors.ts'
import { controlWatches, type Watch } from './monitors/watches.ts'
import { allOwnAddresses, OwnAddresses, type OwnEntry } from './own-addresses.ts'
import { OwnWallets } from './own-wallets.ts'
import { RankSketch } from './rank-sketch.ts'
import { Rules } from './rules.ts'
import { CountedTransactions } from './seeding/counted-transactions.ts'

export interface Analysis extends Outcome, Pick<AlertDetails, 'payments'> {
  /** The transaction with its payment, as the models saw it. */
  readonly subject: FeatureSubject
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

/** What a pipeline would make of a transaction. */
export interface Preview extends Pick<Analysis, 'subject' | 'alert'> {
  readonly matches: readonly Match[]
  /** Whether an own address pays that has neither a record nor a set limit. */
  readonly lacksRecord?: boolean | undefined
}

/** A new transaction that the models have yet to score. */
interface Described {
  readonly event: ChainEvent
  readonly subject: FeatureSubject
  /** Whether a file has already added it to the history. */
  readonly isSeeded: boolean
  readonly teachesNothing: boolean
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
  readonly ownAddresses?: readonly OwnEntry[] | undefined
  /** Tokens that alerts name and value, besides the common ones. */
  readonly tokens?: readonly Token[] | undefined
  readonly isStackChain?: IsStackChain | undefined
  /** The monitors of the user's contracts. */
  readonly watches?: readonly Watch[] | undefined
  /** Whether no block will leave the chain, so that none has to be undone. */
  readonly isFinal?: boolean
  /** Whether another consumer group stores the scores. */
  readonly isRulesOnly?: boolean
  /** Whether only monitors raise alerts. The other rules would misjudge a history that lacks most blocks. */
  readonly hasOnlyMonitors?: boolean
  /** Whether own addresses get no watch for their control, because the user has chosen some monitors. */
  readonly ignoresOwnControl?: boolean
}

const defaultAccounts = 131_072

const maxModels = 4

/** A preview has no budget that holds back weak evidence about strangers, so that needs this suspicion. */
const minPreviewSuspicion = 4

const noAlert: Outcome & { readonly tail: number } = { alert: undefined, tail: 1 }

/** Suspicion that the score assigns to a first payment that was certainly entered manually, on a log10 scale. */
const suspicionOfTypedPayment = 4
const maxScoredSuspicion = 20

/**
 * Analyses the transactions of a chain in order, based on the history of each address.
 *
 * The pipeline is deterministic: the same transactions in the same order give the same results, in batches of any size.
 * It is synchronous and reads no clock.
 */
export class Pipeline {
  readonly counted: CountedTransactions
  readonly prices: ChainPrices
  readonly wallets: OwnWallets
  readonly #state: State
  readonly #own: OwnAddresses
  readonly #activeAccounts: number
  readonly #habits: Habits
  readonly #history: History
  readonly #rules: Rules
  readonly #forecast: ChainForecast
  readonly #ranks: readonly RankSketch[]
  readonly #seen: SeenTransactions
  readonly #scoreRanks: RankSketch
  readonly #labels: PipelineOptions['labels']
  /** The assets of the chain of the current transaction. */
  #assets: Assets
  readonly #monitors: Monitors | undefined
  readonly #multiSends: ReadonlySet<string>
  readonly #hasOnlyMonitors: boolean
  #models: readonly Model[] = []

  constructor(options: PipelineOptions) {
    const { alertsPerDay, models, accounts = defaultAccounts, labels } = options
    const state = new State({ isFinal: options.isFinal ?? false })
    this.#state = state
    this.useModels(models)
    this.#labels = labels
    this.#hasOnlyMonitors = options.hasOnlyMonitors ?? false
    this.prices = new ChainPrices(state, options.tokens, options.isStackChain)
    this.#assets = this.prices.assetsOf(undefined)
    // Relations, holdings and counts take most of the memory. Beyond the default they grow with the square root.
    const active = Math.min(accounts, Math.ceil(Math.sqrt(accounts * defaultAccounts)))
    this.#history = new History(state, accounts, 2 * active)
    const own = new OwnAddresses(options.ownAddresses, options.watches)
    this.#rules = new Rules({ state, history: this.#history, records: active, alertsPerDay, own, assets: this.#assets })
    this.#own = own
    this.#activeAccounts = active
    this.#habits = new Habits(state, active)
    this.counted = new CountedTransactions(state)
    this.#forecast = new ChainForecast({ state, alertsPerDay, isFile: options.isFinal })
    this.#ranks = Array.from({ length: maxModels }, (_, index) => new RankSketch(state, `model-ranks-${index}`, 1))
    this.#seen = new SeenTransactions({ state, isRulesOnly: options.isRulesOnly })
    this.#scoreRanks = new RankSketch(state, 'score-ranks', maxScoredSuspicion)
    const { watches = [] } = options
    const ofOwn = controlWatches(options.ignoresOwnControl ? [] : own.listed, watches)
    this.#monitors = watches.length + ofOwn.size > 0 ? new Monitors(state, watches, ofOwn) : undefined
    const folding = this.#monitors?.folding
    this.wallets = new OwnWallets({ state, own, rules: this.#rules, recipients: active, folding })
    this.#multiSends = new Set(
      options.watches?.flatMap(({ multiSend = [] }) => multiSend.map((one) => one.toLowerCase())),
    )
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
    this.#readLabels()
    const analyses: (Analysis | undefined)[] = []
    // Changes are undone by block, so the habits must not run ahead into the next one.
    for (const run of runsOfBlocks(subjects)) {
      const described = run.map((subject) => this.#describe(subject))
      const fresh = described.filter((one) => one !== undefined).map(({ subject }) => subject)
      const scored: ScoredByModel[] = this.#models.map((model, index) => ({
        model,
        ranks: this.#ranks[index] as RankSketch,
        ...scoreTransactions(model, fresh),
      }))
      let row = 0
      for (const one of described) analyses.push(one && this.#judge(one, scored, row++))
    }
    return analyses
  }

  #describe(read: FeatureSubject): Described | undefined {
    const event = this.#eventOf(read)
    this.#state.enter(event.block)
    if (!this.#seen.add(read.transaction)) return undefined
    const isSeeded = !this.counted.addLive(read.transaction)
    const teachesNothing = isSeeded || this.#rules.lessons.isAttack(read.transaction.hash)
    const subject = teachesNothing ? this.#state.tentatively(() => this.#addPayments(event)) : this.#addPayments(event)
    return { event, subject, isSeeded, teachesNothing }
  }

  #judge(
    { event, subject, isSeeded, teachesNothing }: Described,
    scored: readonly ScoredByModel[],
    row: number,
  ): Analysis {
    const { transaction, payment } = subject
    this.#useAssetsOf(transaction)
    const { surroundings, party } = this.#rules
    const { model, scores } = scored[0] as ScoredByModel
    const unusual = this.#forecast.add(event)
    const deviation = unusual && { ...unusual, attackKind: ruleNumbers[unusual.detector] }
    const paid = ownPaymentsIn(event, party)
    const addToWallets = () =>
      [this.wallets.addApprovals(event), this.wallets.addOutflows(event, 'live', paid)] as const
    const [approvals, outflow] = teachesNothing ? this.#state.tentatively(addToWallets) : addToWallets()
    const attack = isBookkeeping(transaction)
      ? undefined
      : this.#rules.find(event, [unusualPayment({ model, payment }, event, surroundings), outflow?.finding])
    const typed = this.#isFirstPayment(event) ? typedShare(transaction) : 0
    const modelScore = scores[row] as number
    const finding = attack ?? deviation ?? modelFinding(event, this.#history, { scored, row, payment })
    const matches = this.#monitors?.inspect(event, surroundings) ?? []
    if (!isSeeded) this.#rules.learn(event, attack)
    const decided = this.#hasOnlyMonitors ? noAlert : this.#rules.decide(finding, event)
    const outcome =
      outflow && !this.#hasOnlyMonitors ? { ...decided, ...this.#withLimit(decided, outflow, event) } : decided
    if (!teachesNothing && outcome.alert && isAtLeast(outcome.alert.severity, 'high')) outflow?.markPaged()
    const approved = this.wallets.withFindings(outcome, this.#hasOnlyMonitors ? [] : approvals, event)
    const matched = matches.length === 0 ? approved : withMatches(approved, matches, this.#assets)
    const { alert, withheld, assumedNew, folded } = this.wallets.withUnannounced(matched, event, paid)
    const rank = 1 - this.#scoreRanks.add(Math.max(finding.suspicion, suspicionOfTypedPayment * typed))
    const score = alert === undefined ? rank : Math.max(rank, 1 - outcome.tail)
    const beneficiary = beneficiaryOf(event)
    const payments = storedPayments(paid.payments, event, party)
    return { subject, score, alert, modelScore, withheld, assumedNew, folded, beneficiary, payments }
  }

  #withLimit(outcome: Outcome, { limit, notice, finding = notice }: Outflow, event: ChainEvent): Outcome {
    return withLimit(outcome, limit, finding && this.#rules.alertOf(finding, event))
  }

  /** Adds a past transaction to the history, and raises no alert. Returns `false` if the history has it already. */
  seed(transaction: Transaction, isMarkedAsAttack: boolean): boolean {
    if (!this.counted.addSeeded(transaction)) return false
    this.#readLabels()
    const event = this.#eventOf({ transaction })
    const isAttack = isMarkedAsAttack || this.#rules.lessons.isAttack(transaction.hash)
    if (!isAttack) {
      this.#addPayments(event)
      this.wallets.addApprovals(event)
      this.wallets.addOutflows(event, 'past')
    }
    // A past payment to a look-alike must not make it trusted.
    const found = this.#state.tentatively(() => this.#rules.find(event))
    this.#rules.learn(event, found && aboutRecipient.has(found.detector) ? found : undefined, isAttack)
    return true
  }

  /** Judges a transaction as if it came next, and leaves no trace of it. Neither the budget nor an earlier alert hides a finding. */
  preview(read: FeatureSubject): Preview {
    this.#readLabels()
    const event = this.#eventOf(read)
    return this.#state.tentatively(() => {
      const subject = this.#addPayments(event)
      const asNext = { ...event, atSeconds: this.#nextSeconds(event.atSeconds) }
      const outflow = this.wallets.addOutflows(asNext, 'preview')
      const attack = isBookkeeping(read.transaction) ? undefined : this.#rules.find(event)
      const matches = this.#monitors?.inspect(event, this.#rules.surroundings) ?? []
      const isShown = attack !== undefined && this.#isWorthShowing(attack) && !this.#rules.isDismissed(attack, event)
      const found = { alert: isShown ? this.#rules.alertOf(attack, event) : undefined }
      const limited = outflow ? this.#withLimit(found, outflow, event) : found
      const held = [unspendableTransfer(event, this.#assets) ?? [], this.wallets.addApprovals(asNext)].flat()
      const { alert } = this.wallets.withFindings(limited, held, event)
      return { subject, alert, matches, lacksRecord: outflow?.isJudgedAlone }
    })
  }

  #isWorthShowing(finding: Finding): boolean {
    if (aboutRecipient.has(finding.detector) || finding.losses?.some(({ from }) => this.#own.has(from))) return true
    // A hot wallet shows harmless patterns all day, such as payments to many new addresses.
    if (!finding.harm && this.#own.has(finding.actor)) return false
    return isLarge(finding) || finding.suspicion >= minPreviewSuspicion
  }

  /** Returns the part of the history that is about own and monitored addresses, for {@link restore}. */
  extractProfiles(): ReturnType<State['extract']> {
    const isKept = (address: Address) => this.#own.has(address) || this.wallets.payers.knows(address)
    return this.#state.extract((head, tail) => head === allOwnAddresses.head || isKept({ head, tail }))
  }

  #addPayments(event: ChainEvent): FeatureSubject {
    return withPayment(event, this.#assets, {
      habits: this.#habits,
      own: this.#own,
      payers: this.wallets.payers,
      history: this.#history,
      lessons: this.#rules.lessons,
    })
  }

  /** Returns the earliest time of the next block. Limits follow the time of the chain, which may be ahead of a clock. */
  #nextSeconds(clockSeconds: number): number {
    return Math.max(clockSeconds, this.#forecast.latestBlockSeconds)
  }

  /** Returns the daily limits of each entry of the own addresses for its next payment. */
  limitsAt(clockSeconds: number, chainId: number | undefined): Omit<AddressLimits, 'source'>[] {
    this.#readLabels()
    return this.wallets.limitsAt(this.#nextSeconds(clockSeconds), this.prices.assetsOf(chainId))
  }

  #readLabels(): void {
    if (this.#labels !== undefined) this.#rules.lessons = Lessons.from(this.#labels())
  }

  /** Returns the alert of monitors about a block as a whole. Must follow the analysis of its transactions. */
  analyzeBlock(subject: BlockSubject): Outcome & { readonly recoveries: readonly Recovery[] } {
    const event = this.#eventOf(subject)
    this.#state.enter(event.block)
    const matches = this.#monitors?.inspectBlock(event, this.#rules.surroundings, subject.isComplete)
    return {
      ...withMatches(noAlert, matches ?? [], this.#assets),
      recoveries: this.#monitors?.recoveriesIn(subject) ?? [],
    }
  }

  /** Makes a transaction the current one, and returns its effects. */
  #eventOf(subject: FeatureSubject): ChainEvent {
    this.#useAssetsOf(subject.transaction)
    return chainEventOf(subject, this.#assets, this.#multiSends)
  }

  #useAssetsOf({ chainId }: Transaction): void {
    this.#assets = this.prices.assetsOf(chainId)
    this.#rules.useAssets(this.#assets)
  }

  /** Returns whether this is the first payment of the sender to this address, which is not a service. */
  #isFirstPayment({ sender, target, selector }: ChainEvent): boolean {
    if (target === undefined || selector !== '0x' || isService(this.#history.accountOf(target))) return false
    return (this.#history.relationOf(sender, target)?.paid ?? 0) === 0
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
    this.#state.restore(currentSnapshot(readSnapshot(snapshot), this.#own, this.#activeAccounts))
    this.wallets.afterRestore(this.#forecast.latestBlockSeconds)
  }
}

import { forecastSeriesSchema } from '@windlass/interfaces/stream-status'
import type { Label } from '../store/label.ts'
import { type LabelledTransaction, labelledTransaction } from './conversions/labelled-transaction.ts'
import { type Evidence, harmOfUsd, isSentByService, lossLevels, type Surroundings } from './detectors/detector.ts'
import { isService } from './history/account.ts'
import { type Address, fullAddress, isSameAddress, parseAddress, shortAddress } from './history/address.ts'
import type { Assets } from './history/assets.ts'
import { isTokenCall } from './history/calls.ts'
import { type ChainEvent, isDust, mayTrade } from './history/chain-event.ts'
import { largestOf, onlyGains, type Party, partyIn } from './history/ledger.ts'
import type { Approval, Movement, Payment } from './history/movement.ts'
import { Allowances, allowanceFactor, hasUnknownRecipients } from './losses/allowances.ts'
import { LabelledDays } from './losses/labelled-days.ts'
import { payerRoleOf } from './losses/payments.ts'

/** An address with more payers is an exchange or a pool, which the money of a thief passes like that of others. */
const maxPayers = 50
/** After this many dismissed alerts of a kind, and three for each confirmed one, the kind counts as ordinary. */
const minDismissed = 3
const dismissedForConfirmed = 3

const attackerRoles: ReadonlySet<string> = new Set(['thief', 'look-alike', 'attacker', 'borrower'])
const sparedRoles: ReadonlySet<string> = new Set(['token', 'victim'])
/** These name bots, mixers and their users, whose other payments are no thefts. Forecasts name no attacker. */
const nuisances: ReadonlySet<string | undefined> = new Set([
  'sandwich',
  'dusting',
  'wash-trading',
  'mixer-deposit',
  'mixer-withdrawal',
  ...forecastSeriesSchema.options,
])

const monitorsStay = 'A label never mutes a monitor: change its condition or its `expectedRecipients`.'

/** How labels change the alerts of one kind about one address. */
interface Verdict {
  /** Whether such an alert about this address was dismissed, and the label is not limited to a loss. */
  readonly isMuted: boolean
  /** Whether an alert of this kind was confirmed: the next one is raised whatever was spent. */
  readonly isConfirmed: boolean
  /** Whether most alerts of this kind were dismissed: the next one is raised only if others leave room. */
  readonly isOrdinary: boolean
}

interface Recognised extends Evidence {
  readonly detector: 'known-attacker' | 'similar-attack'
}

const learned = new WeakMap<readonly Label[], Lessons>()

/** What the detector learns from labels at once, without a training. */
export class Lessons {
  readonly labelledDays = new LabelledDays()
  readonly #muted = new Set<string>()
  readonly #allowances = new Allowances()
  readonly #attacks = new Set<string>()
  /** Attackers whose tracking a dismissal has ended. The user's own payments to them are still reported. */
  readonly #cleared = new Map<number, Address>()
  /** A known attacker is confirmed by its label. */
  readonly #kinds = new Map([['known-attacker', { confirmed: 1, dismissed: 0 }]])
  readonly #attackers = new Map<number, Address>()
  /** Functions that confirmed attacks called, with the length of their calldata and the contracts. */
  readonly #calls = new Map<number, { readonly length: number; readonly contracts: Set<string | null> }>()

  /** Learns once from each list of labels. */
  static from(labels: readonly Label[]): Lessons {
    const lessons = learned.get(labels) ?? new Lessons(labels)
    learned.set(labels, lessons)
    return lessons
  }

  private constructor(labels: readonly Label[]) {
    const ofTransactions = labels.flatMap(({ label, transaction }) =>
      transaction.isBlock ? [] : { label, transaction: labelledTransaction(transaction) },
    )
    for (const { label, transaction } of ofTransactions) {
      this.labelledDays.add(label, transaction)
      this.#countKind(transaction.detector, label === 'benign' ? 'dismissed' : 'confirmed')
      if (label === 'benign') this.#allow(transaction)
      else this.#track(transaction)
    }
    // A dismissal prevails over a confirmation, whichever came first.
    for (const { label, transaction } of ofTransactions) if (label === 'benign') this.#endTracking(transaction)
  }

  #countKind(detector: string | undefined, answer: 'confirmed' | 'dismissed'): void {
    if (detector === undefined) return
    const kind = this.#kinds.get(detector) ?? { confirmed: 0, dismissed: 0 }
    kind[answer]++
    this.#kinds.set(detector, kind)
  }

  /** Allows the payments of a dismissed alert and, unless it was about a loss, mutes its kind for its addresses. */
  #allow(transaction: LabelledTransaction): void {
    for (const payment of transaction.payments) this.#allowances.add(payment)
    if (isLimitedToLoss(transaction)) return
    const { detector, from, to, addresses = [] } = transaction
    // The address that acts may be neither the sender nor the recipient, as in a transfer of tokens.
    for (const address of [from, to, ...addresses.filter(isInFull).map((one) => one.address)])
      if (address !== null) this.#muted.add(keyOf(parseAddress(address), detector))
  }

  /** Tracks the attackers of a confirmed attack, and the function that they called. */
  #track(transaction: LabelledTransaction): void {
    this.#attacks.add(transaction.hash)
    const attackers = attackersOf(transaction).map((address) => parseAddress(address))
    for (const attacker of attackers) this.#attackers.set(attacker.tail, attacker)
    const { selector, calldata_bytes: length } = transaction.features ?? {}
    if (attackers.length === 0 || selector === undefined || length === undefined) return
    const contracts = this.#calls.get(selector)?.contracts ?? new Set()
    this.#calls.set(selector, { length, contracts: contracts.add(transaction.to) })
  }

  /** Ends the tracking that a dismissal refutes: its function is in ordinary use, or its address has honest business. */
  #endTracking(transaction: LabelledTransaction): void {
    this.#calls.delete(transaction.features?.['selector'] ?? Number.NaN)
    const attacker = clearedBy(transaction)
    const address = attacker === undefined ? undefined : parseAddress(attacker)
    if (address && this.#attackers.delete(address.tail)) this.#cleared.set(address.tail, address)
  }

  /** Returns whether a label marks an address as an attacker, and no dismissal has cleared it. */
  tracks(address: Address): boolean {
    return isSameAddress(address, this.#attackers.get(address.tail))
  }

  isAttack(hash: string): boolean {
    return this.#attacks.size > 0 && this.#attacks.has(hash)
  }

  /** Returns how much of an asset benign labels let a payer send to a recipient in a day. An attacker gets nothing. */
  allowanceOf(payment: Omit<Payment, 'amount'>, assets: Assets): number {
    return this.tracks(payment.to) ? 0 : allowanceFactor * this.#allowances.largest(payment, assets)
  }

  /** Returns the largest amount of an asset that a payer has sent to anyone in a transaction with a benign label. */
  largestDismissed({ from, token }: Movement, assets: Assets): number {
    return this.#allowances.largest({ from, token }, assets)
  }

  verdictOn(detector: string, actor: Address): Verdict {
    const { confirmed, dismissed } = this.#kinds.get(detector) ?? { confirmed: 0, dismissed: 0 }
    return {
      isMuted: this.#muted.size > 0 && this.#muted.has(keyOf(actor, detector)),
      isConfirmed: confirmed > 0 && dismissed <= dismissedForConfirmed * confirmed,
      isOrdinary: dismissed >= Math.max(minDismissed, dismissedForConfirmed * confirmed + 1),
    }
  }

  /** Recognises a confirmed attacker, or a stranger who calls the same contract as a confirmed attack did. */
  recognise(event: ChainEvent, { history, assets, isOwn, isListed }: Surroundings): Recognised | undefined {
    if (this.#attackers.size + this.#cleared.size === 0) return undefined
    const { sender, target, selector, subject, movements } = event
    const isAttacker = (address: Address, isLabelled = this.tracks(address)) => {
      if (!isLabelled || isListed(address)) return false
      const account = history.accountOf(address)
      return account.senders <= maxPayers && !isService(account)
    }
    const isToAttacker = ({ from, to }: Movement) =>
      isAttacker(to) || (isOwn(from) && isAttacker(to, isSameAddress(to, this.#cleared.get(to.tail))))
    const payments = movements.filter((one) => {
      // Anyone can send dust, or log a transfer of a worthless token in the name of another address.
      const isPaidBy = isAttacker(one.from) && (isSameAddress(one.from, sender) || Boolean(assets.usdOf(one)))
      const isInvolved = isToAttacker(one) || isPaidBy
      return isInvolved && !isDust(one, event)
    })
    const movement = largestOf(payments, (one) => assets.usdOf(one) ?? lossLevels.theft)
    if (movement !== undefined) {
      const { from, to, token } = movement
      const attacker = isToAttacker(movement) ? to : from
      const usd = token && assets.usdOf(movement)
      return {
        detector: 'known-attacker',
        actor: from,
        suspicion: 6,
        harm: usd === undefined ? 2 : Math.min(2, harmOfUsd(usd)),
        roles: { attacker, sender: from, recipient: to, token },
        movement,
        explain: (amountText) =>
          `${shortAddress(from)} sent ${amountText(movement)} to ${shortAddress(to)}; ${shortAddress(attacker)} took part in a confirmed attack.`,
      }
    }
    // A worthless token can log an approval in the name of any address.
    const approval = event.approvals
      .filter(({ owner, spender, amount, control }) => amount > 0 && !control && isOwn(owner) && isAttacker(spender))
      .find((one) => isSameAddress(one.owner, sender) || assets.usdOf(one))
    if (approval !== undefined) return approvalOfAttacker(approval)
    // A theft by a plain transfer of tokens does not make all transfers suspicious.
    const call = mayTrade(event) ? this.#calls.get(Number(selector)) : undefined
    if (call === undefined || target === undefined || history.relationOf(sender, target) !== undefined) return undefined
    const { to, logs } = subject.transaction
    // Many contracts have a function of the same name, and most callers of a popular contract are its users.
    if (!call.contracts.has(to) || isSentByService(event, history)) return undefined
    const caller = partyIn(event.ledger, sender)
    const isOrdinary = logs === undefined ? history.accountOf(target).calls > maxPayers : !(caller && onlyGains(caller))
    if (isOrdinary || caller?.changes.some(({ amount }) => amount < 0)) return undefined
    const bytes = ((subject.transaction.input ?? '0x').length - 2) / 2
    if (Math.abs(Math.log2(1 + bytes) - call.length) > 1e-3) return undefined
    return {
      detector: 'similar-attack',
      actor: sender,
      suspicion: 3,
      harm: 1,
      roles: { attacker: sender, contract: target },
      explain: () => `${shortAddress(sender)} called ${shortAddress(target)} in the same way as a confirmed attack.`,
    }
  }
}

function approvalOfAttacker({ owner, spender, token }: Approval): Recognised {
  return {
    detector: 'known-attacker',
    actor: owner,
    suspicion: 6,
    harm: 2,
    roles: { attacker: spender, victim: owner, token },
    explain: () =>
      `${shortAddress(owner)} approved ${shortAddress(spender)}, which took part in a confirmed attack, to spend its tokens.`,
  }
}

/** Returns what each of some labels changes among `all`, in words. `own` are the user's listed addresses, in lower case. */
export function lessonsOf(
  labels: readonly Label[],
  all = labels,
  own: readonly string[] = [],
): { readonly hash: string; readonly text: string }[] {
  const lessons = Lessons.from(all)
  return labels.map(({ hash, label, transaction: stored }) => {
    const transaction = labelledTransaction(stored)
    const { detector, from, isBlock, monitors } = transaction
    if (isBlock) return { hash, text: `The alert names no transaction, so no address is tracked. ${monitorsStay}` }
    const kind = detector === undefined ? undefined : lessons.verdictOn(detector, parseAddress(from))
    if (label === 'attack') {
      const attackers = attackersOf(transaction).filter((address) => !own.includes(address))
      const { tracked, cleared } = Object.groupBy(attackers, (address) =>
        lessons.tracks(parseAddress(address)) ? 'tracked' : 'cleared',
      )
      const facts = [
        tracked && `Payments from and to ${tracked.join(' or ')} and similar calls raise alerts.`,
        cleared && `A benign label has ended the tracking of ${cleared.join(' and ')}.`,
        !tracked && !cleared && monitors && 'No other address gained anything, so none is tracked.',
        kind?.isConfirmed &&
          detector !== 'monitor' &&
          !detector?.startsWith('model-') &&
          `Alerts of the kind ${detector} are raised whatever the budget.`,
      ]
      return { hash, text: facts.filter(Boolean).join(' ') || 'An example of an attack for the next model.' }
    }
    const attacker = clearedBy(transaction)
    const facts = [
      dismissalText(transaction),
      attacker &&
        `This ends all tracking of ${attacker}, except for your own payments to it; remove the label to resume it.`,
      kind?.isOrdinary &&
        detector !== 'monitor' &&
        'Alerts of this kind about others are raised only if there is room.',
      (monitors || detector === 'monitor') && monitorsStay,
    ]
    return { hash, text: facts.filter(Boolean).join(' ') }
  })
}

/** Says which alerts a benign label prevents. */
function dismissalText(transaction: LabelledTransaction): string {
  const { detector, from } = transaction
  const [first, ...others] = transaction.payments
  if (detector !== 'excess-fee' && transaction.payments.some(hasUnknownRecipients))
    return 'The recipients of its coins are unknown without callTraces, so the daily limit still applies to such payments.'
  if (first && (detector === undefined || detector === 'monitor' || isLimitedToLoss(transaction))) {
    const amount = (allowanceFactor * Number(first.amount)).toLocaleString('en', { maximumSignificantDigits: 6 })
    const more = others.length > 0 ? ` Its other payments are covered in the same way.` : ''
    const returned = first.returns?.map(({ name, token }) => name ?? token).join(' or ')
    const terms = `${returned ? ` in exchange for ${returned}` : ''}${first.via ? ` through ${first.via}` : ''}`
    return `No rule reports a loss if ${first.from} pays ${first.to} up to ${amount} ${first.name ?? `units of ${first.token}`} a day${terms}.${more}`
  }
  if (detector === undefined) return 'An example of an ordinary transaction for the next model.'
  if (detector === 'monitor') return 'Only this alert is dismissed.'
  return `${from} and its recipient raise no ${detector} alerts. This hides no loss of your own addresses.`
}

function isLoss({ detector, addresses = [] }: LabelledTransaction): boolean {
  return addresses.some(({ role }) => role === payerRoleOf(detector))
}

/** Returns whether a benign label covers only its payments. A collector is dismissed for all who pay it, except the user. */
function isLimitedToLoss(transaction: LabelledTransaction): boolean {
  return transaction.detector !== 'collector' && isLoss(transaction) && transaction.payments.length > 0
}

/** Returns the attacker whose tracking ends if this alert is dismissed. */
function clearedBy({ detector, addresses = [] }: LabelledTransaction): string | undefined {
  return detector === 'known-attacker' ? addresses.find(({ role }) => role === 'attacker')?.address : undefined
}

/** Returns the addresses that a confirmed attack puts under watch. For a pool or router, those are the recipients of its proceeds. */
function attackersOf(transaction: LabelledTransaction): string[] {
  const { payments = [] } = transaction
  const attackers = suspectsOf(transaction).flatMap((suspect) => {
    const routed = payments.filter(({ via }) => via === suspect)
    return routed.length === 0 ? suspect : routed.filter((one) => !hasUnknownRecipients(one)).map(({ to }) => to)
  })
  return [...new Set(attackers)]
}

/** Returns the addresses that seem to have gained from an attack. The caller of a monitored contract may be its owner. */
function suspectsOf(transaction: LabelledTransaction): string[] {
  const { detector, monitors, beneficiary, matches = [], addresses = [], payments = [] } = transaction
  if (monitors === undefined && detector !== 'monitor') {
    const hasThief = ['victim', 'thief'].every((wanted) => addresses.some(({ role }) => role === wanted))
    // A thief may have the loot sent to another address, but the largest gainer may be the pool of an ordinary deposit.
    const gainer = payments.some(({ to, kind }) => to === beneficiary && kind !== undefined) ? undefined : beneficiary
    const recipient = hasThief ? (addresses.find(({ role }) => role === 'recipient')?.address ?? gainer) : undefined
    const isSpared = (one: string) => addresses.some(({ address, role }) => address === one && sparedRoles.has(role))
    return [attackerOf(transaction), recipient].flatMap((one) => (one && !isSpared(one) ? one : []))
  }
  const named = addresses.filter(isInFull).filter(({ role }) => role === 'recipient' || attackerRoles.has(role))
  const gainers = named.length > 0 ? named.map(({ address }) => address) : [beneficiary ?? []].flat()
  return gainers.filter((gainer) => !matches.some(({ address }) => address === gainer))
}

/** Victims pay a thief; a thief calls a contract. Returns `undefined` if the alert names a victim only. */
function attackerOf(transaction: LabelledTransaction): string | undefined {
  const { detector, from, to, value, features, beneficiary, addresses = [] } = transaction
  if (nuisances.has(detector)) return undefined
  const isAttacker = (role: string) => attackerRoles.has(role) || (detector === 'fan-out' && role === 'sender')
  const known = addresses.filter(isInFull).find(({ role }) => isAttacker(role))
  if (known !== undefined) return known.address
  if (addresses.some(({ role }) => role === 'victim')) return undefined
  if (beneficiary !== undefined) return beneficiary
  // A row of a table of transfers has neither calldata nor a value, and is addressed to its token.
  if (to !== null && (features?.['calldata_bytes'] ?? 0) === 0) return value === '0' ? undefined : to
  // If nobody is known to have got the tokens, their sender is the victim.
  return isTokenCall(`0x${(features?.['selector'] ?? 0).toString(16).padStart(8, '0')}`) ? undefined : from
}

/** Returns who got most and gave nothing, or was given the right to take tokens; `undefined` for a plain payment. */
export function beneficiaryOf(event: ChainEvent): string | undefined {
  const { ledger, movements, approvals, sender, target, selector } = event
  const isPlain = movements.every(({ from, token }) => token === undefined && isSameAddress(from, sender))
  if (selector === '0x' && target !== undefined && isPlain && approvals.length === 0) return undefined
  // Some tokens keep a fee for themselves.
  const isToken = ({ address, changes }: Party) => changes.some(({ token }) => isSameAddress(token, address))
  const winner = largestOf(ledger, (party) => (onlyGains(party) && !isToken(party) ? 1 + party.gainedUsd : 0))?.address
  const address = winner ?? approvals.find(({ owner }) => isSameAddress(owner, sender))?.spender
  return address && fullAddress(address)
}

function isInFull({ address }: { readonly address: string }): boolean {
  return !address.includes('…')
}

function keyOf({ head, tail }: Address, detector: string | undefined): string {
  return `${detector} ${head} ${tail}`
}

import { forecastSeriesSchema } from '@windlass/interfaces/stream-status'
import type { Label } from '../store/label.ts'
import { type Evidence, harmOfUsd, isSentByService, lossLevels } from './detectors/detector.ts'
import { isService } from './history/account.ts'
import { type Address, fullAddress, isSameAddress, parseAddress, shortAddress } from './history/address.ts'
import type { Assets } from './history/assets.ts'
import { isTokenCall } from './history/calls.ts'
import { type ChainEvent, isDust, mayTrade } from './history/chain-event.ts'
import type { History } from './history/history.ts'
import { largestOf, onlyGains, partyIn } from './history/ledger.ts'

/** An address with more payers is an exchange or a pool, which the money of a thief passes like that of others. */
const maxPayers = 50
/** After this many dismissed alerts of a kind, and three for each confirmed one, the kind counts as ordinary. */
const minDismissed = 3
const dismissedForConfirmed = 3

const attackerRoles: ReadonlySet<string> = new Set(['thief', 'look-alike', 'attacker', 'borrower'])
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
  /** Whether such an alert about this address was dismissed. */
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
  readonly #muted = new Set<string>()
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
    const cleared: Label['transaction'][] = []
    for (const { label, transaction } of labels) {
      if (transaction.isBlock) continue
      const { detector, from, to, features = {}, addresses = [] } = transaction
      const kind = this.#kinds.get(detector ?? '') ?? { confirmed: 0, dismissed: 0 }
      if (detector !== undefined) this.#kinds.set(detector, kind)
      if (label === 'benign') {
        kind.dismissed++
        cleared.push(transaction)
        // The address that acts may be neither the sender nor the recipient, as in a transfer of tokens.
        for (const address of [from, to, ...addresses.filter(isInFull).map((one) => one.address)])
          if (address !== null) this.#muted.add(keyOf(parseAddress(address), detector))
        continue
      }
      kind.confirmed++
      const attackers = attackersOf(transaction).map((address) => parseAddress(address))
      for (const attacker of attackers) this.#attackers.set(attacker.tail, attacker)
      const { selector, calldata_bytes: length } = features
      if (attackers.length === 0 || selector === undefined || length === undefined) continue
      const contracts = this.#calls.get(selector)?.contracts ?? new Set()
      this.#calls.set(selector, { length, contracts: contracts.add(to) })
    }
    // One dismissal shows that a function is in ordinary use, or that an address has honest business.
    for (const transaction of cleared) {
      this.#calls.delete(transaction.features?.['selector'] ?? Number.NaN)
      const attacker = clearedBy(transaction)
      if (attacker) this.#attackers.delete(parseAddress(attacker).tail)
    }
  }

  /** Returns whether a label marks an address as an attacker, and no dismissal has cleared it. */
  tracks(address: Address): boolean {
    return isSameAddress(address, this.#attackers.get(address.tail))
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
  recognise(event: ChainEvent, history: History, assets: Assets): Recognised | undefined {
    if (this.#attackers.size === 0) return undefined
    const { sender, target, selector, subject, movements } = event
    const isAttacker = (address: Address) => {
      if (!this.tracks(address)) return false
      const account = history.accountOf(address)
      return account.senders <= maxPayers && !isService(account)
    }
    const payments = movements.filter((one) => {
      // Anyone can send dust, or log a transfer of a worthless token in the name of another address.
      const isPaidBy = isAttacker(one.from) && (isSameAddress(one.from, sender) || Boolean(assets.usdOf(one)))
      const isInvolved = isAttacker(one.to) || isPaidBy
      return isInvolved && !isDust(one, event)
    })
    const movement = largestOf(payments, (one) => assets.usdOf(one) ?? lossLevels.theft)
    if (movement !== undefined) {
      const { from, to, token } = movement
      const attacker = isAttacker(to) ? to : from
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

/** Returns what each of some labels changes among `all`, in words. Deleting the label undoes it. */
export function lessonsOf(labels: readonly Label[], all = labels): { readonly hash: string; readonly text: string }[] {
  const lessons = Lessons.from(all)
  return labels.map(({ hash, label, transaction }) => {
    const { detector, from, isBlock, monitors } = transaction
    if (isBlock) return { hash, text: `The alert names no transaction, so no address is tracked. ${monitorsStay}` }
    const kind = detector === undefined ? undefined : lessons.verdictOn(detector, parseAddress(from))
    if (label === 'attack') {
      const { tracked, cleared } = Object.groupBy(attackersOf(transaction), (address) =>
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
    if (detector === undefined) return { hash, text: 'An example of an ordinary transaction for the next model.' }
    if (detector === 'monitor') return { hash, text: `Only this alert is dismissed. ${monitorsStay}` }
    const attacker = clearedBy(transaction)
    const untracked = attacker ? ` This ends all tracking of ${attacker}; remove the label to resume it.` : ''
    const rarely = kind?.isOrdinary === true ? ` Alerts of this kind are raised only if others leave room.` : ''
    return {
      hash,
      text: `${from} and its recipient raise no ${detector} alerts.${untracked}${rarely}${monitors ? ` ${monitorsStay}` : ''}`,
    }
  })
}

/** Returns the attacker whose tracking ends if this alert is dismissed. */
function clearedBy({ detector, addresses = [] }: Label['transaction']): string | undefined {
  return detector === 'known-attacker' ? addresses.find(({ role }) => role === 'attacker')?.address : undefined
}

/** Returns the addresses that a confirmed attack puts under watch. The caller of a monitored contract may be its owner. */
function attackersOf(transaction: Label['transaction']): string[] {
  const { detector, monitors, beneficiary, matches = [], addresses = [] } = transaction
  if (monitors === undefined && detector !== 'monitor') return [attackerOf(transaction) ?? []].flat()
  const named = addresses.filter(isInFull).filter(({ role }) => role === 'recipient' || attackerRoles.has(role))
  const gainers = named.length > 0 ? named.map(({ address }) => address) : [beneficiary ?? []].flat()
  return [...new Set(gainers)].filter((gainer) => !matches.some(({ address }) => address === gainer))
}

/** Victims pay a thief; a thief calls a contract. Returns `undefined` if the alert names a victim only. */
function attackerOf(transaction: Label['transaction']): string | undefined {
  const { detector, from, to, features, beneficiary, addresses = [] } = transaction
  if (nuisances.has(detector)) return undefined
  const isAttacker = (role: string) => attackerRoles.has(role) || (detector === 'fan-out' && role === 'sender')
  const known = addresses.filter(isInFull).find(({ role }) => isAttacker(role))
  if (known !== undefined) return known.address
  if (addresses.some(({ role }) => role === 'victim')) return undefined
  if (beneficiary !== undefined) return beneficiary
  if (to !== null && (features?.['calldata_bytes'] ?? 0) === 0) return to
  // Earlier versions did not store who got the tokens. Their sender is the victim.
  return isTokenCall(`0x${(features?.['selector'] ?? 0).toString(16).padStart(8, '0')}`) ? undefined : from
}

/** Returns who got most and gave nothing, or was given the right to take tokens; `undefined` for a plain payment. */
export function beneficiaryOf({ ledger, approvals, sender, target, selector }: ChainEvent): string | undefined {
  if (selector === '0x' && target !== undefined) return undefined
  const winner = largestOf(ledger, (party) => (onlyGains(party) ? 1 + party.gainedUsd : 0))?.address
  const address = winner ?? approvals.find(({ owner }) => isSameAddress(owner, sender))?.spender
  return address && fullAddress(address)
}

function isInFull({ address }: { readonly address: string }): boolean {
  return !address.includes('…')
}

function keyOf({ head, tail }: Address, detector: string | undefined): string {
  return `${detector} ${head} ${tail}`
}

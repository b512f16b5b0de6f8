import { forecastSeriesSchema } from '@windlass/contract/stream-status'
import type { Label } from '../store/label.ts'
import type { Evidence } from './detectors/detector.ts'
import { type Address, isSameAddress, parseAddress, shortAddress } from './history/address.ts'
import { type ChainEvent, mayTrade } from './history/chain-event.ts'
import type { History } from './history/history.ts'

/** An address with more payers is an exchange or a pool, which the money of a thief passes like that of others. */
const maxPayers = 50
/** After this many dismissed alerts of a kind, and three for each confirmed one, the kind counts as ordinary. */
const minDismissed = 3
const dismissedForConfirmed = 3

const attackerRoles: ReadonlySet<string> = new Set(['thief', 'look-alike', 'attacker', 'sender'])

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
  /** Functions that confirmed attacks called, with the length of their calldata. */
  readonly #calls = new Map<number, number>()

  /** Learns once from each list of labels. */
  static from(labels: readonly Label[]): Lessons {
    const lessons = learned.get(labels) ?? new Lessons(labels)
    learned.set(labels, lessons)
    return lessons
  }

  private constructor(labels: readonly Label[]) {
    for (const { label, transaction } of labels) {
      const { detector, from, to, features = {}, addresses = [] } = transaction
      const kind = this.#kinds.get(detector ?? '') ?? { confirmed: 0, dismissed: 0 }
      if (detector !== undefined) this.#kinds.set(detector, kind)
      if (label === 'benign') {
        kind.dismissed++
        // The address that acts may be neither the sender nor the recipient, as in a transfer of tokens.
        for (const address of [from, to, ...addresses.filter(isInFull).map((one) => one.address)])
          if (address !== null) this.#muted.add(keyOf(parseAddress(address), detector))
        continue
      }
      kind.confirmed++
      const address = attackerOf(transaction)
      const attacker = address === undefined ? undefined : parseAddress(address)
      if (attacker !== undefined) this.#attackers.set(attacker.tail, attacker)
      const { selector, calldata_bytes: length } = features
      if (attacker !== undefined && selector !== undefined && length !== undefined) this.#calls.set(selector, length)
    }
  }

  verdictOn(detector: string, actor: Address): Verdict {
    const { confirmed, dismissed } = this.#kinds.get(detector) ?? { confirmed: 0, dismissed: 0 }
    return {
      isMuted: this.#muted.size > 0 && this.#muted.has(keyOf(actor, detector)),
      isConfirmed: confirmed > 0 && dismissed <= dismissedForConfirmed * confirmed,
      isOrdinary: dismissed >= Math.max(minDismissed, dismissedForConfirmed * confirmed + 1),
    }
  }

  /** Recognises a confirmed attacker, or a stranger who calls a contract as a confirmed attack did. */
  recognise(event: ChainEvent, history: History): Recognised | undefined {
    if (this.#attackers.size === 0) return undefined
    const { sender, target, selector, subject, movements } = event
    const isAttacker = (address: Address) => {
      const known = this.#attackers.get(address.tail)
      return known !== undefined && isSameAddress(known, address) && history.accountOf(address).senders <= maxPayers
    }
    for (const movement of movements) {
      const { from, to, token } = movement
      const attacker = [to, from].find(isAttacker)
      if (attacker === undefined) continue
      return {
        detector: 'known-attacker',
        actor: from,
        suspicion: 6,
        harm: 2,
        roles: { attacker, sender: from, recipient: to, token },
        movement,
        explain: (amountText) =>
          `${shortAddress(from)} sent ${amountText(movement)} to ${shortAddress(to)}; ${shortAddress(attacker)} took part in a confirmed attack.`,
      }
    }
    // A theft by a plain transfer of tokens does not make all transfers suspicious.
    const length = mayTrade(event) ? this.#calls.get(Number(selector)) : undefined
    if (length === undefined || target === undefined || history.relationOf(sender, target) !== undefined)
      return undefined
    const bytes = ((subject.transaction.input ?? '0x').length - 2) / 2
    if (Math.abs(Math.log2(1 + bytes) - length) > 1e-3) return undefined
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
    const { detector, from } = transaction
    const kind = detector === undefined ? undefined : lessons.verdictOn(detector, parseAddress(from))
    if (label === 'attack') {
      const attacker = attackerOf(transaction)
      const facts = [
        attacker && `Payments from and to ${attacker} and similar calls raise alerts.`,
        kind?.isConfirmed &&
          !detector?.startsWith('model-') &&
          `Alerts of the kind ${detector} are raised whatever the budget.`,
      ]
      return { hash, text: facts.filter(Boolean).join(' ') || 'An example of an attack for the next model.' }
    }
    if (detector === undefined) return { hash, text: 'An example of an ordinary transaction for the next model.' }
    const rarely = kind?.isOrdinary === true ? ` Alerts of this kind are raised only if others leave room.` : ''
    return { hash, text: `${from} and its recipient raise no ${detector} alerts.${rarely}` }
  })
}

/** Victims pay a thief; a thief calls a contract. Returns `undefined` if the alert names a victim only. */
function attackerOf({ detector, from, to, features, addresses = [] }: Label['transaction']): string | undefined {
  // A forecast is about the whole chain, not about the transaction that it is listed with.
  if (forecastSeriesSchema.safeParse(detector).success) return undefined
  const known = addresses.filter(isInFull).find(({ role }) => attackerRoles.has(role))
  if (known !== undefined) return known.address
  if (addresses.some(({ role }) => role === 'victim')) return undefined
  return to !== null && (features?.['calldata_bytes'] ?? 0) === 0 ? to : from
}

function isInFull({ address }: { readonly address: string }): boolean {
  return !address.includes('…')
}

function keyOf({ head, tail }: Address, detector: string | undefined): string {
  return `${detector} ${head} ${tail}`
}

import type { MonitorMatch } from '@windlass/interfaces/monitor-match'
import type { BlockSubject } from '../../read/features/feature-subject.ts'
import type { Fields } from '../../schemas/abi-data.ts'
import { isAddressMonitor } from '../../schemas/monitor-config.ts'
import type { Severity } from '../../store/severity.ts'
import type { State } from '../../store/state.ts'
import { detailsOf } from '../alert-details.ts'
import { type Evidence, lossLevels, type Surroundings } from '../detectors/detector.ts'
import { maxShareOfBalance } from '../detectors/profit.ts'
import { amountText, ownerAmountText, percentText, recipientsText } from '../detectors/words.ts'
import { type Address, fullAddress, isSameAddress, parseAddress, shortAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid, largestOf, netOf, partyIn } from '../history/ledger.ts'
import { type Recipient, recipientsOf } from '../history/recipients.ts'
import { isForgeable } from '../history/trust.ts'
import { involves } from './causes.ts'
import { controlEvents } from './control-events.ts'
import { controlKinds } from './controls.ts'
import { fieldsText } from './fields-text.ts'
import { Folding, keyOf, type Ranking, type RuleKey } from './folding.ts'
import { callsOf, matchLog, matchLogsAndCalls } from './logs-and-calls.ts'
import type { Seen } from './match-details.ts'
import { sizesOf } from './match-sizes.ts'
import { limitOfObserved, limitOfOverdraft } from './observed-balance.ts'
import { OpenConditions } from './open-conditions.ts'
import { delegatedPrograms } from './safe-wallet.ts'
import { Silences } from './silences.ts'
import { addressOfReading, hasLastingCondition, isOnChain, readingKey, type Watch } from './watches.ts'

const defaultOutflowShare = 0.2
const criticalOutflowShare = 0.5
/** Amounts are doubles: a smaller remainder of a balance is a rounding error. */
const emptiedShare = 1 - 1e-12
/** Prices are rough: a contract that gets this share of what it pays has probably traded. */
const tradedShare = 0.5
/** Without a price, a loss of a smaller share of the balance may be folded even if its recipient is new. */
const notableShare = 0.01
const unknownTokensRule = 1
/** A monitor keeps its stored state if these fields change. */
const notInKeys = { monitorIndex: undefined, decoder: undefined, decodeWith: undefined }

/** An event that a monitor saw in a transaction. */
export interface Match extends Ranking, Pick<Evidence, 'roles' | 'movement' | 'otherRecipients'> {
  readonly monitor: string
  readonly severity: Severity
  /** A sentence without its full stop. */
  readonly text: string
  /** Identifies the condition of a view or a balance, which a recovery ends. */
  readonly condition: string | undefined
  readonly details: readonly MonitorMatch[]
}

/** The end of a condition that has raised an alert. */
export interface Recovery extends Pick<Match, 'monitor' | 'severity' | 'text'> {
  readonly address: string
  readonly condition: string
}

interface Prepared extends Watch {
  readonly contract: Address
  readonly key: number
  /** The same for all events and functions that a monitor watches on one address. */
  readonly addressKey: number
  readonly isAddressOnly: boolean
}

type Known = Pick<Surroundings, 'history' | 'holdings' | 'assets' | 'isListed'>

/** Watches the user's own contracts. It knows no budget and no warm-up. */
export class Monitors {
  readonly #watches: readonly Prepared[]
  /** The watches for the control of own addresses, by address. There may be thousands. */
  readonly #ofOwn: ReadonlyMap<string | null | undefined, Prepared>
  readonly #folding: Folding
  readonly #conditions: OpenConditions
  readonly #silences: Silences | undefined
  readonly #controlEvents = controlEvents()

  constructor(state: State, watches: readonly Watch[], ofOwn: ReadonlyMap<string, Watch> = new Map()) {
    this.#folding = new Folding(state)
    this.#conditions = new OpenConditions(state)
    this.#silences = watches.some(({ silentSeconds }) => silentSeconds) ? new Silences(state) : undefined
    this.#watches = watches.map(prepare)
    this.#ofOwn = new Map([...ofOwn].map(([address, watch]) => [address, prepare(watch)]))
  }

  /** Returns what the monitors see in a transaction. Must be called before it is added to the history. */
  inspect(event: ChainEvent, known: Known): Match[] {
    const { transaction } = event.subject
    const matches = this.#inspectOwn(event, known)
    for (const watch of this.#watches) {
      if (!isOnChain(watch, transaction.chainId)) continue
      const { watched, address } = watch
      const seen = changesOfState(watch, event)
      if (watch.isAddressOnly)
        seen.push(...this.#changesOfControl(watch, event), ...this.#outflows(watch, event, known))
      else if (watched ? watched.kind !== 'view' : watch.failed)
        seen.push(...matchLogsAndCalls(watch, event, known.assets))
      if (watch.silentSeconds === undefined) {
        for (const one of seen) {
          const roles = { caller: event.subject.transaction.isSenderAssumed ? undefined : event.sender, ...one.roles }
          matches.push(this.#matchOf(watch, { ...one, roles }, { atSeconds: event.atSeconds, assets: known.assets }))
        }
      } else if (watched ? seen.length > 0 : involves(transaction, address) || callsOf(transaction, address).length > 0)
        this.#silences?.noteActivity(watch.addressKey, event.atSeconds)
    }
    return matches
  }

  /** Returns the silences that a block completes, and the changes in it without a known cause. Follows its transactions. */
  inspectBlock(event: ChainEvent, known: Known, isComplete: boolean): Match[] {
    const context = { atSeconds: event.atSeconds, assets: known.assets }
    const matches = this.#watches.flatMap((watch) => {
      if (!isOnChain(watch, event.subject.transaction.chainId)) return []
      const seen = watch.silentSeconds ? this.#silence(watch, event, isComplete) : changesOfState(watch, event)
      if (watch.isAddressOnly) seen.push(...this.#outflows(watch, event, known))
      return seen.map((one) => this.#matchOf(watch, one, context))
    })
    return [...this.#inspectOwn(event, known), ...matches]
  }

  /** Returns the changes in the control of own addresses. */
  #inspectOwn(event: ChainEvent, { assets }: Known): Match[] {
    if (this.#ofOwn.size === 0) return []
    const { subject, atSeconds, sender } = event
    const { to, logs = [], innerCalls = [], isSenderAssumed } = subject.transaction
    const changed = [...(subject.readings?.changes.keys() ?? [])].map(addressOfReading)
    const addresses = [to, ...logs.map((log) => log.address), ...innerCalls.map((call) => call.to), ...changed]
    const caller = isSenderAssumed || isVoid(sender) ? undefined : sender
    return [...new Set(addresses.flatMap((address) => this.#ofOwn.get(address) ?? []))].flatMap((watch) =>
      [...changesOfState(watch, event), ...this.#changesOfControl(watch, event)].map((one) =>
        this.#matchOf(watch, { ...one, roles: { caller, ...one.roles } }, { atSeconds, assets }),
      ),
    )
  }

  /** Returns the conditions that have ended by a block. Must follow {@link inspectBlock}. */
  recoveriesIn({ readings, transaction }: BlockSubject): Recovery[] {
    const { chainId, blockNumber, timestampSeconds } = transaction
    return this.#watches.flatMap((watch) => {
      if (!hasLastingCondition(watch) || !isOnChain(watch, chainId)) return []
      const { name: monitor, address, contract, key, severity = 'high' } = watch
      const result = readings?.recoveries.get(readingKey(watch))
      if (!this.#conditions.takeRecovery(key, Number(timestampSeconds), result !== undefined)) return []
      const text = `${monitor} ${shortAddress(contract)} has recovered: it ${result ?? 'no longer meets the condition'} after block ${blockNumber}`
      return { monitor, address, severity, text, condition: key.toString(16) }
    })
  }

  #matchOf(
    watch: Prepared,
    seen: Seen,
    { atSeconds, assets }: { readonly atSeconds: number; readonly assets: Assets },
  ): Match {
    const { name: monitor, contract, address } = watch
    const { rule, sizes, weight, text, severity, movement, particulars, lossRoute } = seen
    const roles = { contract, ...seen.roles }
    const addresses = Object.values(roles).map((one) => one && fullAddress(one))
    const identity = keyOf(JSON.stringify([rule, addresses, particulars]))
    const details = seen.details ?? [{ kind: 'outflow', arguments: detailsOf(seen, assets).amounts?.[0] }]
    const ranking = this.#folding.rank([watch.key, rule], atSeconds, { identity, sizes, weight, lossRoute })
    const isLasting = hasLastingCondition(watch) && details[0]?.kind !== 'revert'
    if (isLasting) this.#conditions.open(watch.key, atSeconds, ranking.foldedUntilSeconds)
    return {
      ...ranking,
      monitor,
      severity: watch.severity ?? severity,
      text: `${monitor} ${shortAddress(contract)} ${text}`,
      condition: isLasting ? watch.key.toString(16) : undefined,
      roles,
      movement,
      otherRecipients: seen.otherRecipients,
      details: details.map((detail) => ({ monitor, address, ...detail })),
    }
  }

  #silence(watch: Prepared, event: ChainEvent, isComplete: boolean): Seen[] {
    const { block: height, atSeconds, subject } = event
    const { addressKey, silentSeconds = 0, watched } = watch
    const change = subject.readings?.changes.get(readingKey(watch))
    if (change?.detail.kind === 'revert') return changesOfState(watch, event)
    if (change !== undefined) this.#silences?.noteActivity(addressKey, atSeconds)
    const block = { height, atSeconds, isComplete: isComplete && !subject.readings?.unread.has(readingKey(watch)) }
    const sinceSeconds = this.#silences?.noteBlock(addressKey, block, silentSeconds)
    if (sinceSeconds === undefined) return []
    const missing = watched?.kind === 'view' ? `change of ${watched.name}` : watched ? 'match' : 'activity'
    const seconds = String(atSeconds - sinceSeconds)
    const text = `has had no ${missing} for ${seconds} seconds, up to block ${height}`
    return [{ rule: 0, severity: 'high', text, details: [{ kind: 'silence', arguments: { seconds } }] }]
  }

  #changesOfControl({ address, decoder }: Prepared, { subject: { transaction }, isMultiSend }: ChainEvent): Seen[] {
    const seen = new Map<string, Omit<Seen, 'rule'> & { readonly decodings?: readonly Fields[] }>()
    for (const [position, log] of (transaction.logs ?? []).entries()) {
      const known = log.address === address ? this.#controlEvents.get(log.topics[0]) : undefined
      const hit = known && matchLog(known.watched, log)
      if (known === undefined || hit === undefined) continue
      const { watched, severity } = known
      const { text = known.text, details = [], decodings = [] } = seen.get(watched.hash) ?? {}
      const concern = hit.detail.warning === undefined ? '' : ' with uncertain arguments'
      seen.set(watched.hash, {
        severity,
        text: shortened(
          `${text}: ${watched.name}(${fieldsText(hit.fields, (field) => decoder.roleOf(field))})${concern}`,
        ),
        details: [...details, { ...hit.detail, position, roles: decoder.rolesIn(hit.fields) }],
        decodings: [...decodings, hit.fields],
      })
    }
    const programs = [...new Set(delegatedPrograms(transaction, address, isMultiSend))]
    if (programs.length > 0)
      seen.set('delegate', {
        severity: 'high',
        text: shortened(`ran the program ${programs.join(' and ')} with all its rights`),
        details: programs.map((target) => ({ kind: 'delegatecall', arguments: { target } })),
      })
    // Only the same change is a repeat: harmless ones must not hide the next.
    return [...seen].map(([kind, { decodings = [], ...one }]) => ({
      ...one,
      sizes: sizesOf({}, decodings),
      rule: keyOf(kind),
      particulars: one.text,
    }))
  }

  #outflows(watch: Prepared, event: ChainEvent, { history, holdings, assets, isListed }: Known): Seen[] {
    const { contract, address, outflowShare = defaultOutflowShare, tokens } = watch
    const { ledger, atSeconds, subject } = event
    const party = partyIn(ledger, contract)
    const { coins: unseenLoss = 0, when } = subject.readings?.unseenLosses.get(address) ?? {}
    if (party === undefined && unseenLoss === 0) return []
    const coins = { token: undefined, amount: netOf(party, undefined) - unseenLoss }
    const changes: readonly Amount[] = [coins, ...(party?.changes.filter(({ token }) => token !== undefined) ?? [])]
    const lostAssets = changes.filter(({ amount }) => amount < 0).length
    // An own address that pays anything in the same transaction may only pass the funds on.
    const keepsFunds = (other: Address) =>
      isListed(other) && !event.movements.some(({ from }) => isSameAddress(from, other))
    const isExpected = (other: Address) => watch.expectedRecipients?.includes(fullAddress(other)) || keepsFunds(other)
    return changes.flatMap(({ token, amount: net }): Seen[] => {
      const paid = event.movements.filter((one) => isSameAddress(one.from, contract) && isSameAddress(one.token, token))
      const expected = paid.reduce((sum, one) => sum + (isExpected(one.to) ? one.amount : 0), 0)
      const amount = net < 0 ? Math.min(0, net + expected) : net
      if (amount === 0 || (token !== undefined && tokens?.includes(fullAddress(token)) === false)) return []
      // A pool burns the shares that it redeems. What it pays for them is judged by itself.
      const burnsShares = amount < 0 && isSameAddress(token, contract) && paid.every(({ to }) => isVoid(to))
      if (burnsShares && lostAssets > 1 && tokens === undefined) return []
      const rule = token?.tail ?? 0
      const key: RuleKey = [watch.key, rule]
      if (amount > 0) {
        this.#folding.addOutflow(key, atSeconds, -amount)
        return []
      }
      const read = subject.readings?.balances.get(balanceKey(address, token))
      const { balance: observed } =
        token === undefined ? history.accountOf(contract) : holdings.holdingOf(contract, token)
      const isUncertain = subject.readings?.unread.has(balanceKey(address, token)) === true
      // If the node failed, any loss may be the whole balance.
      const balance = isUncertain ? Math.max(read ?? 0, -amount) : (read ?? observed)
      const isObserved = !isUncertain && read === undefined
      const excess = -amount > maxShareOfBalance * balance ? -amount - balance : 0
      const overdraft = isObserved ? this.#folding.addOverdraft(key, atSeconds, excess) : 0
      const limitOfExcess =
        isObserved && excess > 0
          ? limitOfOverdraft({ token, amount: -amount }, { balance, overdraft }, assets)
          : undefined
      // Of a payment above the observed balance, only that balance counts towards the share of later payments.
      const counted = limitOfExcess === undefined ? -amount : limitOfExcess === 'none' ? 0 : balance
      const outflow = this.#folding.addOutflow(key, atSeconds, counted)
      if (excess > 0 && !isObserved) return []
      const share = excess > 0 ? 1 : outflow / (outflow + Math.max(0, balance + amount))
      const limit =
        limitOfExcess ?? (isObserved ? limitOfObserved({ token, amount: outflow }, overdraft, assets) : 'critical')
      if (share < outflowShare || limit === 'none') return []
      const movement = { token, amount: -amount }
      const payments = paid.filter(({ to }) => !isVoid(to) && !isExpected(to))
      const recipients = recipientsOf({ from: contract, token }, event).filter((one) => !isExpected(one.address))
      // A recipient that unwraps or burns the tokens has no net gain.
      const recipient =
        recipients[0]?.address ??
        largestOf(ledger, (one) => (isExpected(one.address) ? 0 : netOf(one, token)))?.address ??
        largestOf(payments, (one) => one.amount)?.to
      const isUnseen = token === undefined && unseenLoss > 0
      const names =
        recipients.length > 1 ? splitText(recipients, movement, assets) : recipient && shortAddress(recipient)
      const place = isUnseen ? when : names ? `to ${names}` : 'by burning or unwrapping'
      const inAll =
        !isUncertain && outflow > 1.01 * -amount ? `; with the payments of the last hour, ${percentText(share)}` : ''
      const received = largestOf(party?.changes ?? [], ({ usd = 0 }) => usd)
      const inReturn = received ? `, and got ${amountText(received, assets)}` : ''
      const lostUsd = Math.max(party?.lostUsd ?? 0, assets.usdOf(movement) ?? Infinity)
      const isCritical =
        !isUncertain &&
        limit === 'critical' &&
        share >= criticalOutflowShare &&
        (party?.gainedUsd ?? 0) <= tradedShare * lostUsd
      const basis = isUncertain ? 'estimated ' : isObserved ? 'observed ' : ''
      const part =
        isUncertain && read === undefined
          ? 'of a balance that the node did not return'
          : `${excess > 0 ? 'more than' : `${percentText(-amount / balance)} of`} its ${basis}balance`
      const sizes = {
        amount: -amount,
        outflow,
        share,
        critical: Number(isCritical),
        emptied: Number(share >= emptiedShare),
      }
      const usd = assets.usdOf(movement)
      const isNotable = usd === undefined ? -amount >= notableShare * balance : usd >= lossLevels.theft
      const isReal = !paid.some((one) => isForgeable(one, contract, { event, history, assets }))
      const route = [token, recipient, ...recipients.map((one) => one.address)].map((one) => one && fullAddress(one))
      return [
        {
          // Anyone can log transfers of ever new tokens, so the unknown ones share one rate.
          rule: tokens !== undefined || assets.named(movement).name !== null ? rule : unknownTokensRule,
          sizes: new Map(Object.entries(sizes)),
          lossRoute: isNotable && isReal ? keyOf(route.join()) : undefined,
          weight: usd ?? Math.min(1, -amount / balance),
          severity: isCritical ? 'critical' : 'high',
          text: `lost ${ownerAmountText(movement, assets)}, ${part}, ${place}${inReturn}${inAll}`,
          roles: { recipient: isUnseen ? undefined : recipient, token },
          otherRecipients: isUnseen ? undefined : recipients.slice(1),
          movement,
        },
      ]
    })
  }
}

function prepare(watch: Watch): Prepared {
  return {
    ...watch,
    contract: parseAddress(watch.address),
    key: keyOf(JSON.stringify({ ...watch, ...notInKeys })),
    addressKey: keyOf(JSON.stringify({ ...watch, ...notInKeys, watched: undefined })),
    isAddressOnly: isAddressMonitor(watch),
  }
}

/** Identifies the balance of a contract in a token, or in the coin. */
export function balanceKey(address: string, token: Address | undefined): string {
  return `${address} ${token === undefined ? '' : fullAddress(token)}`
}

/** Names the recipients of a loss, with their parts unless they also gained from other payers. */
function splitText(recipients: readonly Recipient[], loss: Amount, assets: Assets): string {
  const hasOtherPayers = recipients.reduce((sum, { amount }) => sum + amount, 0) > 1.001 * loss.amount
  const partText = (amount: number) => (hasOtherPayers ? '' : ` (${ownerAmountText({ ...loss, amount }, assets)})`)
  return recipientsText(recipients.map(({ address, amount }) => `${shortAddress(address)}${partText(amount)}`))
}

const maxTextLength = 600

function shortened(text: string): string {
  return text.length > maxTextLength ? `${text.slice(0, maxTextLength)}…` : text
}

/** Returns the changes that were read from the node for a monitor. */
function changesOfState(watch: Watch, { subject: { readings } }: ChainEvent): Seen[] {
  if (!readings?.changes.size) return []
  return [undefined, ...controlKinds]
    .flatMap((control) => readings.changes.get(readingKey(watch, control)) ?? [])
    .map(({ text, detail, sizes, weight }) => {
      const particulars = `${text.match(/0x[0-9a-f]{40}/g)}`
      return { rule: keyOf(detail.kind), severity: 'high', text, sizes, weight, particulars, details: [detail] }
    })
}

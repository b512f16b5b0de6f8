import type { MonitorMatch } from '@windlass/interfaces/monitor-match'
import type { BlockSubject } from '../../read/features/feature-subject.ts'
import type { Fields } from '../../schemas/abi-data.ts'
import { isAddressMonitor } from '../../schemas/monitor-config.ts'
import type { Severity } from '../../store/severity.ts'
import type { State } from '../../store/state.ts'
import { detailsOf } from '../alert-details.ts'
import type { Evidence } from '../detectors/detector.ts'
import { fullAddress, parseAddress, shortAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid } from '../history/ledger.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'
import type { ContractWatch, Known } from './balances/flows.ts'
import { matchOutflows } from './balances/outflows.ts'
import { involves } from './causes.ts'
import { controlEvents } from './control-events.ts'
import { controlKinds } from './controls.ts'
import { fieldsText } from './fields-text.ts'
import { Folding, keyOf, type Ranking } from './folding.ts'
import { callsOf, matchLog, matchLogsAndCalls } from './logs-and-calls.ts'
import type { Seen } from './match-details.ts'
import { sizesOf } from './match-sizes.ts'
import { delegatedPrograms } from './safe-wallet.ts'
import { addressOfReading, hasLastingCondition, isOnChain, readingKey, type Watch } from './watches.ts'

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

interface Prepared extends ContractWatch {
  /** The same for all events and functions that a monitor watches on one address. */
  readonly addressKey: number
  readonly isAddressOnly: boolean
}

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

  /** The memory of recent alerts, which other floods share. */
  get folding(): Folding {
    return this.#folding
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
        seen.push(...this.#changesOfControl(watch, event), ...matchOutflows({ watch, event, known }, this.#folding))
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
      if (watch.isAddressOnly) seen.push(...matchOutflows({ watch, event, known }, this.#folding))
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

const silentSince = firstField
const nextHeight = firstField + 1
const isReported = firstField + 2
const fields = firstField + 3

/** Measures how long monitors have seen nothing. It counts the time of blocks, so a source that is down adds none. */
class Silences {
  readonly #table: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'silences', records: 16_384, fields })
  }

  noteActivity(monitor: number, atSeconds: number): void {
    const at = this.#open(monitor, atSeconds)
    this.#table.numbers[at + silentSince] = atSeconds
    this.#table.numbers[at + isReported] = 0
  }

  /**
   * Returns the start of a silence, in Unix seconds, at the one block in which it reaches the limit. Anything may have
   * happened in a skipped or incomplete block, so the time starts again there.
   */
  noteBlock(
    monitor: number,
    block: { readonly height: number; readonly atSeconds: number; readonly isComplete: boolean },
    limitSeconds: number,
  ): number | undefined {
    const { numbers } = this.#table
    const at = this.#open(monitor, block.atSeconds)
    const isContinuous = block.height > 0 && block.height <= (numbers[at + nextHeight] as number)
    if (!isContinuous || !block.isComplete || !numbers[at + silentSince]) numbers[at + silentSince] = block.atSeconds
    numbers[at + nextHeight] = block.height + 1
    const sinceSeconds = numbers[at + silentSince] as number
    if (numbers[at + isReported] || block.atSeconds - sinceSeconds < limitSeconds) return undefined
    numbers[at + isReported] = 1
    return sinceSeconds
  }

  #open(monitor: number, atSeconds: number): number {
    const at = this.#table.open(hashOf(monitor, 0, 0), atSeconds, monitor, 0, 0, 0)
    this.#table.numbers[at + seenAtField] = atSeconds
    return at
  }
}

const field = { holds: firstField, hasAlert: firstField + 1, summaryDueAtSeconds: firstField + 2 } as const

/** A condition, with the reports about it that no recovery has followed yet. */
interface Condition {
  readonly holds: boolean
  readonly hasAlert: boolean
  /** When the summary with its folded match is sent; `undefined` without such a match. */
  readonly summaryDueAtSeconds: number | undefined
}

/** Remembers the reported conditions of views and balances, so that one recovery follows each alert or summary. */
export class OpenConditions {
  readonly #table: RecordTable

  constructor(state: State) {
    const fields = field.summaryDueAtSeconds + 1
    this.#table = new RecordTable({ state, name: 'open-conditions', records: 4_096, fields })
  }

  /** Notes that a condition has begun to hold. It raises an alert, unless it is folded into a summary. */
  open(key: number, atSeconds: number, foldedUntilSeconds: number | undefined): void {
    const at = this.#openRecord(key, atSeconds)
    const report = foldedUntilSeconds === undefined ? { hasAlert: true } : { summaryDueAtSeconds: foldedUntilSeconds }
    this.#write(at, { ...this.#read(at), ...report, holds: true })
    this.#table.numbers[at + seenAtField] = atSeconds
  }

  /**
   * Returns whether a recovery is due after a block: the condition has ended, and the user has heard of it by an alert or
   * a summary. Each of these is answered once.
   *
   * @param hasEnded Whether a reading in this block shows that the condition does not hold.
   */
  takeRecovery(key: number, atSeconds: number, hasEnded: boolean): boolean {
    if (this.#table.find(hashOf(key, 0), key, 0, 0, 0) < 0) return false
    const at = this.#openRecord(key, atSeconds)
    const { holds, hasAlert, summaryDueAtSeconds } = this.#read(at)
    if (holds && !hasEnded) return false
    const isSummarySent = summaryDueAtSeconds !== undefined && atSeconds >= summaryDueAtSeconds
    // A summary that is still to come needs a recovery of its own.
    this.#write(at, {
      holds: false,
      hasAlert: false,
      summaryDueAtSeconds: isSummarySent ? undefined : summaryDueAtSeconds,
    })
    return hasAlert || isSummarySent
  }

  /** Returns the position of a condition's record for writing, and creates it if necessary. */
  #openRecord(key: number, atSeconds: number): number {
    return this.#table.open(hashOf(key, 0), atSeconds, key, 0, 0, 0)
  }

  #read(at: number): Condition {
    const { numbers } = this.#table
    return {
      holds: numbers[at + field.holds] === 1,
      hasAlert: numbers[at + field.hasAlert] === 1,
      summaryDueAtSeconds: numbers[at + field.summaryDueAtSeconds] || undefined,
    }
  }

  #write(at: number, { holds, hasAlert, summaryDueAtSeconds = 0 }: Condition): void {
    const { numbers } = this.#table
    numbers[at + field.holds] = Number(holds)
    numbers[at + field.hasAlert] = Number(hasAlert)
    numbers[at + field.summaryDueAtSeconds] = summaryDueAtSeconds
  }
}

import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import type { State } from '../store/state.ts'
import type { Outcome } from './alert.ts'
import { unannounced } from './announcements/unannounced.ts'
import type { Finding } from './finding.ts'
import { limitsInForce } from './habits/daily-limits.ts'
import { LargeApprovals } from './habits/large-approvals.ts'
import { Outflows } from './habits/outflows.ts'
import { Payers } from './habits/payers.ts'
import { UnjudgedAssets } from './habits/unjudged-assets.ts'
import { type Outflow, type OutflowContext, unusualOutflow } from './habits/unusual-outflow.ts'
import { type Address, addressKey } from './history/address.ts'
import type { Assets } from './history/assets.ts'
import type { ChainEvent } from './history/chain-event.ts'
import { withAlert } from './join-alerts.ts'
import { type OwnPayments, ownPaymentsIn } from './losses/own-payments.ts'
import { type Folding, keyOf } from './monitors/folding.ts'
import { addressesOf, type OwnAddresses } from './own-addresses.ts'
import type { Rules } from './rules.ts'

interface OwnWalletsOptions {
  readonly state: State
  readonly own: OwnAddresses
  readonly rules: Rules
  /** The number of recipients to remember. */
  readonly recipients: number
  readonly folding: Folding | undefined
}

const maxNamedFindings = 3
const floodKey = keyOf('unannounced')

/** The part of a pipeline that keeps the records of the own addresses, and compares their transactions with their limits. */
export class OwnWallets {
  readonly payers: Payers
  readonly unjudged = new UnjudgedAssets()
  readonly #own: OwnAddresses
  readonly #rules: Rules
  /** Absent without listed addresses. */
  readonly #outflows: Outflows | undefined
  readonly #approvals: LargeApprovals | undefined
  readonly #folding: Folding | undefined

  constructor({ state, own, rules, recipients, folding }: OwnWalletsOptions) {
    this.#folding = folding
    this.#own = own
    this.#rules = rules
    this.payers = new Payers(state, own)
    const addresses = own.listed.length
    if (addresses === 0) return
    this.#outflows = new Outflows(state, { addresses, recipients })
    this.#approvals = new LargeApprovals(state)
  }

  /** Must follow a restore, with the time of the latest block. */
  afterRestore(latestSeconds: number): void {
    const byPayer = Map.groupBy(this.#outflows?.recordedDays() ?? [], ({ payer }) => addressKey(payer))
    const daysOf = (id: Address) => byPayer.get(addressKey(id))?.flatMap(({ days }) => days).length ?? 0
    this.payers.afterRestore({ daysOf, latestSeconds })
  }

  /** Adds what the own addresses pay in a transaction, which is read `live`, comes from a file of the `past`, or is a `preview`. */
  addOutflows(
    event: ChainEvent,
    origin: 'live' | 'past' | 'preview',
    paid = ownPaymentsIn(event, this.#rules.party),
  ): Outflow | undefined {
    const context = this.#context()
    if (context === undefined) return undefined
    return unusualOutflow(paid, event, {
      ...context,
      isPreview: origin === 'preview',
      onUnjudged: origin === 'live' ? (loss) => this.unjudged.add(loss, context.assets) : undefined,
    })
  }

  /** Adds the approvals of a transaction, and returns those that are the first above a limit. */
  addApprovals(event: ChainEvent): Finding[] {
    const context = event.approvals.length + event.allowancesLeft.length > 0 ? this.#context() : undefined
    return (context && this.#approvals?.add(event, context)) ?? []
  }

  /** Adds findings to the outcome of a transaction, whatever the budget and the labels say. */
  withFindings(outcome: Outcome, findings: readonly Finding[], event: ChainEvent): Outcome {
    return findings
      .slice(0, maxNamedFindings)
      .reduce((joined, finding) => withAlert(joined, this.#rules.alertOf(finding, event)), outcome)
  }

  /** Adds the page for a transaction that was not announced. A flood of them goes into summaries, like that of a monitor. */
  withUnannounced(outcome: Outcome, event: ChainEvent, paid: OwnPayments): Outcome {
    const finding = event.subject.announcement && unannounced(event, paid, this.#rules.party)
    if (!finding) return outcome
    const { actor, movement, roles } = finding
    const usd = (movement && this.#rules.party.assets.usdOf(movement)) ?? 0
    const match = { identity: keyOf(addressKey(roles?.['thief'])), sizes: new Map([['usd', usd]]), weight: usd }
    const ranking = this.#folding?.rank([floodKey, this.payers.of(actor).id.tail], event.atSeconds, match)
    return withAlert(outcome, this.#rules.alertOf(finding, event), ranking)
  }

  /** Returns the daily limits of each entry at some time. */
  limitsAt(atSeconds: number, assets: Assets): Omit<AddressLimits, 'source'>[] {
    const context = this.#context()
    if (context === undefined) return []
    return this.#own.entries.map((entry) => ({
      name: entry.name,
      address: addressesOf(entry)[0] as string,
      limits: limitsInForce(entry, atSeconds, { ...context, assets }),
    }))
  }

  #context(): OutflowContext | undefined {
    const outflows = this.#outflows
    return outflows && { ...this.#rules.party, outflows, payers: this.payers, lessons: this.#rules.lessons }
  }
}

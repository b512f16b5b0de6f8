import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { parseAddress } from '../src/analyse/history/address.ts'
import { balanceKey } from '../src/analyse/history/chain-event.ts'
import { noReadings } from '../src/analyse/monitors/state-request.ts'
import type { OwnEntry } from '../src/analyse/own-addresses.ts'
import type { Analysis, Pipeline } from '../src/analyse/pipeline.ts'
import type { FeatureSubject } from '../src/read/features/feature-subject.ts'
import type { Label } from '../src/store/label.ts'
import { scoredJson } from './scored-json.ts'
import { call, smallPipeline, transferLog } from './small-chain.ts'
import { addressFrom, hashFrom, usdc } from './wallet-chain.ts'

export const usdt = '0xdac17f958d2ee523a2206206994597c13d831ec7'
/** Day 0 begins at this midnight. */
export const startSeconds = 1_750_032_000
const daySeconds = 86_400
const unitsPerUsd = 1e6

/** A transfer of a stablecoin between the addresses of two names. */
export interface Transfer {
  /** Days after the start, with a fraction. */
  readonly day: number
  readonly from: string
  readonly to: string
  readonly usd: number
  readonly token?: string
}

/** A company whose wallets have real balances and nonces, and a pipeline that watches them. */
export class Exchange {
  pipeline: Pipeline
  readonly #balances = new Map<string, number>()
  readonly #nonces = new Map<string, number>()
  #labels: readonly Label[] = []
  #height = 0

  constructor(ownAddresses: readonly OwnEntry[]) {
    this.pipeline = this.#create(ownAddresses)
  }

  #create(ownAddresses: readonly OwnEntry[]): Pipeline {
    return smallPipeline({ alertsPerDay: 50, accounts: 8_192, ownAddresses, labels: () => this.#labels })
  }

  /** Continues from a snapshot with other settings, as after a deploy. */
  restart(ownAddresses: readonly OwnEntry[], snapshot = this.pipeline.snapshot()): void {
    this.pipeline = this.#create(ownAddresses)
    this.pipeline.restore(snapshot)
  }

  balanceOf(name: string, token = usdc): number {
    return this.#balances.get(`${name} ${token}`) ?? 0
  }

  /** Changes a balance without a transaction. */
  fund(name: string, usd: number, token = usdc): void {
    this.#balances.set(`${name} ${token}`, this.balanceOf(name, token) + usd)
  }

  /** Returns the transaction that a transfer would be next, with the balance that a node would report. */
  subjectOf({ day, from, to, usd, token = usdc }: Transfer): FeatureSubject {
    const [sender, recipient] = [addressFrom(from), addressFrom(to)]
    const units = Math.round(usd * unitsPerUsd)
    const readings = noReadings()
    const held = Math.max(usd, this.balanceOf(from, token))
    readings.ownBalances.set(balanceKey(parseAddress(sender), parseAddress(token)), held * unitsPerUsd)
    const transaction = {
      hash: hashFrom(`transfer ${this.#height}`),
      from: sender,
      to: token,
      input: call('a9059cbb', recipient, units),
      logs: [transferLog(token, sender, recipient, units)],
      valueWei: 0n,
      gas: 60_000n,
      gasPriceWei: 10n ** 9n,
      nonce: BigInt(this.#nonces.get(from) ?? 0),
      blockNumber: BigInt(this.#height + 1),
      timestampSeconds: BigInt(startSeconds + Math.round(day * daySeconds)),
    }
    return { transaction, readings }
  }

  /** Executes a transfer, and returns what the detector makes of it. */
  analyze(transfer: Transfer, subject = this.subjectOf(transfer)): Analysis {
    const { from, to, usd, token } = transfer
    this.fund(from, -Math.min(usd, this.balanceOf(from, token)), token)
    this.fund(to, usd, token)
    this.#nonces.set(from, (this.#nonces.get(from) ?? 0) + 1)
    this.#height++
    return this.pipeline.analyze([subject])[0] as Analysis
  }

  /** Executes transfers, and returns the analyses of those that page. */
  pages(transfers: readonly Transfer[]): Analysis[] {
    return transfers.map((transfer) => this.analyze(transfer)).filter(isPage)
  }

  label(label: Label['label'], analyses: readonly Analysis[]): void {
    const added = analyses.map(({ subject, alert, payments }) => {
      const transaction = { ...scoredJson(subject, 0), payments, ...alert }
      return { hash: transaction.hash, label, labelledAtMs: 0, transaction }
    })
    this.#labels = [...this.#labels, ...added]
  }

  /** Returns the dollars that each entry may pay to new recipients on a day. */
  limitsOn(day: number): number[] {
    return this.pipeline
      .limitsAt(startSeconds + day * daySeconds, undefined)
      .map(({ limits }) => Math.max(...limits.filter(({ unit }) => unit === 'dollars').map(({ amount }) => amount)))
  }
}

export function isPage({ alert }: Analysis): boolean {
  return alert?.own !== undefined && isAtLeast(alert.severity, 'high')
}

/** Returns the withdrawals of some days: twelve a day, of one to twelve times `unitUsd`, each to a new customer. */
export function withdrawals(from: string, days: readonly [first: number, end: number], unitUsd = 300): Transfer[] {
  return Array.from({ length: 12 * (days[1] - days[0]) }, (_, index) => {
    const [day, rank] = [days[0] + Math.floor(index / 12), index % 12]
    return { day: day + 0.3 + rank / 100, from, to: `customer ${day} ${rank}`, usd: unitUsd * (1 + rank) }
  })
}

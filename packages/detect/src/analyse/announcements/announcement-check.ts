import { mayFail } from '@windlass/errors/may-fail'
import { z } from 'zod'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import { type NodeAccess, openNode } from '../../read/sources/node-access.ts'
import { type Source, type SourcedBatch, workOf } from '../../read/sources/source.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { pause } from '../../read/waiting/wait.ts'
import type { AnnouncementStore } from '../../store/announcements.ts'
import type { SnapshotStore } from '../../store/snapshot-store.ts'
import { type NamedAddress, namedAddressesOf, type OwnEntry } from '../own-addresses.ts'

const retryMs = 500
/** Blocks wait this long for the store, which covers a failover of Redis. A longer outage must not hide a theft. */
const patienceMs = 30_000
const addressesAtOnce = 100
/** The code of a wallet that delegates by EIP-7702. Its key still sends transactions. */
const delegationPrefix = '0xef0100'

/** When each address was first seen with the setting, in Unix seconds. */
const sinceSchema = z.record(z.string(), z.number())
type Since = z.output<typeof sinceSchema>

export interface AnnouncementCheckOptions {
  readonly ownAddresses: readonly OwnEntry[] | undefined
  readonly store: AnnouncementStore
  /** The start of the setting is kept beside the history of each source. */
  readonly snapshots: Readonly<Record<'kafka' | 'node', SnapshotStore>>
  readonly now: () => number
}

/** Compares the transactions of the wallets that announce them with their announcements, before they are analysed. */
export class AnnouncementCheck {
  readonly wallets: readonly NamedAddress[]
  /** The wallets that a node has shown to be contracts. */
  readonly contracts = new Set<NamedAddress>()
  readonly #options: AnnouncementCheckOptions
  readonly #startSeconds: number
  readonly #since = new Map<Source, Promise<ReadonlyMap<string, number> | undefined>>()
  /** The sources whose latest transaction of such a wallet could not be compared. */
  readonly #incomplete = new Set<string>()
  #failingSinceMs: number | undefined

  constructor(options: AnnouncementCheckOptions) {
    this.#options = options
    this.wallets = namedAddressesOf(options.ownAddresses?.filter(({ announces }) => announces))
    this.#startSeconds = Math.floor(options.now() / 1_000)
  }

  /** What keeps transactions from being compared, each in one sentence. */
  get problems(): string[] {
    return [...this.#incomplete].map(
      (name) =>
        `source ${name} has transactions without \`nonce\` or \`input\`, which cannot be compared with announcements`,
    )
  }

  /** Stores since when each wallet announces, for a source of the present. Must precede {@link mark}, and never rejects. */
  async start(source: Source, signal: AbortSignal): Promise<void> {
    const { kind, name } = source
    if (kind === 'blocks' || workOf(source) === 'scoring') return
    const [snapshots, record] = [this.#options.snapshots[kind], `${name}-announcing`]
    const loaded = untilDone(async () => Buffer.from((await snapshots.load(record)) ?? '{}').toString(), signal)
    const since = loaded.then((text) => (text === undefined ? undefined : this.#sinceAfter(parseSince(text))))
    this.#since.set(source, since)
    const text = JSON.stringify(Object.fromEntries((await since) ?? []))
    // Blocks do not wait for this, because the disk may be full.
    if (text !== (await loaded)) await untilDone(() => snapshots.save(record, Buffer.from(text)), signal)
  }

  #sinceAfter(stored: Since): ReadonlyMap<string, number> {
    return new Map(this.wallets.map(({ address }) => [address, stored[address] ?? this.#startSeconds]))
  }

  /** Asks the nodes of a source which of the wallets are contracts, until one answers. It never rejects. */
  async findContracts(access: NodeAccess, signal: AbortSignal): Promise<void> {
    if (this.wallets.length === 0) return
    await untilDone(async () => {
      using node = await openNode(access, signal)
      for (let first = 0; first < this.wallets.length; first += addressesAtOnce) {
        const some = this.wallets.slice(first, first + addressesAtOnce)
        const calls = some.map(({ address }) => ({ method: 'eth_getCode', params: [address, 'latest'] }))
        const answers = await node.client.answers(calls, signal)
        for (const [index, wallet] of some.entries()) if (isProgram(answers[index]?.result)) this.contracts.add(wallet)
      }
    }, signal)
  }

  /** Returns a batch in which each transaction that lacks its announcement says so. Throws only when `signal` aborts. */
  async mark(source: Source, batch: SourcedBatch, signal: AbortSignal): Promise<SourcedBatch> {
    const since = this.wallets.length === 0 ? undefined : await this.#since.get(source)
    if (since === undefined) return batch
    const subjects: FeatureSubject[] = []
    for (const subject of batch.subjects) {
      const { from, timestampSeconds } = subject.transaction
      const isDue = timestampSeconds >= (since.get(from) ?? Number.POSITIVE_INFINITY)
      const announcement = isDue ? await this.#lookUp(source, subject.transaction, signal) : undefined
      subjects.push(announcement === undefined ? subject : { ...subject, announcement })
    }
    return { ...batch, subjects }
  }

  async #lookUp(source: Source, sent: Transaction, signal: AbortSignal): Promise<FeatureSubject['announcement']> {
    const { store, now } = this.#options
    const { from, nonce, to, valueWei, input, isSenderAssumed } = sent
    if (isSenderAssumed) return undefined
    if (nonce === undefined || input === undefined) {
      this.#incomplete.add(source.name)
      return undefined
    }
    this.#incomplete.delete(source.name)
    while (true) {
      const isAnnounced = await store.read({ from, nonce, to, valueWei, input }).catch(mayFail())
      this.#failingSinceMs = isAnnounced === undefined ? (this.#failingSinceMs ?? now()) : undefined
      if (this.#failingSinceMs === undefined) return isAnnounced ? undefined : 'missing'
      if (now() - this.#failingSinceMs >= patienceMs) return 'unreadable'
      await pause(retryMs, signal)
    }
  }
}

/** Repeats an action until it succeeds. Returns `undefined` if `signal` aborts before. */
async function untilDone<Result>(action: () => Promise<Result>, signal: AbortSignal): Promise<Result | undefined> {
  while (!signal.aborted) {
    const done = await action().then((result) => ({ result }), mayFail())
    if (done !== undefined) return done.result
    await pause(retryMs, signal).catch(mayFail())
  }
  return undefined
}

/** A damaged record counts as none, so that it cannot keep blocks waiting. */
function parseSince(text: string): Since {
  try {
    return sinceSchema.parse(JSON.parse(text))
  } catch {
    return {}
  }
}

function isProgram(code: unknown): boolean {
  return typeof code === 'string' && code.length > '0x'.length && !code.startsWith(delegationPrefix)
}

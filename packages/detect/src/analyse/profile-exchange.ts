import { createHash } from 'node:crypto'
import { mayFail } from '@windlass/errors/may-fail'
import type { Logger } from '@windlass/service/logger'
import { pause } from '../read/waiting/wait.ts'
import { type ProfileEntry, profileLifetimeSeconds, type SharedProfiles } from '../store/redis/shared-profiles.ts'
import { Pipeline, type PipelineOptions } from './pipeline.ts'
import type { KnownHistory } from './record-verdict.ts'

const leastPauseMs = 2_000
/** The pause is at least this many times the duration of an exchange, which limits its cost for large profiles. */
const pauseFactor = 40
const maxPauseMs = 30_000
/** Older profiles are still used, but a prediction names their time. */
const freshMs = 60_000
/** Tables need room to spare, because a full bucket drops a record. */
const accountsPerRecord = 4
const accountRange = { least: 1_024, most: 131_072 }

export interface ProfileExchangeOptions {
  readonly shared: SharedProfiles
  /** Returns the histories of this process. */
  readonly histories: () => readonly KnownHistory[]
  /** Whether this process answers predictions, and so needs the profiles of others. */
  readonly receives: boolean
  readonly pipeline: Omit<PipelineOptions, 'models'>
  readonly logger: Logger
  readonly now: () => number
}

/** Passes the profiles of own and monitored addresses from the processes that read a chain to those that answer requests. */
export class ProfileExchange {
  readonly #options: ProfileExchangeOptions
  readonly #extracts = new Map<
    string,
    ReturnType<Pipeline['extractProfiles']> & { readonly revision: string; readonly digest: string }
  >()
  readonly #received = new Map<string, { readonly entry: ProfileEntry; readonly pipeline: Pipeline }>()

  constructor(options: ProfileExchangeOptions) {
    this.#options = options
  }

  /** The profiles that other processes have published. */
  get received(): KnownHistory[] {
    const nowMs = this.#options.now()
    return Array.from(this.#received.values(), ({ entry: { source, chainId, digest, atMs }, pipeline }) => {
      const staleSinceMs = nowMs - atMs > freshMs ? atMs : undefined
      return { kind: 'profiles', source, chainId, pipeline, staleSinceMs, revision: `${digest} ${staleSinceMs}` }
    })
  }

  /** Exchanges profiles until `signal` aborts. It never rejects: readiness reports a Redis that fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { histories, receives, logger } = this.#options
    const report = (error: unknown) => logger.debug({ err: error }, 'cannot exchange profiles at present')
    while (!signal.aborted) {
      const startedMs = performance.now()
      const own = histories().filter(({ kind }) => kind === 'live')
      for (const history of own) if (!history.isIncomplete) await this.#publish(history).catch(report)
      if (receives) await this.#receive(own).catch(report)
      const pauseMs = Math.min(maxPauseMs, pauseFactor * (performance.now() - startedMs))
      await pause(Math.max(leastPauseMs, pauseMs), signal).catch(mayFail())
    }
  }

  async #publish({ source, chainId, revision, pipeline }: KnownHistory): Promise<void> {
    const { shared, now, pipeline: settings } = this.#options
    if (!settings.ownAddresses?.length && !settings.watches?.length) return
    let extract = this.#extracts.get(source)
    if (extract?.revision !== revision) {
      const profiles = pipeline.extractProfiles()
      extract = { ...profiles, revision, digest: createHash('sha256').update(profiles.snapshot).digest('base64url') }
      this.#extracts.set(source, extract)
    }
    const { digest, records, snapshot } = extract
    await shared.publish({ version: 1, source, chainId, digest, records, atMs: now() }, snapshot)
  }

  async #receive(own: readonly KnownHistory[]): Promise<void> {
    const { shared, now } = this.#options
    const isWanted = ({ source, atMs }: ProfileEntry) =>
      now() - atMs < 1_000 * profileLifetimeSeconds && !own.some((history) => history.source === source)
    for (const { entry } of this.#received.values()) if (!isWanted(entry)) this.#received.delete(entry.source)
    for (const entry of (await shared.list()).filter(isWanted)) {
      const before = this.#received.get(entry.source)
      const pipeline = before?.entry.digest === entry.digest ? before.pipeline : await this.#load(entry)
      if (pipeline !== undefined) this.#received.set(entry.source, { entry, pipeline })
    }
  }

  async #load({ source, records }: ProfileEntry): Promise<Pipeline | undefined> {
    const snapshot = await this.#options.shared.load(source)
    if (snapshot === undefined) return undefined
    const accounts = Math.min(accountRange.most, Math.max(accountRange.least, accountsPerRecord * records))
    const pipeline = new Pipeline({ ...this.#options.pipeline, accounts, models: [], isFinal: true })
    pipeline.restore(snapshot)
    return pipeline
  }
}

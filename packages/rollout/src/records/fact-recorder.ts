import { mayFail } from '@windlass/errors/may-fail'
import { type Migrator, migratorsOf } from '../plan/data/may-migrate.ts'
import type { OperationJournal } from '../run/run-plan.ts'
import type { TargetAccess, TargetContext } from '../store/target-context.ts'
import {
  afterPasses,
  breakingFor,
  type PassedRequests,
  type PastMigration,
  readMigrations,
  recordPasses,
} from './breaking-migration.ts'
import { unfinishedReleases } from './history.ts'
import { type Migration, writeKnownFacts } from './known-facts.ts'
import type { Release } from './release.ts'

/** What was known before a release began. */
interface EarlierFacts {
  /** The migrations of the unfinished releases that it takes over. */
  readonly unfinished: readonly PastMigration[]
  /** The migrations on whose data the release that a failure would return to is known to fail. */
  readonly breaking: readonly PastMigration[]
}

/** Reads what a release must know of the recent `releases`, if a failure would return it to `destination`. */
export async function readEarlierFacts(
  context: TargetAccess,
  releases: readonly Release[],
  destination: Release | undefined,
): Promise<EarlierFacts> {
  const migrations = releases.length > 0 ? await readMigrations(context, releases) : []
  const unfinished = unfinishedReleases(releases).map(({ number }) => number)
  return {
    unfinished: migrations.filter(({ release }) => unfinished.includes(release)),
    breaking: destination ? await breakingFor(context, destination, { migrations, releases }) : [],
  }
}

/**
 * Stores each fact about a running release as soon as it is known. A failed write does not stop the release: the fact still counts
 * for this command, and `flush` tries again.
 */
export class FactRecorder {
  /** Maps a component to a request that its old version now fails, and its new one passes. Only this command knows that. */
  readonly outdated = new Map<string, string>()
  readonly #context: TargetContext
  readonly #release: Release
  /** The migration jobs that the release starts, by the id of that operation. */
  readonly #planned: ReadonlyMap<string, Migrator>
  #earlier: EarlierFacts
  #migrations: readonly Migration[] = []
  #unwritten: readonly Migration[] | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(context: TargetContext, release: Release, earlier: EarlierFacts) {
    const migrators = migratorsOf(release)
    this.#context = context
    this.#release = release
    this.#earlier = earlier
    this.#planned = new Map(
      release.operations.flatMap((operation) => {
        const migrator = migrators.get(operation.resource)
        const runs = operation.kind === 'replace-replica' || (operation.kind === 'apply' && !operation.hasRun)
        return runs && migrator?.kind === 'job' ? [[operation.id, migrator]] : []
      }),
    )
    // Without a list, every planned migration would count as started.
    if (this.#planned.size > 0) this.#unwritten = []
  }

  /** The migrations of this release. */
  get own(): readonly Migration[] {
    return this.#migrations
  }

  /** The migrations of the unfinished releases and of this one, oldest first. */
  get migrations(): readonly Migration[] {
    return [...this.#earlier.unfinished, ...this.#migrations]
  }

  /** The migrations on whose data a rollback is known to fail. */
  get breaking(): readonly Migration[] {
    return [...this.#earlier.breaking, ...this.#migrations].filter(({ oldVersion }) => oldVersion === 'fails')
  }

  /** Whether an unfinished release has really started this job. */
  ranEarlier(job: string): boolean {
    return this.#earlier.unfinished.some((one) => one.job === job)
  }

  /** Extends a journal, so that each migration is on record before its job starts. */
  following(journal: OperationJournal): OperationJournal {
    return {
      record: async (entry) => {
        await journal.record(entry)
        const migrator = entry.state === 'started' ? this.#planned.get(entry.operation) : undefined
        if (migrator) await this.recordOldVersion(migrator, { oldVersion: 'untested', passed: [], broken: [] })
      },
    }
  }

  recordOldVersion(
    { resource: { id: job, component }, others }: Migrator,
    result: Pick<Migration, 'oldVersion' | 'passed' | 'broken'>,
  ): Promise<void> {
    const migration = { job, component, stores: [component, ...others], atMs: this.#context.clock.nowMs(), ...result }
    this.#migrations = [...this.#migrations.filter((one) => one.job !== job), migration]
    this.#unwritten = this.#migrations
    return this.flush()
  }

  /** Records requests that the old version passes, which an earlier migration may have broken. */
  recordPasses(passes: PassedRequests): Promise<void> {
    const breaking = this.#earlier.breaking.map((one) => afterPasses(one, passes))
    this.#earlier = { ...this.#earlier, breaking }
    return breaking.length > 0 ? this.#inTurn(() => recordPasses(this.#context, passes)) : this.#writing
  }

  /** Writes what is not stored yet. */
  flush(): Promise<void> {
    const { target, signal } = this.#context
    const { number, createdAtMs } = this.#release
    return this.#inTurn(async () => {
      const migrations = this.#unwritten
      if (migrations === undefined) return
      await writeKnownFacts({ records: target.records, signal }, { number, createdAtMs, migrations })
      if (this.#unwritten === migrations) this.#unwritten = undefined
    })
  }

  /** All releases share one record, so writes must not overlap. */
  #inTurn(write: () => Promise<void>): Promise<void> {
    this.#writing = this.#writing.then(write).catch(mayFail())
    return this.#writing
  }
}

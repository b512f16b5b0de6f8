import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { componentsIn } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import { type DatabaseIdentity, databaseIdentitySchema } from '@windlass/target/database-identity'
import { holdersOf } from '@windlass/target/holders-of'
import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { serves } from '../../plan/replica-state.ts'
import { patienceMsOf } from '../../run/deadlines.ts'
import { flagOf } from '../../store/consent.ts'
import { readBreaks, writeBreaks } from '../../store/data-breaks.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { descriptionOf, isDeploy, type VerifiedRun } from '../verified-run.ts'

const recordSchema = z.object({
  version: z.literal(1),
  identities: z.array(databaseIdentitySchema),
  wasStopped: z.boolean().optional(),
})

type IdentityRecord = z.infer<typeof recordSchema>

/** The record exists from before a database is replaced or stopped until its successor has shown the same data. So it outlasts a killed command. */
const record = defineRecord({
  name: 'identity-of-*',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'An unfinished release may have started a database on other data without being noticed.',
  remedy: 'Check that your databases have their data.',
})

/** A database without a probe may still be creating its files when it counts as ready. */
const patienceMs = 30_000
const retryMs = 1_000

/** The condition of a failure in which a database has started on other data. */
export const otherDatabase = 'OtherDatabase'

interface Observed {
  readonly name: string
  readonly ordinal: number
  readonly identity: DatabaseIdentity | undefined
}

/** Checks that each PostgreSQL has the same data after its replacement, before anything else of the plan goes on. */
export class DataContinuity {
  readonly unverified: Unverified[] = []
  readonly #run: VerifiedRun
  readonly #databases: ReadonlyMap<string, Resource>
  readonly #remembered = new Map<string, Promise<void>>()
  #recordNames: Promise<readonly string[]> | undefined

  constructor(run: VerifiedRun) {
    this.#run = run
    this.#databases = new Map(possibleDatabases(run).map((resource) => [resource.id, resource]))
  }

  covers(resource: string): boolean {
    return this.#databases.has(resource)
  }

  /** Records the identity of a database before the first operation that changes it. */
  async before(operation: AnyOperation): Promise<void> {
    const { kind, resource } = operation
    // After `down`, no running release says which of the removed resources were databases.
    if (kind === 'remove' && operation.volumes === 'delete') return this.#forget(resource)
    const database = this.#databases.get(resource)
    if (database === undefined) return
    // These give a database other data on purpose.
    if (kind === 'exchange-volumes' || kind === 'reset-directory') return this.#write(database, undefined)
    // A record that cannot be written must not keep a database from stopping.
    if (kind === 'stop-replicas' || (kind === 'remove' && this.#run.stage === 'removal'))
      return this.#remember(database, { wasStopped: true }).catch(mayFail())
    if (kind === 'gate' || !isDeploy(this.#run)) return
    if (!this.#remembered.has(resource)) this.#remembered.set(resource, this.#remember(database))
    await this.#remembered.get(resource)
  }

  /** Compares the data of a database whose readiness gate has passed. After its last one, nothing is left to compare. */
  async afterGate(resource: string, isLast: boolean): Promise<FailedResult | undefined> {
    const { clock, signal, stage, plan, acceptsNewData } = this.#run
    const database = this.#databases.get(resource)
    const { identities: earlier, wasStopped } = (database && (await this.#read(database))) ?? {}
    if (database === undefined || earlier === undefined || (await this.#staysStopped(database))) return undefined
    let replicas = await this.#ask(database)
    const isUnknown = () => replicas.length === 0 || replicas.some(({ identity }) => identity === undefined)
    const endMs = clock.nowMs() + patienceMsOf(this.#run, patienceMs)
    while (isUnknown() && !acceptsNewData && clock.nowMs() < endMs) {
      await clock.sleep({ ms: retryMs, signal })
      replicas = await this.#ask(database)
    }
    const changed = replicas.find(({ identity }) => identity && !earlier.some(({ id }) => id === identity.id))
    const failed = changed?.identity && this.#failure(database, { ...changed, identity: changed.identity }, earlier)
    // A user may roll back to a release with yet other data. An automatic rollback must bring the earlier data back.
    const isAccepted = acceptsNewData || (stage === 'release' && plan.intent?.kind === 'rollback')
    if (changed && (isAccepted || wasStopped || failed?.fault.kind !== 'other-data'))
      await this.#markBreak(database, changed.ordinal)
    // A user may have replaced the files of a stopped database, or may start it empty in order to restore it.
    const isReplacedInPlace = wasStopped && earlier.some(({ directory }) => directory === changed?.identity?.directory)
    if (failed && !isAccepted && !isReplacedInPlace) return failed
    if (failed && !isAccepted) {
      const subject = database.component
      const what = `${subject} has another database than when it was stopped, which may be empty. Restore it, or check its data yourself`
      const command = `windlass verify --checked ${subject}`
      this.unverified.push({ what, command, kind: 'other-database', subject, resource })
    }
    if (isUnknown() && !isAccepted) {
      const what = `the data of ${database.component} could not be identified after its replacement, so it may be empty`
      this.unverified.push({ what, command: 'windlass verify', kind: 'unobserved' })
    } else if (isLast) await this.#write(database, undefined)
    return undefined
  }

  /** Deletes the record of a resource, if it has one. One listing serves all resources of the plan. */
  async #forget(id: string): Promise<void> {
    const { target, signal } = this.#run
    this.#recordNames ??= target.records.list({ prefix: record.nameOf(), signal })
    if ((await this.#recordNames).includes(record.nameOf(keyOf({ id })))) await this.#write({ id }, undefined)
  }

  async #staysStopped({ id }: Resource): Promise<boolean> {
    const { target, signal } = this.#run
    const observed = (await target.observe({ isQuick: true, signal })).resources.find((one) => one.id === id)
    return observed?.stopped !== undefined && !observed.replicas.some(serves)
  }

  async #remember(database: Resource, { wasStopped } = { wasStopped: false }): Promise<void> {
    if ((await this.#read(database)) !== undefined) return
    const identities = (await this.#ask(database)).flatMap(({ identity }) => (identity?.hasStorage ? identity : []))
    if (identities.length > 0) await this.#write(database, { version: 1, identities, wasStopped })
  }

  /** Asks the replicas that existed before the plan. An added one may have data of its own. */
  async #ask({ id }: Resource): Promise<readonly Observed[]> {
    const { target, signal, before } = this.#run
    const { resources } = await target.observe({ isQuick: true, signal })
    const earlierCount = before.resources.find((one) => one.id === id)?.replicas.length || 1
    const replicas = resources.find((one) => one.id === id)?.replicas.filter(serves) ?? []
    const answers = replicas.slice(0, earlierCount).map(async ({ name, ordinal }) => {
      const identity = await target.databaseIdentity({ id, name, signal }).catch(mayFail())
      return { name, ordinal, identity }
    })
    return Promise.all(answers)
  }

  #failure(
    { component }: Resource,
    { name, identity }: Observed & { readonly identity: DatabaseIdentity },
    [earlier]: readonly DatabaseIdentity[],
  ): FailedResult {
    const isSameVersion = identity.majorVersion === earlier?.majorVersion
    const detail = [
      `${name} has started on another database than before, which may be empty: its data is now in ${identity.directory}, and was in ${earlier?.directory}`,
      ...(isSameVersion ? [] : [`PostgreSQL has gone from ${earlier?.majorVersion} to ${identity.majorVersion}`]),
      'Neither copy is deleted, and running clients may have written to the new one',
      isSameVersion
        ? `Keep the mount and PGDATA as they were, or deploy with ${flagOf('new-data')}`
        : `After pg_upgrade, deploy with ${flagOf('new-data')}. If you have not upgraded the data, return to the old version with \`windlass rollback\``,
    ].join('. ')
    return {
      state: 'failed',
      name: `the data of ${component}`,
      failure: {
        cause: 'gate-failed',
        condition: otherDatabase,
        component,
        detail,
        ordinals: [],
        atMs: this.#run.clock.nowMs(),
      },
      fault: { kind: isSameVersion ? 'other-data' : 'other-major-version', component },
    }
  }

  /** Records that the next backups do not continue the earlier ones. */
  async #markBreak({ id }: Resource, ordinal: number): Promise<void> {
    const { target, plan, clock, signal } = this.#run
    const backedUp = target.volumes?.backedUp(plan.rendered).find(({ resource }) => resource === id)
    const claim = backedUp?.replicas.find((replica) => replica.ordinal === ordinal)?.claim
    if (backedUp === undefined || claim === undefined) return
    const request = { target, rendered: plan.rendered, component: backedUp.component, report: () => undefined, signal }
    const breaks = await readBreaks(request)
    if (breaks.some((one) => one.claim === claim && one.atMs >= this.#run.before.atMs)) return
    await writeBreaks(request, [...breaks, { claim, kind: 'empty', atMs: clock.nowMs() }])
  }

  #read(database: Resource): Promise<IdentityRecord | undefined> {
    const { target, signal } = this.#run
    return record.read({ records: target.records, signal }, keyOf(database))
  }

  #write(database: Pick<Resource, 'id'>, value: IdentityRecord | undefined): Promise<void> {
    const { target, signal } = this.#run
    return record.write({ records: target.records, signal }, value, keyOf(database))
  }
}

const keyOf = ({ id }: Pick<Resource, 'id'>) => digestOf(id).slice(0, 12)

/** Lists the workloads of a plan that have data, before it or after it, and that may be a PostgreSQL. */
function possibleDatabases(run: VerifiedRun): readonly Resource[] {
  const { plan, previous } = run
  const { operations } = plan
  const { rendered, description } =
    run.stage === 'removal' && previous ? previous : { rendered: plan.rendered, description: descriptionOf(run) }
  const candidates = rendered.resources
    .filter(({ id }) => !isJobWorkload(rendered, id) && operations.some(({ resource }) => resource === id))
    .filter(
      ({ component, body }) =>
        componentsIn(description)[component]?.kind === 'database' ||
        /postgres|postgis|pgvector|timescale|pgdata/i.test(JSON.stringify(body)),
    )
  if (candidates.length === 0) return []
  const holders = [...holdersOf({ rendered, description }), ...(previous ? holdersOf(previous) : [])]
  return candidates.filter(({ id }) => holders.some(({ resource, data }) => resource === id && data.length > 0))
}

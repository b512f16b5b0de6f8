import type { Unverified } from '@windlass/facts/gate-state'
import { ignoreDamage } from '@windlass/target/record-definition'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import { clientsOf } from '../plan/data/data-clients.ts'
import { changedMigrators, type Migrator, migratorsOf } from '../plan/data/may-migrate.ts'
import { isRepeatedMigration } from '../plan/data/repeated-migration.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import { readRestore } from '../store/restore-record.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { type Action, readActions } from './action-history.ts'
import { lastDeployed, readHistory, releaseAt } from './history.ts'
import type { Release } from './release.ts'

/* A restore can take away what a job has written, such as a migration, while the job still counts as completed. */

/**
 * Makes each job run again that returns with `rendered`, if data that it needs was restored after its last run. It does not
 * matter whether a rollback or an edit removed the job, nor whether that was before the restore.
 */
export async function forgetRestoredJobs(
  context: TargetAccess,
  rendered: Rendered,
  recent: readonly Release[],
): Promise<void> {
  const { records, volumes } = context.target
  const present = lastDeployed(recent)?.rendered.resources.map(({ id }) => id) ?? []
  const isJobAdded = rendered.resources.some(({ id }) => isJobWorkload(rendered, id) && !present.includes(id))
  if (volumes?.forgetJobs === undefined || !isJobAdded) return
  const { releases } = await readHistory({ records, signal: context.signal, known: recent })
  for (const { resource, restore } of await lastRestores(context, releases)) {
    const runSince = jobRunsSince(restore.startedAtMs, releases).map(({ job }) => job)
    volumes.forgetJobs({ needing: resource, except: [...present, ...runSince] })
  }
}

/** Warns of each job of `rendered` that needs the resource `id`, and that ran after the data which it is about to get. */
export function missedJobWarnings(
  { id, dataMs }: { readonly id: string; readonly dataMs: number },
  rendered: Rendered,
  releases: readonly Release[],
): readonly string[] {
  const runs = jobRunsSince(
    dataMs,
    releases.filter(({ status }) => status === 'deployed'),
  )
  const release = { rendered, description: lastDeployed(releases)?.description }
  return rendered.resources.flatMap((resource) => {
    const { id: job, component, needs } = resource
    const run = needs.includes(id) && runs.findLast((one) => one.job === job)
    const writer = releaseAt(releases, dataMs)
    if (!run || (writer && runsRevision(writer, resource))) return []
    return `This data may lack what ${component} wrote in release ${run.release}. To run that job again afterwards: \`${rerunCommand(resource, id, release)}\`.`
  })
}

/** The data that a component had at `dataMs`. */
interface PastData {
  readonly component: string
  readonly dataMs: number
}

function jobsOn(component: string, release: Release): readonly Migrator[] {
  return migratingJobs(release).filter(({ others }) => others.includes(component))
}

/** Finds the release that has last migrated this data. `schemaMs` is before `dataMs` if a restore had taken a later migration away. */
function schemaOrigin(
  { component, dataMs }: PastData,
  releases: readonly Release[],
  actions: readonly Action[],
): { readonly writer: Release; readonly schemaMs: number } | undefined {
  const writer = releases.findLast((one) => one.createdAtMs <= dataMs && migrates(one, component))
  if (writer === undefined) return undefined
  const meanwhile = actions.filter(
    ({ finishedAtMs = 0 }) => finishedAtMs > writer.createdAtMs && finishedAtMs <= dataMs,
  )
  const fill = exchangeSinceRerun(meanwhile, component, jobsOn(component, writer))
    ?.operations.filter((one) => one.kind === 'fill-volumes')
    .find((one) => one.component === component)
  const backupMs = fill?.restore.volumes[0]?.atMs ?? dataMs
  return backupMs < dataMs
    ? schemaOrigin({ component, dataMs: backupMs }, releases, actions)
    : { writer, schemaMs: dataMs }
}

function migrates(release: Release, component: string): boolean {
  return jobsOn(component, release).some(({ resource }) => runsRevision(release, resource))
}

/** Checks the backup that a rollback has restored. It fits its release, unless it was taken of restored data that lacked a migration. */
export function unverifiedRollbackSchema(
  data: PastData,
  releases: readonly Release[],
  actions: readonly Action[],
): readonly Unverified[] {
  const running = lastDeployed(releases)
  const hasMigrated = running && running.createdAtMs > data.dataMs && migrates(running, data.component)
  const { schemaMs = data.dataMs } = schemaOrigin(data, releases, actions) ?? {}
  return schemaMs < data.dataMs && !hasMigrated ? unverifiedSchemaChanges(data, releases, actions) : []
}

/**
 * Marks data as unverified if another revision of a job had migrated it than the running release has.
 * No gate sees a schema, so the programs may pass them all and still fail every request.
 */
export function unverifiedSchemaChanges(
  data: PastData,
  releases: readonly Release[],
  actions: readonly Action[],
): readonly Unverified[] {
  const running = lastDeployed(releases)
  const origin = schemaOrigin(data, releases, actions)
  if (running === undefined || origin === undefined) return []
  const { component } = data
  const { writer, schemaMs } = origin
  const revisionsOf = (release: Release) =>
    jobsOn(component, release)
      .map(({ resource }) => resource.digest)
      .join()
  if (revisionsOf(writer) === revisionsOf(running)) return []
  const [earlier, jobs] = [jobsOn(component, writer), jobsOn(component, running)]
  const isRepeated = ({ resource }: (typeof jobs)[number]) => isRepeatedMigration(resource, writer.rendered)
  if (earlier.length === jobs.length && jobs.every(isRepeated)) return []
  const job = jobs[0]?.resource
  const what = `${component} has the schema of release ${writer.number}, which may not fit release ${running.number}`
  const { intent } = running
  const original = intent.kind === 'rollback' ? releases.find(({ number }) => number === intent.to) : running
  const isOlder = job && original && original.createdAtMs > schemaMs && original.intent.kind !== 'rollback'
  if (!isOlder) return [{ what, command: 'windlass logs', kind: 'restored-data', subject: component }]
  const resource = running.rendered.workloads.find((one) => one.component === component)?.resource
  return [
    {
      what: `${what} (if ${job.component} has damaged the data, roll back or deploy a correction instead of repeating it)`,
      command: rerunCommand(job, resource, running),
      kind: 'undone-migration',
      subject: job.component,
      resource,
    },
  ]
}

/** Returns the last action that has exchanged the data of a component, unless a restart has repeated one of these jobs since. */
function exchangeSinceRerun(
  actions: readonly Action[],
  component: string,
  jobs: readonly Migrator[],
): Action | undefined {
  const done = actions.filter(({ status }) => status === 'done')
  const rerun = done.findLastIndex((action) => jobs.some(({ resource }) => repeats(action, resource)))
  return done
    .slice(rerun + 1)
    .findLast(({ operations }) =>
      operations.some((one) => one.kind === 'exchange-volumes' && one.component === component),
    )
}

/** Returns the command that repeats a job, and then restarts the clients that wait for it, which may read its work only at their start. */
function rerunCommand(job: Resource, storeId: string | undefined, release: DescribedRelease): string {
  const clients = storeId === undefined ? [] : clientsOf(release, storeId)
  const waiting = clients.filter(
    ({ resource, exemption }) =>
      !exemption && resource.needs.includes(job.id) && !isJobWorkload(release.rendered, resource.id),
  )
  return ['windlass restart', job.component, ...waiting.map(({ name }) => name)].join(' ')
}

/** Returns the last release after `sinceMs` that has run a changed migration on the data of a component. */
export function migrationSince(component: string, sinceMs: number, releases: readonly Release[]): Release | undefined {
  return releases.findLast(
    (release, index) =>
      release.createdAtMs > sinceMs &&
      changedMigrators(release, lastDeployed(releases.slice(0, index))).some(
        ({ resource, others, kind }) =>
          (others.includes(component) || (kind === 'declared' && resource.component === component)) &&
          runsRevision(release, resource),
      ),
  )
}

function jobRunsSince(sinceMs: number, releases: readonly Release[]) {
  return releases
    .filter(({ createdAtMs }) => createdAtMs >= sinceMs)
    .flatMap(({ number, rendered, operations }) =>
      operations
        .filter((one) => one.kind === 'apply' && !one.hasRun && isJobWorkload(rendered, one.resource))
        .map(({ resource }) => ({ job: resource, release: number })),
    )
}

/** A job that may migrate restored data, and that has not run since that restore. */
interface PendingMigration {
  readonly job: Resource
  /** The present name of the restored component. */
  readonly component: string
  /** Whether the restore has taken away what this job wrote in a release. */
  readonly isUndone: boolean
}

/** Returns the jobs of `release` that neither a release nor a restart has run on restored data which they may migrate. */
export async function pendingMigrations(
  context: TargetAccess,
  release: DescribedRelease,
  recent: readonly Release[],
): Promise<readonly PendingMigration[]> {
  const { records, volumes } = context.target
  const jobs = migratingJobs(release)
  if (jobs.length === 0 || !volumes?.backedUp(release.rendered).length) return []
  const { releases } = await readHistory({ records, signal: context.signal, known: recent })
  const restores = (await lastRestores(context, releases)).filter(({ restore }) => restore.state === 'restored')
  if (restores.length === 0) return []
  const actions = await readActions({ records, signal: context.signal })
  return restores.flatMap(({ component: formerName, resource: store, restore }) => {
    const dataMs = Math.min(...restore.volumes.map(({ atMs }) => atMs))
    const later = actions.filter(({ createdAtMs }) => createdAtMs > restore.startedAtMs)
    const component = release.rendered.resources.find(({ id }) => id === store)?.component ?? formerName
    return jobs
      .filter(({ others }) => others.length === 0 || others.includes(component))
      .flatMap(({ resource: job }) => {
        const ranAtMs = releases.findLast((one) => runsRevision(one, job))?.createdAtMs ?? -Infinity
        const numbers = releases.filter((one) => hasRevision(one, job)).map(({ number }) => number)
        const isRepeated = later.some((action) => repeats(action, job) && numbers.includes(action.release ?? 0))
        return isRepeated || ranAtMs > restore.startedAtMs ? [] : { job, component, isUndone: ranAtMs >= dataMs }
      })
  })
}

/** Returns the ids of the jobs of `release` that may migrate, and whose work a restore has taken away and no restart has repeated. */
export async function undoneJobs(
  context: TargetAccess,
  release: DescribedRelease,
  recent: readonly Release[],
): Promise<readonly string[]> {
  const pending = await pendingMigrations(context, release, recent)
  return [...new Set(pending.filter(({ isUndone }) => isUndone).map(({ job }) => job.id))]
}

/** Reads the last restore under each name that a component has had. A resync is none: it gives one node the same chain again. */
async function lastRestores({ target: { records, volumes }, signal }: TargetAccess, releases: readonly Release[]) {
  const backedUp = releases.flatMap(({ rendered }) => volumes?.backedUp(rendered) ?? [])
  const found = []
  for (const [component, resource] of new Map(backedUp.map((one) => [one.component, one.resource]))) {
    const restore = await readRestore({ records, purpose: 'restore', component, signal }).catch(ignoreDamage)
    if (restore !== undefined && restore.node === undefined) found.push({ component, resource, restore })
  }
  return found
}

export function migratingJobs(release: DescribedRelease): readonly Migrator[] {
  return [...migratorsOf(release).values()].filter(({ kind }) => kind === 'job')
}

function repeats({ status, operations }: Action, job: Resource): boolean {
  return status === 'done' && operations.some(({ kind, resource }) => kind === 'restart-replica' && resource === job.id)
}

function hasRevision({ rendered }: Release, { id, digest }: Resource): boolean {
  return rendered.resources.some((one) => one.id === id && one.digest === digest)
}

/** Whether a release runs this revision of a job. */
export function runsRevision(release: Release, job: Resource): boolean {
  return (
    hasRevision(release, job) &&
    release.operations.some((one) => one.kind === 'apply' && !one.hasRun && one.resource === job.id)
  )
}

import { maySign } from '@windlass/interfaces/signing'
import { isStoreImage } from '@windlass/stack/database-images'
import { storedStack } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import { choosesProgram } from '@windlass/target/object-fields'
import { serviceSelects } from '@windlass/target/object-traits'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectId } from '@windlass/target/resource-id'
import type { UndoRisks } from '../../decision/decide.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { changesOnlyVariables } from '../../plan/data/changed-variables.ts'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import { isRepeatedMigration, podImagesOf } from '../../plan/data/repeated-migration.ts'
import type { Backend, Migration } from '../../records/known-facts.ts'
import { type DescribedRun, descriptionOf, reachOf } from '../verified-run.ts'

/** Finds what makes it risky to undo a release for a `failing` backend. A rollback takes back the whole release. Pure. */
export function undoRisks(run: DescribedRun, migrations: readonly Migration[], failing?: Backend): UndoRisks {
  const { rendered } = run.plan
  const release = { rendered, description: descriptionOf(run) }
  const components = storedStack(release.description).components
  const migrators = migratorsOf(release)
  const holders = holdersOf(release)
  const { operations } = reachOf(run)
  const first = (isRisky: (operation: AnyOperation) => boolean) => operations.find(isRisky)?.component
  return {
    node: first(({ resource }) => !!chainGateOf(rendered.workloads.find((one) => one.resource === resource))),
    signer: first(({ resource }) => holders.some((one) => one.resource === resource && maySign(one.signs))),
    store: first(({ resource, component, difference }) => {
      const migrator = migrators.get(resource)
      const protectsData =
        components[component]?.kind === 'database' ||
        (migrator?.kind === 'store' && !isFailingApplication(migrator.resource, rendered, failing))
      return protectsData && difference.some(({ path }) => choosesProgram(path, { countsVariables: false }))
    }),
    program: first(({ resource }) => migrators.get(resource)?.kind === 'declared' && !keepsProgram(resource, run)),
    untestedMigration: first(({ resource }) => {
      const migrator = migrators.get(resource)
      // A guessed hook runs in every release and can never be proven harmless, so it would keep every broken version in service.
      if (migrator?.kind !== 'job' || (migrator.isGuessed && failing)) return false
      const { passed = [] } = migrations.findLast(({ job }) => job === resource) ?? {}
      const isProven = passed.some((backend) => isProof(backend, { job: migrator.resource, rendered, failing }))
      return !isProven && !isMerelyRepeated(migrator.resource, run)
    }),
  }
}

/** Whether a workload has changed only in its variables and secrets, also in the releases that this one takes over. */
function keepsProgram(id: string, { plan, previous, unfinished = [] }: DescribedRun): boolean {
  return [plan, ...unfinished].every(({ rendered }) => {
    const workload = rendered.resources.find((one) => one.id === id)
    return workload === undefined || (previous && changesOnlyVariables(workload, rendered, previous.rendered))
  })
}

/**
 * Whether a backend that passed on the migrated data proves that a rollback is safe. It must be the failing backend, or depend directly on
 * the job: a front end's page says nothing about its API. In a chart, all workloads depend on the hooks, so only the failing one counts.
 */
function isProof(
  { component, service }: Backend,
  {
    job,
    rendered,
    failing,
  }: { readonly job: Resource; readonly rendered: Rendered; readonly failing: Backend | undefined },
): boolean {
  if (component === job.component) return component === failing?.component && service === failing.service
  const waits = rendered.resources.some((one) => one.component === component && one.needs.includes(job.id))
  return waits || component === failing?.component
}

/** Whether a migration ran unchanged on the same data. The data may differ after a restore or an unfinished release. */
function isMerelyRepeated(job: Resource, { plan, previous, unfinished = [] }: DescribedRun): boolean {
  return unfinished.length === 0 && !plan.rerunJobs?.includes(job.id) && isRepeatedMigration(job, previous?.rendered)
}

/** Whether a workload with a writable mount serves the failing request itself, and is no known database. */
function isFailingApplication(workload: Resource, { resources }: Rendered, failing: Backend | undefined): boolean {
  if (workload.component !== failing?.component) return false
  const set = processSetSchema.safeParse(workload.body).data
  if (set) return ![set.program, ...set.replicas.flatMap(({ compose }) => compose?.image ?? [])].some(isStoreImage)
  const service = resources.find(({ id }) => id === objectId('Service', failing.service ?? ''))
  return serviceSelects(service?.body, workload.body) && !podImagesOf(workload).some(isStoreImage)
}

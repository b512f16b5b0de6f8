import { maySign } from '@windlass/interfaces/signing'
import { isStoreImage } from '@windlass/stack/database-images'
import { storedStack } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import { choosesProgram } from '@windlass/target/object-fields'
import { serviceSelects } from '@windlass/target/object-traits'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered, Resource } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import { migratorsOf } from '../plan/data/may-migrate.ts'
import { isRepeatedMigration, podImagesOf } from '../plan/data/repeated-migration.ts'
import type { FailedResult } from './final-checks/final-check.ts'
import { type Backend, descriptionOf, reachOf, type VerifiedRun } from './verified-run.ts'

/** Says why a release is too risky to undo for a failed check. A rollback takes back the whole release. Pure. */
export function whyUnsafeToUndo(
  run: VerifiedRun,
  failing?: Backend & Pick<FailedResult, 'isUnreachable'>,
): string | undefined {
  const { rendered } = run.plan
  const release = { rendered, description: descriptionOf(run) }
  const components = storedStack(release.description).components
  const migrators = migratorsOf(release)
  const holders = holdersOf(release)
  for (const { resource, component, difference } of reachOf(run).operations) {
    if (chainGateOf(rendered.workloads.find((one) => one.resource === resource)))
      return `it has changed the nodes of ${component}`
    if (holders.some((one) => one.resource === resource && maySign(one.signs)))
      return `it has changed the signer ${component}`
    const migrator = migrators.get(resource)
    const protectsData =
      components[component]?.kind === 'database' ||
      (migrator?.kind === 'store' && !isFailingApplication(migrator.resource, rendered, failing))
    if (protectsData && difference.some(({ path }) => choosesProgram(path, { countsVariables: false })))
      return `it has changed the image of ${component}, which keeps data`
    if (migrator?.kind === 'declared') return `${component} may have migrated data`
    if (migrator?.kind !== 'job') continue
    // Such a hook runs in every release and can never be proven harmless, so it would keep every broken version in service.
    if (migrator.isGuessed && failing) continue
    const oldVersion = run.afterMigrations?.get(resource)
    if (oldVersion?.hasFailed) return `the old version fails on the data that ${component} has migrated`
    if (
      !failing?.isUnreachable &&
      !oldVersion?.passed.some((backend) => isProof(backend, { job: migrator.resource, rendered, failing })) &&
      !isMerelyRepeated(migrator.resource, run)
    )
      return `${component} may have migrated data, and no check has shown that the old version works on it`
  }
  return undefined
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
function isMerelyRepeated(job: Resource, { plan, previous, unfinished = [] }: VerifiedRun): boolean {
  return unfinished.length === 0 && !plan.rerunJobs?.includes(job.id) && isRepeatedMigration(job, previous?.rendered)
}

/** Whether a workload with a writable mount serves the failing request itself, and is no known database. */
function isFailingApplication(workload: Resource, { resources }: Rendered, failing: Backend | undefined): boolean {
  if (workload.component !== failing?.component) return false
  const set = processSetSchema.safeParse(workload.body).data
  if (set) return ![set.program, ...set.replicas.flatMap(({ compose }) => compose?.image ?? [])].some(isStoreImage)
  const service = resources.find(({ id }) => id === `v1/Service/${failing.service}`)
  return serviceSelects(service?.body, workload.body) && !podImagesOf(workload).some(isStoreImage)
}

import { maySign } from '@windlass/interfaces/signing'
import { isStoreImage } from '@windlass/stack/database-images'
import { componentsIn } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import { choosesProgram } from '@windlass/target/object-fields'
import { serviceSelects } from '@windlass/target/object-traits'
import { readsSettings } from '@windlass/target/pod-traits'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { hasKindName, objectId } from '@windlass/target/resource-id'
import type { UndoRisks } from '../../decision/decide.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import { hasUnversionedImage, isRepeatedMigration, podImagesOf } from '../../plan/data/repeated-migration.ts'
import { changedRevisionParts, fieldDifference } from '../../plan/field-difference.ts'
import type { FieldChange } from '../../plan/plan.ts'
import type { Backend, Migration } from '../../records/known-facts.ts'
import { type DescribedRun, descriptionOf, reachOf } from '../verified-run.ts'

/** Finds what makes it risky to undo a release for a `failing` backend. A rollback takes back the whole release. Pure. */
export function undoRisks(run: DescribedRun, migrations: readonly Migration[], failing?: Backend): UndoRisks {
  const { rendered } = run.plan
  const release = { rendered, description: descriptionOf(run) }
  const components = componentsIn(release.description)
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

const variableFields = /(^|\.)(environment|variables|secrets|secretVariables|env|envFrom)($|[.[:])/
/** Pods get the values of secrets as volumes, and restart for new values because of an annotation. */
const carrierFields = /(^|\.)metadata\.|\.volumes\[[^\]]+\]\.(secret|projected)\b|\.(volumes|volumeMounts)\[secrets\]/

/** Whether a workload differs from that of an `earlier` release in no more than its variables and secrets, on either target. */
export function changesOnlyVariables(workload: Resource, { resources }: Rendered, earlier: Rendered): boolean {
  const before = earlier.resources.find(({ id }) => id === workload.id)
  if (before === undefined || hasUnversionedImage(workload)) return false
  const isChanged = ({ id, digest }: Resource) => earlier.resources.find((one) => one.id === id)?.digest !== digest
  const files = { ...workload, body: objectBody(workload.body).spec?.template?.spec?.volumes }
  // A mounted ConfigMap may hold a script.
  if (resources.some((one) => hasKindName(one.id, 'ConfigMap') && isChanged(one) && readsSettings(files, one.id)))
    return false
  return fieldDifference({ from: before.body, to: workload.body }).every(isOfVariable)
}

function isOfVariable(change: FieldChange): boolean {
  // The revision of a program on one machine also covers its interpreter and installed clients. Only a secret's part has a slash.
  const parts = changedRevisionParts(change)
  if (parts.length > 0) return parts.every((part) => part.includes('/'))
  return variableFields.test(change.path) || carrierFields.test(change.path)
}

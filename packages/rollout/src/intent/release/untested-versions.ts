import type { Unverified } from '@windlass/facts/gate-state'
import { componentsIn, hasChecks } from '@windlass/stack/stored-stack'
import { changedMigrators } from '../../plan/data/may-migrate.ts'
import { isRepeatedMigration } from '../../plan/data/repeated-migration.ts'
import type { LastingEffect } from '../../records/verdict-schema.ts'
import type { DescribedRelease } from '../../store/described-release.ts'

/**
 * Names the services that a rollback has returned to data which a migration job has since changed, and that nothing has tested on it.
 * A worker has no port, and one that catches its errors even stays up. An automatic rollback also names a service without a check,
 * whose default request may never read the data. A job that the `undone` release has merely repeated does not count.
 */
export function untestedVersions(
  restored: DescribedRelease | undefined,
  undone: DescribedRelease,
  { stays, isAutomatic }: { readonly stays: readonly LastingEffect[]; readonly isAutomatic: boolean },
): readonly Unverified[] {
  const components = componentsIn(restored?.description)
  const jobs = changedMigrators(undone, restored)
    .filter(({ kind, resource }) => kind === 'job' && !isRepeatedMigration(resource, restored?.rendered))
    .map(({ resource }) => resource)
    .filter(({ component }) => stays.some((one) => one.kind === 'migration' && one.component === component))
  return Object.entries(components).flatMap(([name, { kind, ports = {}, needs = [] }]) => {
    const job = jobs.find(({ component }) => components[component]?.before?.includes(name) || needs.includes(component))
    if (job === undefined || kind !== 'service') return []
    const isWorker = Object.keys(ports).length === 0
    if (!isWorker && (!isAutomatic || hasChecks(components[name]))) return []
    const subject = `the old version of ${name} on the data that ${job.component} has migrated`
    const untested = isWorker
      ? { what: `nothing has tested ${subject}`, command: `windlass logs ${name}` }
      : { what: `no check has tested ${subject}, so add one that reads the data`, command: 'windlass deploy' }
    return { ...untested, kind: 'untested-version', subject: name }
  })
}

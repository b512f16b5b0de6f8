import type { Unverified } from '@windlass/facts/gate-state'
import { storedStack } from '@windlass/stack/stored-stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { changedMigrators } from '../../plan/data/may-migrate.ts'
import { isRepeatedMigration } from '../../plan/data/repeated-migration.ts'
import type { LastingEffect } from '../../records/verdict-schema.ts'

/**
 * Names the workers that a rollback has returned to data which a migration job has since changed. A worker has no port, so no request can
 * show that it still works, and one that catches its errors even stays up. A job that the `undone` release has merely repeated does not count.
 */
export function untestedWorkers(
  restored: DescribedRelease | undefined,
  undone: DescribedRelease,
  stays: readonly LastingEffect[],
): readonly Unverified[] {
  const { components } = storedStack(restored?.description)
  const jobs = changedMigrators(undone, restored)
    .filter(({ kind, resource }) => kind === 'job' && !isRepeatedMigration(resource, restored?.rendered))
    .map(({ resource }) => resource)
    .filter(({ component }) => stays.some((one) => one.kind === 'migration' && one.component === component))
  return Object.entries(components).flatMap(([name, { kind, ports = {}, needs = [] }]) => {
    const job = jobs.find(({ component }) => components[component]?.before?.includes(name) || needs.includes(component))
    if (job === undefined || kind !== 'service' || Object.keys(ports).length > 0) return []
    const what = `nothing has tested the old version of ${name} on the data that ${job.component} has migrated`
    return { what, command: `windlass logs ${name}`, kind: 'untested-worker', subject: name }
  })
}

import { givenNameOf, hookEventsOf } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'

/* Most post-upgrade hooks test or announce a release, but some charts migrate in one. */

const migrationTools = /migrat|alembic|flyway|liquibase|prisma|\bgoose|dbmate|sqitch|\bdb[: ](upgrade|prepare)/i
const migrationNames = /(^|-)(schema|db-(init|upgrade|setup)|(init|upgrade)-?db)$/

/** Whether a resource is a hook that runs after the workloads of its chart are updated. */
export function isPostHook(resource: Resource): boolean {
  const events = hookEventsOf(resource) ?? ''
  return events.includes('post-upgrade') && !events.includes('pre-')
}

/** Whether the name, an image or a command of a Job is typical of a migration. */
export function looksLikeMigration(job: Resource): boolean {
  const name = givenNameOf(job)
  const containers = objectBody(job.body).spec?.template?.spec?.containers ?? []
  const words = containers.flatMap(({ image = '', command = [], args = [] }) => [image, ...command, ...args])
  return migrationNames.test(name) || migrationTools.test([name, ...words].join(' '))
}

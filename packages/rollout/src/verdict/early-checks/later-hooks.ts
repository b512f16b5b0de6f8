import { givenNameOf, isJobObject } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { declaredMigration } from '../../plan/data/may-migrate.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { descriptionOf, type VerifiedRun } from '../verified-run.ts'

/* Most post-upgrade hooks test or announce a release. Some charts migrate in one, however, and their new pods fail until it has run. */

const migrationTools = /migrat|alembic|flyway|liquibase|prisma|goose|dbmate|sqitch|psql|\bdb[: ](upgrade|prepare)/i
const migrationNames = /(^|-)(db|database|schema|seed|init|setup|bootstrap)$|(^|-)db-/

/** Whether the new pods of a chart may fail until a later part of it has run. A job's `migrates` overrides its name and command. */
export function mayBeNeededFirst(run: VerifiedRun, part: Resource): boolean {
  return !isJobObject(part) || (declarationOf(run, part) ?? looksLikeMigration(part))
}

/** Whether the name, an image or a command of a Job is typical of a migration. */
export function looksLikeMigration(job: Resource): boolean {
  const name = givenNameOf(job)
  const containers = objectBody(job.body).spec?.template?.spec?.containers ?? []
  const words = containers.flatMap(({ image = '', command = [], args = [] }) => [image, ...command, ...args])
  return migrationNames.test(name) || migrationTools.test([name, ...words].join(' '))
}

/** Adds to the failure of a first pod how to declare that it needs a hook which has not run. */
export function withHookAdvice(run: VerifiedRun, result: FailedResult, laterParts: readonly Resource[]): FailedResult {
  const [name] = laterParts.filter((job) => declarationOf(run, job) === undefined).map(givenNameOf)
  if (name === undefined) return result
  const { failure } = result
  const advice = `if the new version works only after the hook ${name}, add \`migrates: {${name}: true}\` to ${failure.component}`
  return { ...result, failure: { ...failure, detail: `${failure.detail} (${advice})` } }
}

function declarationOf(run: VerifiedRun, job: Resource): boolean | undefined {
  return declaredMigration({ rendered: run.plan.rendered, description: descriptionOf(run) }, job)
}

import { defaultDeadlineSeconds } from '@windlass/interfaces/job-deadline'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { MigrationJob } from '@windlass/target/migration-job'
import { isJobObject } from '@windlass/target/object-traits'
import { z } from 'zod'
import type { DescribedRelease } from '../../store/described-release.ts'
import { migratorsOf } from './may-migrate.ts'

const defaultDeadlineSchema = z.object({ spec: z.object({ activeDeadlineSeconds: z.literal(defaultDeadlineSeconds) }) })

/** Returns the Kubernetes Jobs of a release that may migrate data, by their ids. */
export function migrationJobsOf(release: DescribedRelease): ReadonlyMap<string, MigrationJob> {
  if (!release.rendered.resources.some(isJobObject)) return new Map()
  const components = componentsIn(release.description)
  const jobs = [...migratorsOf(release).values()].map(({ resource }) => resource).filter(isJobObject)
  return new Map(
    jobs.map(({ id, component, body }) => {
      const { kind, isDeadlineSet } = components[component] ?? {}
      return [
        id,
        { hasDefaultDeadline: kind === 'job' && !isDeadlineSet && defaultDeadlineSchema.safeParse(body).success },
      ]
    }),
  )
}

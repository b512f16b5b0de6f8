import { defaultDeadlineSeconds } from '@windlass/interfaces/job-deadline'
import type { DescribedRelease } from '@windlass/target/holders-of'
import type { MigrationJob } from '@windlass/target/migration-job'
import { isJobObject } from '@windlass/target/object-traits'
import { z } from 'zod'
import { migratorsOf } from './may-migrate.ts'

const describedSchema = z.object({
  components: z.record(z.string(), z.object({ kind: z.string(), isDeadlineSet: z.boolean().optional() })),
})
const defaultDeadlineSchema = z.object({ spec: z.object({ activeDeadlineSeconds: z.literal(defaultDeadlineSeconds) }) })

/** Returns the Kubernetes Jobs of a release that may migrate data, by their ids. */
export function migrationJobsOf(release: DescribedRelease): ReadonlyMap<string, MigrationJob> {
  if (!release.rendered.resources.some(isJobObject)) return new Map()
  const components = describedSchema.safeParse(release.description).data?.components ?? {}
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

import { revisionVariable, runsForVariable } from '@windlass/interfaces/process-environment'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered, Resource } from '@windlass/target/resource'
import { z } from 'zod'
import { fieldDifference } from '../field-difference.ts'

const podsSchema = z.object({
  spec: z.object({ template: z.object({ spec: z.object({ containers: z.array(z.object({ image: z.string() })) }) }) }),
})

/** Whether a job runs again only because the service that it runs for has changed. It has the build and settings of `earlier`. */
export function isRepeatedMigration(job: Resource, earlier: Rendered | undefined): boolean {
  const kindOf = ({ id }: Resource) => id.slice(0, id.lastIndexOf('/'))
  const before = earlier?.resources.find((one) => one.component === job.component && kindOf(one) === kindOf(job))
  if (before === undefined || hasUnversionedImage(job)) return false
  const paths = fieldDifference({ from: before.body, to: job.body })
    .map(({ path }) => path)
    .filter((path) => path !== 'metadata.name')
  const isOfService = (path: string) => path.includes(runsForVariable) || path.includes(revisionVariable)
  return paths.length > 0 && paths.every(isOfService) && ownRevisionOf(before) === ownRevisionOf(job)
}

/** Whether the pods of a workload have an image without a version, which may be another build at each start. */
export function hasUnversionedImage(workload: Resource): boolean {
  return podImagesOf(workload).some((image) => !/[:@][^/]+$/.test(image) || image.endsWith(':latest'))
}

export function podImagesOf({ body }: Resource): readonly string[] {
  return podsSchema.safeParse(body).data?.spec.template.spec.containers.map(({ image }) => image) ?? []
}

function ownRevisionOf({ body }: Resource): string {
  const parts = processSetSchema.safeParse(body).data?.environment[revisionVariable]?.split(' ') ?? []
  return parts.filter((part) => !part.startsWith('for:')).join()
}

import { processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'

/**
 * The names of the replicas of `resource` that follow a restarted container of compose: one that shares its network would
 * be left without any.
 */
export function followersIn(resource: Resource, all: readonly Resource[], restarted: ReadonlySet<string>): string[] {
  const leaders = all.flatMap(containersOf).filter(({ replica }) => restarted.has(replica))
  return containersOf(resource)
    .filter(({ project, follows }) => leaders.some((one) => one.project === project && follows.includes(one.service)))
    .map(({ replica }) => replica)
}

function containersOf({ id, body }: Resource) {
  const replicas = isProcessSet(id) ? processSetSchema.safeParse(body).data?.replicas : undefined
  return (replicas ?? []).flatMap(({ name, compose }) => (compose ? [{ ...compose, replica: name }] : []))
}

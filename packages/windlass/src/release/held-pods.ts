import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'

/**
 * The pods of manifests and charts that run an earlier template, as with the update strategy `OnDelete`. They pass the gates,
 * which thereby say nothing about the template of the release.
 */
export async function heldPodsOf(
  { resources, workloads }: Rendered,
  target: Pick<Target, 'observe'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const ids = new Set(resources.map(({ id }) => id).filter((id) => id.startsWith('apps/v1/')))
  for (const { resource } of workloads) ids.delete(resource)
  if (ids.size === 0) return []
  const observation = await target.observe({ signal })
  return observation.resources
    .filter(({ id }) => ids.has(id))
    .flatMap(({ digest, replicas }) => replicas.filter((replica) => replica.digest !== digest).map(({ name }) => name))
}

export function heldPodsInWords(pods: readonly string[]): string {
  return `these pods keep an earlier template, so the new one is not verified on them: ${pods.join(', ')}`
}

/** The line for a release whose gates have passed; `subject` is `release 2 runs on …`. */
export function passedLine(subject: string, took: string, heldPods: readonly string[] = []): string {
  if (heldPods.length === 0) return `${subject}: all gates passed in ${took}`
  return `${subject}, but only in part: ${heldPodsInWords(heldPods)}`
}

import { heldPodsIn } from '@windlass/rollout/unused-changes'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'

/** Observes the pods that keep an earlier template: see {@link heldPodsIn}. */
export async function heldPodsOf(
  rendered: Rendered,
  target: Pick<Target, 'observe'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const hasPods = rendered.resources.some(({ id }) => id.startsWith('apps/v1/'))
  return hasPods ? heldPodsIn(rendered, await target.observe({ signal })) : []
}

export function heldPodsInWords(pods: readonly string[]): string {
  return `these pods keep an earlier template, so the new one is not verified on them: ${pods.join(', ')}`
}

/** The line for a release whose gates have passed; `subject` is `release 2 runs on …`. */
export function passedLine(subject: string, took: string, heldPods: readonly string[] = []): string {
  if (heldPods.length === 0) return `${subject}: all gates passed in ${took}`
  return `${subject}, but only in part: ${heldPodsInWords(heldPods)}`
}

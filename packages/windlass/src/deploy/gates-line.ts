import { durationText } from '@windlass/interfaces/duration-text'
import type { Verdict } from '@windlass/rollout/verdict-schema'

export function heldPodsInWords(pods: readonly string[]): string {
  return `these pods keep an earlier template, so the new one is not verified on them: ${pods.join(', ')}`
}

/** The line for a release whose gates have passed; `subject` is `release 2 runs on …`. */
export function gatesLine(
  subject: string,
  { outcome }: Verdict,
  { tookMs, heldPods = [] }: { readonly tookMs: number; readonly heldPods: readonly string[] | undefined },
): string {
  if (outcome === 'failed') return `${subject}, but has failed`
  if (heldPods.length === 0) return `${subject}: all gates passed in ${durationText(tookMs)}`
  return `${subject}, but only in part: ${heldPodsInWords(heldPods)}`
}

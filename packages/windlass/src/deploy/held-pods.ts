export function heldPodsInWords(pods: readonly string[]): string {
  return `these pods keep an earlier template, so the new one is not verified on them: ${pods.join(', ')}`
}

/** The line for a release whose gates have passed; `subject` is `release 2 runs on …`. */
export function passedLine(subject: string, took: string, heldPods: readonly string[] = []): string {
  if (heldPods.length === 0) return `${subject}: all gates passed in ${took}`
  return `${subject}, but only in part: ${heldPodsInWords(heldPods)}`
}

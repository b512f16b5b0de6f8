/*
 * A stack whose detectors have `apiKeys` gets one more key, which the target generates. With it, commands and the watcher read
 * the status and the alerts. It changes nothing in a detector.
 */

/** The name of the key among the secrets of a component. Its variable sets `readerKeyFile` of the program. */
export const readerKeySecret = 'windlass-reader-key'

/** Returns the name of the Secret that holds the key in a cluster. */
export function readerKeyObject(stack: string): string {
  return `${stack}-${readerKeySecret}`
}

/**
 * Maximum length of a name, by kind: the limit of the API server, or what still fits into the names and labels that
 * controllers derive from it, which are limited to 63 characters.
 */
const limits: Readonly<Record<string, number>> = {
  CronJob: 52,
  Gateway: 63,
  Job: 63,
  Namespace: 63,
  Service: 63,
  // Pods get a label with this name and a hash of ten characters.
  StatefulSet: 52,
}

const otherLimit = 253

/** Maximum length of the name of an object of this kind. */
export function nameLimit(kind: string): number {
  return limits[kind] ?? otherLimit
}

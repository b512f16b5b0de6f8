import { passesSignal } from '@windlass/target/client-scripts'

interface StoredReplica {
  readonly launch: { readonly entry: string; readonly environment: Readonly<Record<string, string>> }
  readonly care: { readonly passesSignal?: boolean | undefined }
}

/** Up to format 11, the desired state of a replica did not say whether it passes its stop signal on. */
export function withCurrentCare<Replica extends StoredReplica>(replica: Replica): Replica {
  const { launch, care } = replica
  if (care.passesSignal !== undefined || !passesSignal(launch.entry, launch.environment)) return replica
  return { ...replica, care: { ...care, passesSignal: true } }
}
